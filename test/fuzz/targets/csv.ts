/** CSV: rows, and the table that is made of them. */
import assert from 'node:assert/strict'
import { LIMITS } from '@baton/shared/base/limits'
import { CsvRows } from '../../../node-runtime/src/ledger-tools/input/table/csv-rows.ts'
import { readCsv } from '../../../node-runtime/src/ledger-tools/input/table/read-csv.ts'
import { checkTable } from '../tables.ts'
import { piecesOf } from '../target.ts'

export const WORDS = [
  'sep=;\n',
  '\r\n',
  '""',
  '="',
  'No',
  'Total',
  '合计',
  '1.23E+11',
  '2026-03-05',
  '1,234.50',
  '，',
  '\u200b',
]

export function seeds() {
  return [
    'No,Amount,Text\r\n1,10.50,"a ""b"", c"\r\n2,3,"two\nlines"\r\nTotal,13.50,\r\n',
    'sep=;\nReport of March\n\nNo;Day;Sum\n="007";05.03.2026;1.234,56\n8;06.03.2026;(2)\n',
  ]
}

export async function check(input: Buffer): Promise<void> {
  const text = input.toString()
  // Where a row becomes too long depends on the pieces.
  if (text.length <= LIMITS.inputLineCharacters) assert.deepEqual(rowsIn(piecesOf(text)), rowsIn([text]))
  const cells = text.replaceAll('=', '').slice(0, 1_000).split(';')
  const written = `${cells.map((cell) => `"${cell.replaceAll('"', '""')}"`).join(',')}\r\n`
  assert.deepEqual(
    rowsIn([written]).map((row) => row.cells),
    [cells],
  )
  await checkTable(input, (options) => readCsv('input.csv', { start: text, rest: null, encoding: 'utf-8' }, options))
}

function rowsIn(pieces: readonly string[]) {
  const reader = new CsvRows(',', 'utf-8', 1)
  const rows = [...pieces.flatMap((piece) => [...reader.take(piece, false)]), ...reader.take('', true)]
  return rows.map(({ line, cells, wrong }) => ({ line, cells, wrong }))
}
