/** A row of a table, from a CSV file or a workbook. */
import { withoutInvisible } from '../../../platform/text/invisible.ts'

export interface Row {
  /** The line on which it begins, or its number in the sheet; from 1. */
  readonly line: number
  readonly cells: readonly string[]
  /** By the place of the cell, from 0. */
  readonly facts?: ReadonlyMap<number, CellFacts>
  readonly isHidden?: boolean
  readonly view?: View
  /** The file ends in it, without a line end. */
  readonly isCut?: boolean
  /** Its last cell has no closing quotation mark either. */
  readonly mayGoOn?: boolean
  /** Why its cells are unknown. For `quotes`, `cells` are those before the wrong one. */
  readonly wrong?: { readonly kind: 'quotes' } | { readonly kind: 'other'; readonly why: string }
}

/** What a workbook knows about a cell, beside its text. */
export interface CellFacts {
  /** Of a number: its digits, such as `-1234.50`. */
  readonly number?: string
  /** The text is a date such as `2026-03-05`, perhaps with a time. */
  readonly isDate?: boolean
  /** The text is a time of day or a duration, such as `14:30:00`. */
  readonly isTime?: boolean
  /** Its formula adds up cells of its own column. */
  readonly isSum?: boolean
  /** It has the value of the cell above, with which it is merged. */
  readonly isMerged?: boolean
  /** Why its text may not be its value: `is a formula without a stored result: …` */
  readonly unsure?: string
}

/** How a workbook shows a row. It is computed only for the cells that are asked for. */
export interface View {
  /** The font of some cell strikes it through. */
  readonly hasStruckCell: boolean
  sightsAt(place: number): readonly Sight[]
  /** Why the stored result of a formula may not be what a spreadsheet computes; null for all other cells. */
  whyStale(place: number): string | null
}

/** One way in which a cell, or a part of its text, is drawn. */
export interface Sight {
  /** What its number format makes of its value. Null: the format cannot be read. */
  readonly shown: string | null
  readonly mark: 'struck' | 'blank' | 'camouflaged' | 'tiny' | 'shifted' | null
  readonly isGeneral: boolean
  /** Its value decides its color. */
  readonly hasOwnColor: boolean
  /** It depends on a condition that Baton cannot compute. */
  readonly isUnsure: boolean
}

/** The first rows of a sheet, or of a CSV file as one separator cuts it. */
export interface Head<Of extends Row = Row> {
  readonly rows: readonly Of[]
  readonly sheet?: { readonly name: string }
}

export function isBlank(cell: string): boolean {
  return cell === '' || (!/^[!-~]/.test(cell) && withoutInvisible(cell).trim() === '')
}

export function isEmpty(row: Row): boolean {
  return row.wrong === undefined && row.cells.every(isBlank)
}
