import { Parser } from 'saxen'
import { expect, onTestFinished, test, vi } from 'vitest'
import { Archive } from '../../../node-runtime/src/ledger-tools/input/workbook/archive.ts'
import { parse } from '../../../node-runtime/src/ledger-tools/input/workbook/xml.ts'
import { XmlFeed } from '../../../node-runtime/src/ledger-tools/input/workbook/xml-feed.ts'
import { zipOf } from '../../support/tables/workbook.ts'

/** The text of each element, in the order of their ends. */
async function textsOf(text: string): Promise<readonly string[]> {
  const texts: string[] = []
  const archive = await Archive.open('book.xlsx', zipOf([{ name: 'part', text }]))
  await parse(archive, 'part', { close: (_, one) => void texts.push(one) })
  return texts
}

/** What the parser gets of these pieces. */
function writesOf(pieces: readonly string[], prepare?: (feed: XmlFeed) => void): readonly string[] {
  const parser = new Parser()
  const write = vi.spyOn(parser, 'write')
  const feed = new XmlFeed(parser, 'part')
  prepare?.(feed)
  for (const piece of pieces) feed.write(piece)
  return write.mock.calls.flat()
}

const MANY_PIECES = '<'.repeat(300_000)

test.each(['<', '<b ', '</a ', '<!DOCTYPE '])(
  '[CLI15] a tag "%s" that goes on over many pieces is refused',
  async (start) => {
    await expect(textsOf(`<a>${start}${MANY_PIECES}></a>`)).rejects.toThrow('is not XML: unclosed tag')
  },
)

test.each([
  ['<!--', '-->', ''],
  ['<?x ', '?>', ''],
  ['<![CDATA[', ']]>', '<'],
])('[CLI15] %s is parsed once, whatever its length, and needs its end', async (start, end, kept) => {
  expect(writesOf([`<a>${start}`, '<b>', `<${end}</a>`])).toEqual(['<a>', `${start}<b><${end}`, '</a>'])
  expect(await textsOf(`<a>x${start}${MANY_PIECES}${end}y</a>`)).toEqual([`x${kept.repeat(MANY_PIECES.length)}y`])
  expect(await textsOf(`<a>${`${start}<${end}`.repeat(100)}</a>`)).toEqual([kept.repeat(100)])
  await expect(textsOf(`<a/>${start}<`)).rejects.toThrow('is not XML: unclosed')
})

test('[CLI15] a usual piece is parsed whole; a long one, and any on request, tag by tag', () => {
  const usual = '<?xml version="1.0"?><a><b/></a>'
  expect(writesOf([usual])).toEqual([usual])
  expect(writesOf([usual], (feed) => feed.goTagByTag())).toHaveLength(4)
  expect(writesOf([`<a>${'\n'.repeat(200_000)}<b/></a>`])).toHaveLength(3)
})

test.each([
  ['<a b="1"/>', false],
  ['<a b = "1"/>', true],
])('[CLI15] the parser goes tag by tag after a warning, but not after a usual attribute: %s', async (text, goes) => {
  const goTagByTag = vi.spyOn(XmlFeed.prototype, 'goTagByTag')
  onTestFinished(() => goTagByTag.mockRestore())
  const found: unknown[] = []
  const archive = await Archive.open('book.xlsx', zipOf([{ name: 'part', text }]))
  await parse(archive, 'part', { open: (_, attributes) => void found.push(attributes()) })
  expect(found).toEqual([{ b: '1' }])
  expect(goTagByTag.mock.calls.length > 0).toBe(goes)
})

test.each(['<b f="[>5]0;[<2]0"/>', '<b f="<?"/>', `<b f='"><i/><!--'/>`, '<!DOCTYPE a SYSTEM "a><b">'])(
  '[CLI15] quoted markup neither ends a tag nor starts a section: %s',
  (tag) => {
    expect(writesOf([`<!---->${tag}<c/>`])).toEqual(['<!---->', tag, '<c/>'])
  },
)
