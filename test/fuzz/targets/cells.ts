/** One cell of a workbook, without the archive that takes most of the time. The lines of an input are its type, value, format and formula. */
import assert from 'node:assert/strict'
import { type Cell, cellOf, whyStale } from '../../../node-runtime/src/ledger-tools/input/workbook/cell.ts'
import { Looks } from '../../../node-runtime/src/ledger-tools/input/workbook/looks.ts'
import { sightsOf } from '../../../node-runtime/src/ledger-tools/input/workbook/sights.ts'
import type { Workbook } from '../../../node-runtime/src/ledger-tools/input/workbook/workbook.ts'

export const WORDS = [
  ...['1e308', 'e-30', '-', '2958465.9999', '60', '0x10', 'str', '_x000D_', 'T10:00:00'],
  ...['[hh]:mm', 'yyyy', '.000', '%', 'E+00', '"A"', '#,##0', ';', '[<5]', '[$-407]', '?/?', '@', '*', '_'],
]

export function seeds() {
  const numbers = ['0.00', 'd.m.yyyy h:mm', 'h:mm', '"A"000', '0%', 'General'].map((format) => `n\n46086.5\n${format}`)
  return [
    ...numbers,
    'n\n7\n000\nSUM(B1:B2)',
    'n\n7\n0\nIF($A2<>"x"&1,ROUND(-C2*5%,2),SUM(A2:C2))',
    's\n0',
    'd\n2026-03-05\nyyyy h:mm',
    'b\n1',
    'e\n#N/A',
  ]
}

export function check(input: Buffer): void {
  const [type = 'n', value = null, format = 'General', text = null] = input.toString().split('\n')
  const workbook = {
    texts: ['a'],
    looks: { ofCells: [{ format }] },
    is1904: input.length % 2 === 0,
    isUncalculated: false,
  } as unknown as Workbook
  const at = { line: 2, place: 1, valueAt: (line: number, place: number) => [7, 'a', null][(line + place) % 3]! }
  let cell: Cell
  try {
    cell = cellOf({ column: 'B', type, style: 0, value, formula: text === null ? null : { text, ...at } }, workbook)
  } catch (error) {
    if (error instanceof Error && error.message.startsWith('a cell ')) return
    throw error
  }
  whyStale(cell, at, workbook)
  sightsOf(cell, [], at, new Looks([]))
  const { number, isDate } = cell.facts ?? {}
  if (isDate) assert.match(cell.text, /^\d{4}-\d\d-\d\d(?: \d\d:\d\d:\d\d)?$/)
  if (number === undefined) return
  assert.match(number, /^-?\d+(?:\.\d+)?$/)
  // A spreadsheet has 15 digits, and what lies far below the shown decimals is noise.
  assert.ok(Math.abs(Number(number) - Number(value)) <= Math.max(1e-7, Math.abs(Number(value)) * 1e-14), number)
}
