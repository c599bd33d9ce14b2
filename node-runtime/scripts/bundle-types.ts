/** Writes the type declarations of the published library entries and of every file they import, so that no import leads out of the package. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, relative } from 'node:path'

const ROOT = join(import.meta.dirname, '../..')

/** Users of the package do not have these packages installed. The type of their platform is equivalent. */
const REPLACED: Readonly<Record<string, string>> = {
  jose: 'type CryptoKey = Awaited<ReturnType<typeof crypto.subtle.importKey>>;',
}
/** The second form is what TypeScript writes for a type that it has inferred. */
const IMPORT = /^(?:import|export)\b[^;]*?\bfrom '([^']+)';$|\bimport\("([^"]+)"\)/gm

/**
 * @param entries source files relative to the repository
 * @param out folder to write into; it gets the same tree as the sources
 */
export function bundleTypes(entries: readonly string[], out: string): void {
  const emitted = mkdtempSync(join(tmpdir(), 'baton-types-'))
  try {
    const tsc = join(ROOT, 'node_modules/typescript/bin/tsc')
    const project = join(ROOT, 'node-runtime/tsconfig.types.json')
    const run = spawnSync(process.execPath, [tsc, '-p', project, '--outDir', emitted], { encoding: 'utf8' })
    if (run.status !== 0) throw new Error(`the declarations could not be made:\n${run.stdout}${run.stderr}`)
    const written = new Set<string>()
    const waiting = entries.map((entry) => entry.replace(/\.ts$/, '.d.ts'))
    for (let file = waiting.pop(); file !== undefined; file = waiting.pop()) {
      if (written.has(file)) continue
      written.add(file)
      const text = readFileSync(join(emitted, file), 'utf8').replace(
        IMPORT,
        (line, named?: string, inferred?: string) => {
          const specifier = (named ?? inferred)!
          const replaced = REPLACED[specifier]
          if (replaced !== undefined) return replaced
          const target = targetOf(file, specifier)
          waiting.push(`${target}.d.ts`)
          const path = relative(dirname(file), target)
          return line.replace(specifier, `${path.startsWith('.') ? path : `./${path}`}.js`)
        },
      )
      mkdirSync(dirname(join(out, file)), { recursive: true })
      writeFileSync(join(out, file), text)
    }
  } finally {
    rmSync(emitted, { recursive: true, force: true })
  }
}

/** Path of the imported module, without its extension, relative to the repository. */
function targetOf(file: string, specifier: string): string {
  const shared = /^@baton\/shared\/(.+)$/.exec(specifier)
  if (shared !== null) return `shared/src/${shared[1]}`
  if (specifier.startsWith('.')) return join(dirname(file), specifier).replace(/\.ts$/, '')
  throw new Error(`${file} would need the package ${specifier} for its types: mark the export that needs it @internal`)
}
