import { readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Returns the README for the package. Its reader has no checkout, so `package-start.md` replaces the commands that need one. */
export function packageReadme(readme: string): string {
  const start = readFileSync(join(import.meta.dirname, 'package-start.md'), 'utf8')
  return readme
    .replace(/^## Try it\n[\s\S]*?^```\n/m, () => start)
    .replace(/^Install the command [\s\S]*?^```\n\n/m, '')
}

/** A page of the manual as a package has it: there, the files of `node-runtime` lie beside `docs`. @param path in the package */
export function packagedPage(path: string, text: string): string {
  return (path === 'README.md' ? packageReadme(text) : text).replace(/(\]\((?:\.\.\/)*)node-runtime\//g, '$1')
}
