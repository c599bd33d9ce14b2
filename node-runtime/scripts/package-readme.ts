import { readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Returns the README for the package. Its reader has no checkout, so `package-start.md` replaces the section "Try it". */
export function packageReadme(readme: string): string {
  const start = readFileSync(join(import.meta.dirname, 'package-start.md'), 'utf8')
  return readme.replace(/^## Try it\n[\s\S]*?(?=^## )/m, () => `${start}\n`)
}
