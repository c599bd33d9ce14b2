import { expect, test } from 'vitest'
import { csvLine } from '../../../node-runtime/src/ledger-tools/export/csv.ts'

/** Splits CSV as RFC 4180 says, with any separator: a spreadsheet takes the one of its country. */
function cellsOf(text: string, separator: string): string[] {
  const cells: string[] = []
  let at = 0
  while (at <= text.length) {
    let cell = ''
    if (text[at] === '"') {
      for (at++; at < text.length && (text[at] !== '"' || text[at + 1] === '"'); at++) {
        if (text[at] === '"') at++
        cell += text[at]
      }
      at++
    }
    const end = text.slice(at).search(new RegExp(`[${separator}\r\n]`))
    const rest = end < 0 ? text.length : at + end
    cells.push(cell + text.slice(at, rest))
    at = rest + (text.startsWith('\r\n', rest) ? 2 : 1)
  }
  return cells
}

/** As docs/ledger/reading.md describes. */
const exact = (cell: string) => cell.replace(/(?<=^|[;|\t\r\n])'/g, '')

const TEXTS = [
  ...[
    'plain',
    '',
    'a,b',
    'say "hi"',
    'two\r\nlines',
    'tab\there',
    '应收',
    '=1+1',
    '+1',
    '-1',
    '@SUM(A1)',
    '\t=1+1',
    '\r=1',
  ],
  ...[
    '＝1+1',
    "'",
    "''=1",
    "it's",
    'a;=1+1',
    'a\t@b',
    'a\n-1',
    "a;'=1",
    '";=cmd|x',
    '=1";=2',
    ';;==',
    "\t\t'=",
    '{"a":[1,-2]}',
  ],
  ...['x;"=1+1;', 'x\t""@a', 'x\n"-1', ' =1+1', 'x; " +1', 'x;\u200b=1', 'x|=1+1|', "x|'y"],
]

test('[CLI12] every text is the same again after reading, and no cell of it begins like a formula', () => {
  for (const text of TEXTS) {
    const line = csvLine([1, text, 2])
    expect(line.endsWith(',2\r\n'), text).toBe(true)
    const [first, cell, last] = cellsOf(line, ',') as [string, string, string]
    expect([first, exact(cell), last], text).toEqual(['1', text, '2'])
    for (const separator of [',', ';', '\t', '|']) {
      // Only with commas the quotes protect what is inside; elsewhere the first cell begins with the number.
      for (const one of cellsOf(line, separator))
        expect(one, JSON.stringify(text)).not.toMatch(/^(?:[\t\r]|[ \u200b]*[=+\-@＝＋－＠])/)
    }
  }
})

test('[CLI12] numbers stay numbers, and a missing value differs from an empty text', () => {
  expect(csvLine([-5, 9_007_199_254_740_991, true, null, ''])).toBe('-5,9007199254740991,true,,""\r\n')
})
