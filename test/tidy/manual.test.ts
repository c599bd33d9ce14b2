/** The shape of the manual: every page can be found, and a reader's way stays short. */
import { posix } from 'node:path'
import { expect, test } from 'vitest'
import { anchorsOf, DOCUMENTS, linksOf, MANUAL, page, sectionOf } from './markdown.ts'
import { sourceFiles } from './source-files.ts'

const index = page('docs/README.md')
const wordsOf = (text: string) => text.split(/\s+/).filter((word) => /\w/.test(word)).length
const pagesIn = (text: string) => [...new Set(linksOf({ ...index, text }).map(({ target }) => target))]
const usualPathOf = (path: string) => page(path).text.split(/^## Details$/m)[0]!
const wordsIn = (text: string) => pagesIn(text).reduce((sum, path) => sum + wordsOf(usualPathOf(path)), 0)

test('the index lists every page of the manual', () => {
  const listed = [index.path, ...pagesIn(index.text)]
  expect(
    MANUAL.filter(({ path }) => path.startsWith('docs/') && !listed.includes(path)).map(({ path }) => path),
  ).toEqual([])
})

test('the README has at most 650 words', () => {
  expect(wordsOf(page('README.md').text)).toBeLessThanOrEqual(650)
})

/** Without the parts that are made from the code. */
const MOST_WORDS: Readonly<Record<string, number>> = {
  docs: 600,
  'docs/formats': 5_700,
  'docs/ledger': 19_050,
  'docs/network': 14_800,
  'docs/operate': 13_950,
  'docs/reference': 14_050,
  'docs/samples': 2_950,
  'docs/start': 4_050,
  'docs/storage': 6_250,
  'docs/upgrade': 2_300,
  'docs/validator': 8_600,
}

test('each folder of the manual stays within its words', () => {
  const pages = DOCUMENTS.filter(({ path }) => path.startsWith('docs/'))
  for (const [folder, own] of Map.groupBy(pages, ({ path }) => posix.dirname(path))) {
    const words = wordsOf(own.map(({ text }) => text.split('<!-- The rest of this page is made')[0]).join('\n'))
    expect.soft(words, folder).toBeLessThanOrEqual(MOST_WORDS[folder] ?? 0)
  }
})

test.each([
  ['Guard a validator', 5_000],
  ['Run a network', 9_000],
])('the way to going live under "%s" has at most %i words', (heading, most) => {
  const steps = sectionOf(index.text, heading).match(/^\d\. .*/gm)!
  expect(wordsIn(steps.join('\n'))).toBeLessThanOrEqual(most)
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
