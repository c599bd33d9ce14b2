/** To read one sheet and leave out the others is a choice, which Baton does not make in silence (CLI14). */
import { isMeantAsAccount, parseAccount } from '@baton/shared/base/codec/account'
import { quoted } from '../../../platform/text/invisible.ts'
import { shellWord } from '../../../platform/text/shell-word.ts'
import type { Doubt } from '../doubt.ts'
import { type Header, hasColumns, rowsBelow } from '../table/header.ts'
import { looseNumber } from '../table/loose-number.ts'
import type { Mapping } from '../table/mapping.ts'
import { type Head, isBlank, type Row } from '../table/row.ts'
import type { Sheet } from './workbook.ts'

export interface SheetHead extends Head {
  readonly sheet: Sheet
}

/** Null if the sheet is unlike the table, as a cover or a list of rates is. */
export function doubtAbout(other: SheetHead, header: Header<SheetHead>, { columns }: Mapping): Doubt | null {
  const { name, isHidden } = other.sheet
  const doubt = (what: string): Doubt => ({
    kind: 'sheets',
    why: `the ${isHidden ? 'hidden ' : ''}sheet ${quoted(name)} ${what}, and is left out: put all rows on one sheet, or choose with --sheet ${shellWord(header.head.sheet.name)}`,
  })
  if (header.line > 0 && hasColumns(other, columns, undefined)) return doubt('has the columns too')
  const places = columns.map((column) => header.columns.find(column)!)
  const [sample] = rowsBelow(header)
  const shapeOf = ({ cells }: Row) => places.map((place) => kindOf(cells[place] ?? '')).join()
  const isLike =
    sample === undefined || rowsBelow(header).some(hasAccount)
      ? (row: Row) => hasAccount(row) && row.cells.some((cell) => looseNumber(cell) !== null)
      : (row: Row) => /\d/.test(shapeOf(row)) && shapeOf(row) === shapeOf(sample)
  const like = other.rows.find(isLike)
  return like === undefined ? null : doubt(`has in its line ${like.line} what looks like a row of the table`)
}

function hasAccount({ cells }: Row): boolean {
  return cells.some((cell) => isMeantAsAccount(cell) || parseAccount(cell.trim()).ok)
}

function kindOf(cell: string): string {
  return isBlank(cell) ? '' : looseNumber(cell) !== null ? '9' : /\p{Nd}/u.test(cell) ? 'a9' : 'a'
}
