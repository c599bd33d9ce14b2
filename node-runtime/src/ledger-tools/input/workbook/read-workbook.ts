/** Reads a table from a workbook (`.xlsx`). Only this file is imported from outside, and only when a workbook comes. */
import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import { quoted } from '../../../platform/text/invisible.ts'
import { shellWord } from '../../../platform/text/shell-word.ts'
import { SAVE_AS } from '../file-kind.ts'
import type { InputLine } from '../input-line.ts'
import { findHeader, hasColumns } from '../table/header.ts'
import { isEmpty, type Row } from '../table/row.ts'
import { withoutMapping } from '../table/suggest-mapping.ts'
import { Table, type TableOptions } from '../table/table.ts'
import { encrypted, mebibytes, otherFormat, TOO_LARGE } from './archive.ts'
import { doubtAbout, type SheetHead } from './other-sheets.ts'
import { type Frame, frameOf } from './sheet-frame.ts'
import { rowsOf } from './sheet-rows.ts'
import { openWorkbook, type Sheet, type Workbook } from './workbook.ts'

const NAMED_MAX = 20

interface FramedHead extends SheetHead {
  readonly frame: Frame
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
    const all = await headsOf(name, workbook, options)
    const heads = all.filter(({ sheet }) => options.sheet !== undefined || !sheet.isHidden)
    const fitting = heads.filter((head) => mapping !== null && hasColumns(head, mapping.columns, headerLine))
    if (fitting.length > 1) throw whichSheet(`several sheets of ${name} have the columns`, fitting.map(sheetOf))
    const header = mapping && findHeader(fitting, mapping.columns, headerLine, skips)
    if (!mapping || !header) throw withoutMapping(file, heads, options)
    const { sheet, frame } = header.head
    options.onSheet?.(sheet.name)
    const doubts = all.flatMap((other) => {
      if (other === header.head) return []
      const doubt = doubtAbout(other, header, mapping)
      if (doubt === null) survey?.note(`the sheet ${quoted(other.sheet.name)} lacks the columns, and is not read`, 1)
      return doubt ?? []
    })
    const table = new Table(header, { isColumnHidden: frame.isColumnHidden, doubts }, mapping, options)
    for await (const rows of rowsOf(workbook, sheet, frame)) yield await table.take(rows)
    yield table.end()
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

/** Of the sheet that the user names, or else of all. */
async function headsOf(name: string, workbook: Workbook, options: TableOptions): Promise<FramedHead[]> {
  const { sheet: wanted } = options
  const isWanted = (sheet: Sheet) =>
    wanted === undefined ? !sheet.isHidden : sheet.name.trim().toLowerCase() === wanted.trim().toLowerCase()
  const sheets = workbook.sheets.filter((sheet) => wanted === undefined || isWanted(sheet))
  if (!sheets.some(isWanted)) {
    throw whichSheet(
      `${name} has no ${wanted === undefined ? 'visible sheet' : `sheet ${quoted(wanted)}`}`,
      workbook.sheets,
    )
  }
  const heads: FramedHead[] = []
  let cells = 0
  const add = async (sheet: Sheet) => {
    const frame = await frameOf(workbook, sheet)
    const rows: Row[] = []
    for await (const more of rowsOf(workbook, sheet, frame)) {
      rows.push(...more.slice(0, LIMITS.headerRows - rows.length))
      if (rows.length === LIMITS.headerRows) break
    }
    // As in the CSV file of the sheet, a column without a name is still a column.
    const length = Math.max(0, ...rows.map((row) => row.cells.length))
    cells += length * rows.length
    if (cells > LIMITS.sheetCells) throw whichSheet(`${name} has too many cells to search all sheets`, sheets)
    const padded = (row: Row) => ({ ...row, cells: Array.from({ length }, (_, at) => row.cells[at] ?? '') })
    if (!rows.every(isEmpty)) heads.push({ sheet, frame, rows: rows.map(padded) })
  }
  for (const sheet of sheets) {
    await add(sheet).catch((error: unknown) => {
      if (isWanted(sheet) || error instanceof BatonError) throw error
      throw whichSheet(`the hidden sheet ${quoted(sheet.name)} is damaged, and may have rows of the table`, sheets)
    })
  }
  return heads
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
