import { extname, join } from 'node:path'

/** The script of a thread or process beside a module: its source in a checkout, and a bundle of its own in the package. */
export function scriptBeside(module: ImportMeta, name: string): string {
  return join(module.dirname, `${name}${extname(module.filename)}`)
}
