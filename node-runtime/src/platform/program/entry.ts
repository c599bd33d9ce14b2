import { join } from 'node:path'
import { checkoutBuild } from './checkout-build.ts'

/** A file of the bundled program. In a checkout, the first call bundles the sources if they have changed. */
export function programFile(name: string): string {
  return join(import.meta.filename.endsWith('.ts') ? checkoutBuild() : import.meta.dirname, name)
}

/** The script of the `baton` command, to start it again. */
export function batonScript(): string {
  return programFile('main.js')
}
