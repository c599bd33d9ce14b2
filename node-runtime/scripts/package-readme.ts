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

/** Nodes of earlier releases name pages by their old paths. A package has a page at each, with its lines of `docs/moved.md`. */
export function forwardingPages(): { path: string; text: string }[] {
  const moved = readFileSync(join(import.meta.dirname, '../../docs/moved.md'), 'utf8')
  const lines = moved.matchAll(/^- \[([\w-]+\.md)(?:#([\w-]+))?\]\((.+)\)$/gm)
  return [...Map.groupBy(lines, ([, file]) => file)].map(([file, own]) => ({
    path: `docs/${file}`,
    text: own.map(([, , anchor, to]) => `# ${anchor ?? file}\n\nThis has moved to [${to}](${to}).\n`).join('\n'),
  }))
}
