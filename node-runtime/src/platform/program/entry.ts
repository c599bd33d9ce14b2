import { extname, join } from 'node:path'

/** The script of the `baton` command, to start it again. A checkout runs the sources; in the package, all bundles are in one folder. */
export const ENTRY = join(import.meta.dirname, import.meta.filename.endsWith('.ts') ? '../../cli/main.ts' : 'main.js')

/** The script of a thread or process beside a module: its source in a checkout, and a bundle of its own in the package. */
export function scriptBeside(module: ImportMeta, name: string): string {
  return join(module.dirname, `${name}${extname(module.filename)}`)
}
