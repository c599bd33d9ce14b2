/** The type declarations that the package publishes. A release keeps them as `types.json`. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import manifest from '../../../node-runtime/package.json' with { type: 'json' }
import { bundleTypes } from '../../../node-runtime/scripts/bundle-types.ts'
import { filesIn } from './packed.ts'

export interface PublishedTypes {
  /** The file of each entry of the package, such as `./client`. */
  readonly entries: Readonly<Record<string, string>>
  /** The text of each file below `dist/types`. */
  readonly files: Readonly<Record<string, string>>
}

export function buildPublishedTypes(): PublishedTypes {
  const entries = Object.entries(manifest.exports).flatMap(([name, target]) =>
    typeof target === 'string' ? [] : [[name, target.types.replace('./dist/types/', '')] as const],
  )
  const sources = entries.map(([, file]) => file.replace(/\.d\.ts$/, '.ts'))
  const folder = mkdtempSync(join(tmpdir(), 'baton-published-'))
  try {
    bundleTypes(sources, folder)
    const files = filesIn(folder).map((file) => [file, readFileSync(join(folder, file), 'utf8')])
    return { entries: Object.fromEntries(entries), files: Object.fromEntries(files) }
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}
