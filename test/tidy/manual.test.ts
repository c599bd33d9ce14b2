/** The shape of the manual: the index lists every page, and every page that the program names exists. */
import { posix } from 'node:path'
import { expect, test } from 'vitest'
import { anchorsOf, DOCUMENTS, linksOf, MANUAL, page } from './markdown.ts'
import { sourceFiles } from './source-files.ts'

const index = page('docs/README.md')
const pagesIn = (text: string) => [...new Set(linksOf({ ...index, text }).map(({ target }) => target))]

test('the index lists every page of the manual', () => {
  const listed = [index.path, ...pagesIn(index.text)]
  expect(
    MANUAL.filter(({ path }) => path.startsWith('docs/') && !listed.includes(path)).map(({ path }) => path),
  ).toEqual([])
})

/** @param links from `docs` */
function missing(links: readonly string[]): string[] {
  return links.filter((link) => {
    const [file, anchor] = link.split('#')
    const text = DOCUMENTS.find(({ path }) => path === posix.join('docs', file!))?.text
    return text === undefined || (anchor !== undefined && !anchorsOf(text).has(anchor))
  })
}

test('every page and heading that the program names exists', () => {
  const named = ['shared/src', 'node-runtime/src', 'node-runtime/samples', 'worker/src']
    .flatMap((folder) => sourceFiles(folder, /\.(tsx?|toml)$/))
    .flatMap(({ text }) => text.match(/(?<=docs\/|decide\('|page\(')[a-z/-]+\.md(#[\w-]+)?/g) ?? [])
  expect(missing(named)).toEqual([])
})
