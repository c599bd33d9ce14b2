/** Data folders written by released versions (`test/released`), each unpacked into its own folder. */
import { chmodSync, cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { brotliDecompressSync } from 'node:zlib'
import type { OwnToken } from '@baton/shared/ports/node-store'
import { loadConfig } from '../../../node-runtime/src/config/load.ts'
import type { NodeConfig } from '../../../node-runtime/src/config/types.ts'

const ROOT = join(import.meta.dirname, '../../released')
const PACKED = '.br'

/** What the version that wrote the folder read from it. */
export interface Held {
  readonly node: string
  readonly height: number
  readonly hash: string
  readonly result: string
  readonly own: OwnToken
  readonly log: { readonly index: number; readonly hash: string }
}

export const RELEASED: readonly (Held & { readonly version: string })[] = readdirSync(ROOT, { withFileTypes: true })
  .filter((entry) => entry.isDirectory())
  .flatMap(({ name: version }) => {
    const held = JSON.parse(readFileSync(join(ROOT, version, 'held.json'), 'utf8')) as Held[]
    return held.map((node) => ({ version, ...node }))
  })

/** The configuration of a released node, with its data unpacked below `folder`. */
export function unpackReleased({ version, node }: { version: string; node: string }, folder: string): NodeConfig {
  const home = join(folder, node)
  cpSync(join(ROOT, version, node), home, { recursive: true })
  // Git does not store this file mode.
  chmodSync(join(home, 'node.key.json'), 0o600)
  const data = join(home, 'data')
  mkdirSync(data, { recursive: true })
  for (const name of readdirSync(data).filter((file) => file.endsWith(PACKED))) {
    writeFileSync(join(data, name.slice(0, -PACKED.length)), brotliDecompressSync(readFileSync(join(data, name))))
    rmSync(join(data, name))
  }
  const config = loadConfig(join(home, 'baton.toml'))
  if (!config.ok) throw config.error
  return config.value
}
