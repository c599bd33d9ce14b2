/** Finds the names of a table's columns, which may be below a title, and the separator. */
import { LIMITS } from '@baton/shared/limits'
import { lineEnds } from '../input-line.ts'
import { Columns } from './columns.ts'
import { readRow } from './read-row.ts'

const SEPARATORS = [';', ',', '\t', '|']
/** Tells spreadsheets which separator follows. */
const SEPARATOR_LINE = /^"?sep=(.)"?(?:\r\n|\n|\r)/i

export interface Header {
  readonly separator: string
  readonly columns: Columns
  /** The line on which it begins, from 1. */
  readonly line: number
  /** The header as it was written. */
  readonly text: string
  /** Where the rows begin in the text, and on which line. */
  readonly next: number
  readonly nextLine: number
}

/** The first row that has all of the columns. @param last no text follows `text` */
export function findHeader(text: string, wanted: readonly string[], last: boolean): Header | null {
  const found = rowsOf(text, last).filter(({ columns }) => wanted.every((name) => columns.find(name) !== null))
  return found.sort((a, b) => a.line - b.line || b.columns.names.length - a.columns.names.length)[0] ?? null
}

/** Without knowing any column. Rows of the table have the same number of cells, and a title above them has few names. */
export function guessHeader(text: string): Header | null {
  const groups = Map.groupBy(rowsOf(text, true), ({ separator, columns }) => `${separator}${columns.names.length}`)
  const cells = (rows: readonly Header[]) => rows.length * rows[0]!.columns.names.length
  const [rows = []] = [...groups.values()].sort((a, b) => cells(b) - cells(a))
  return rows.sort((a, b) => b.columns.given.length - a.columns.given.length || a.line - b.line)[0] ?? null
}

/** The first rows, each as if it were the header, for each separator. */
function rowsOf(text: string, last: boolean): Header[] {
  const given = SEPARATOR_LINE.exec(text)
  return (given === null ? SEPARATORS : [given[1]!]).flatMap((separator) => {
    const rows: Header[] = []
    let line = given === null ? 1 : 2
    let at = given?.[0].length ?? 0
    for (let count = 0; count < LIMITS.headerRows && at < text.length; count += 1) {
      const row = readRow(text, at, separator, last)
      if (row === null) break
      const whole = text.slice(at, row.next)
      const nextLine = line + lineEnds(whole)
      if (row.wrongCell === undefined && whole.trim() !== '') {
        const columns = new Columns(row.cells)
        rows.push({ separator, columns, line, text: whole.trimEnd(), next: row.next, nextLine })
      }
      line = nextLine
      at = row.next
    }
    return rows
  })
}
