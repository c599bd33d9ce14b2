/** The shape of the manual: every page can be found, and a reader's way stays short. */
import { expect, test } from 'vitest'
import printed from '../released/printed-links.json' with { type: 'json' }
import { anchorsOf, linksOf, MANUAL, page, sectionOf } from './markdown.ts'
import { sourceFiles } from './source-files.ts'

const index = page('docs/README.md')
const wordsOf = (text: string) => text.split(/\s+/).filter((word) => /\w/.test(word)).length
const pagesIn = (text: string) => [...new Set(linksOf({ ...index, text }).map(({ target }) => target))]
const wordsIn = (text: string) => pagesIn(text).reduce((sum, path) => sum + wordsOf(page(path).text), 0)

test('the index lists every page of the manual', () => {
  const listed = [index.path, ...pagesIn(index.text)]
  expect(
    MANUAL.filter(({ path }) => path.startsWith('docs/') && !listed.includes(path)).map(({ path }) => path),
  ).toEqual([])
})

test('the README has at most 650 words', () => {
  expect(wordsOf(page('README.md').text)).toBeLessThanOrEqual(650)
})

test('the guides have at most 43,000 words: exceptions belong in the reference', () => {
  const [guides] = index.text.split(/^## Reference$/m)
  expect(wordsIn(guides!)).toBeLessThanOrEqual(43_000)
})

test.each([
  ['Guard a validator', 5_000],
  ['Run a network', 9_000],
])('the way to going live under "%s" has at most %i words', (heading, most) => {
  const steps = sectionOf(index.text, heading).match(/^\d\. .*/gm)!
  expect(wordsIn(steps.join('\n'))).toBeLessThanOrEqual(most)
})

test('every page and heading that this or a released program names exists', () => {
  const named = ['shared/src', 'node-runtime/src', 'worker/src']
    .flatMap((folder) => sourceFiles(folder, /\.tsx?$/))
    .flatMap(({ text }) => text.match(/(?<=docs\/|decide\(')[a-z-]+\.md(#[\w-]+)?/g) ?? [])
  const broken = [...printed, ...named].filter((link) => {
    const [file, anchor] = link.split('#')
    const text = MANUAL.find(({ path }) => path === `docs/${file}`)?.text
    return text === undefined || (anchor !== undefined && !anchorsOf(text).has(anchor))
  })
  expect(broken).toEqual([])
})
