/** One cell of a workbook, without the archive that takes most of the time. The lines of an input are its type, value, format and formula. */
import assert from 'node:assert/strict'
import { type Cell, cellOf } from '../../../node-runtime/src/ledger-tools/input/workbook/cell.ts'
import type { Workbook } from '../../../node-runtime/src/ledger-tools/input/workbook/workbook.ts'

export const WORDS = [
  ...['1e308', 'e-30', '-', '2958465.9999', '60', '0x10', 'str', '_x000D_', 'T10:00:00'],
  ...['[hh]:mm', 'yyyy', '.000', '%', 'E+00', '"A"', '#,##0', ';', '[<5]', '[$-407]', '?/?', '@', '*', '_'],
]

export function seeds() {
  const numbers = ['0.00', 'd.m.yyyy h:mm', 'h:mm', '"A"000', '0%', 'General'].map((format) => `n\n46086.5\n${format}`)
  return [...numbers, 'n\n7\n000\nSUM(B1:B2)', 's\n0', 'd\n2026-03-05\nyyyy h:mm', 'b\n1', 'e\n#N/A']
}

export function check(input: Buffer): void {
  const [type = 'n', value = null, format = 'General', formula = null] = input.toString().split('\n')
  const workbook = { texts: ['a'], formats: [format], is1904: input.length % 2 === 0, isUncalculated: false }
  let cell: Cell
  try {
    cell = cellOf({ column: 'B', type, style: 0, value, formula }, workbook as Partial<Workbook> as Workbook)
  } catch (error) {
    if (error instanceof Error && error.message.startsWith('a cell ')) return
    throw error
  }
  const { number, isDate } = cell.facts ?? {}
  if (isDate) assert.match(cell.text, /^\d{4}-\d\d-\d\d(?: \d\d:\d\d:\d\d)?$/)
  if (number === undefined) return
  assert.match(number, /^-?\d+(?:\.\d+)?$/)
  // A spreadsheet has 15 digits, and what lies far below the shown decimals is noise.
  assert.ok(Math.abs(Number(number) - Number(value)) <= Math.max(1e-7, Math.abs(Number(value)) * 1e-14), number)
}
