/** Reads a table from a workbook (`.xlsx`). Only this file is imported from outside, and only when a workbook comes. */
import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import { quoted } from '../../../platform/text/invisible.ts'
import { shellWord } from '../../../platform/text/shell-word.ts'
import { SAVE_AS } from '../file-kind.ts'
import type { InputLine } from '../input-line.ts'
import { findHeader, hasColumns } from '../table/header.ts'
import { type Head, isEmpty, type Row } from '../table/row.ts'
import { withoutMapping } from '../table/suggest-mapping.ts'
import { Table, type TableOptions } from '../table/table.ts'
import { encrypted, mebibytes, otherFormat, TOO_LARGE } from './archive.ts'
import { type Range, rowsOf } from './sheet-rows.ts'
import { openWorkbook, type Sheet, type Workbook } from './workbook.ts'

const NAMED_MAX = 20

interface SheetHead extends Head {
  readonly sheet: Sheet
  readonly hidden: readonly Range[]
}

/** @param kind as `kindOf` tells it @throws BatonError BAD_REQUEST, and what `input` and `decimalsOf` throw */
export async function* readWorkbook(
  file: string,
  kind: 'zip' | 'office',
  input: AsyncIterable<Buffer>,
  options: TableOptions,
): AsyncGenerator<readonly InputLine[]> {
  const name = file === '-' ? 'standard input' : file
  const bytes = await whole(name, input)
  if (kind === 'office') {
    const isEncrypted = bytes.includes('EncryptedPackage', 0, 'utf16le')
    throw isEncrypted ? encrypted(name) : otherFormat(name, 'a file of Office 97 to 2003 (.xls)')
  }
  const { mapping, headerLine, skips, survey } = options
  if (mapping === undefined) throw new BatonError('BAD_REQUEST', `${name} is a workbook or an archive, and not JSON`)
  try {
    const workbook = await openWorkbook(name, bytes)
    const heads = await headsOf(name, workbook, options)
    const fitting = heads.filter((head) => mapping !== null && hasColumns(head, mapping.columns, headerLine))
    if (fitting.length > 1) throw whichSheet(`several sheets of ${name} have the columns`, fitting.map(sheetOf))
    const header = mapping && findHeader(fitting, mapping.columns, headerLine, skips)
    if (!mapping || !header) throw withoutMapping(file, heads, options)
    const { sheet, hidden } = header.head
    options.onSheet?.(sheet.name)
    for (const other of heads.map(sheetOf).filter((each) => each !== sheet)) {
      survey?.note(`the sheet ${quoted(other.name)} lacks the columns, and is not read`, 1)
    }
    const table = new Table(header, { hidden: placesIn(hidden, header.columns.names.length) }, mapping, options)
    for await (const rows of rowsOf(workbook, sheet)) yield await table.take(rows)
  } catch (error) {
    if (error instanceof BatonError || !(error instanceof Error)) throw error
    const why = /central directory/.test(error.message) ? 'its end is missing' : error.message
    throw new BatonError('BAD_REQUEST', `${name} is a damaged workbook: ${why}`, {
      remedy: `get the file again, or ${SAVE_AS}`,
      cause: error,
    })
  }
}

async function whole(name: string, input: AsyncIterable<Buffer>): Promise<Buffer> {
  const pieces: Buffer[] = []
  let size = 0
  for await (const piece of input) {
    pieces.push(piece)
    size += piece.length
    if (size > LIMITS.workbookBytes) {
      const why = `${name} is larger than a workbook may be, ${mebibytes(LIMITS.workbookBytes)}`
      throw new BatonError('BAD_REQUEST', why, { remedy: TOO_LARGE })
    }
  }
  return Buffer.concat(pieces)
}

/** Of the sheet that the user names, or else of all visible ones. */
async function headsOf(name: string, workbook: Workbook, { sheet: wanted }: TableOptions): Promise<SheetHead[]> {
  const isWanted = (sheet: Sheet) =>
    wanted === undefined ? !sheet.isHidden : sheet.name.trim().toLowerCase() === wanted.trim().toLowerCase()
  const sheets = workbook.sheets.filter(isWanted)
  if (sheets.length === 0) {
    throw whichSheet(
      `${name} has no ${wanted === undefined ? 'visible sheet' : `sheet ${quoted(wanted)}`}`,
      workbook.sheets,
    )
  }
  const heads: SheetHead[] = []
  let cells = 0
  for (const sheet of sheets) {
    const hidden: Range[] = []
    const rows: Row[] = []
    for await (const more of rowsOf(workbook, sheet, hidden)) {
      rows.push(...more.slice(0, LIMITS.headerRows - rows.length))
      if (rows.length === LIMITS.headerRows) break
    }
    // As in the CSV file of the sheet, a column without a name is still a column.
    const length = Math.max(0, ...rows.map((row) => row.cells.length))
    cells += length * rows.length
    if (cells > LIMITS.sheetCells) throw whichSheet(`${name} has too many cells to search all sheets`, sheets)
    const padded = (row: Row) => ({ ...row, cells: Array.from({ length }, (_, at) => row.cells[at] ?? '') })
    if (!rows.every(isEmpty)) heads.push({ sheet, hidden, rows: rows.map(padded) })
  }
  return heads
}

function placesIn(ranges: readonly Range[], columns: number): ReadonlySet<number> {
  const places = new Set<number>()
  let next = 0
  for (const [from, to] of ranges.toSorted((a, b) => a[0] - b[0])) {
    for (next = Math.max(next, from); next <= Math.min(to, columns - 1); next += 1) places.add(next)
  }
  return places
}

function sheetOf({ sheet }: SheetHead): Sheet {
  return sheet
}

function whichSheet(why: string, sheets: readonly Sheet[]): BatonError {
  const names = sheets.slice(0, NAMED_MAX).map(({ name }) => quoted(name))
  const list = `${names.join(', ')}${sheets.length > NAMED_MAX ? ', …' : ''}`
  return new BatonError('BAD_REQUEST', `${why}; choose among ${list || 'none'}`, {
    remedy: `name the sheet, such as --sheet ${shellWord(sheets[0]?.name ?? 'NAME')}`,
  })
}
