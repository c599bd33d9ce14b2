/** Cuts decoded text into rows. */
import { LIMITS } from '@baton/shared/base/limits'
import { lineEnds, TOO_LONG } from '../input-line.ts'
import { whyWrongEncoding } from '../wrong-encoding.ts'
import { readRow } from './read-row.ts'
import type { Head, Row } from './row.ts'

const SEPARATORS = [';', ',', '\t', '|', '，']
/** Tells spreadsheets which separator follows. */
const SEPARATOR_LINE = /^"?sep=(.)"?[;,\t]*(?:\r\n|\n|\r)/i
/** After so many rows with wrong quotation marks, a row ends with its line. Each might otherwise be read to the end of the text. */
const WRONG_QUOTES_MAX = 20

export interface CsvRow extends Row {
  /** Where it begins in the text that `headsOf` was given. */
  readonly at: number
}

export interface CsvHead extends Head<CsvRow> {
  readonly separator: string
}

/** The first rows, for each separator. @param last no text follows `start` */
export function headsOf(start: string, encoding: string, last: boolean): CsvHead[] {
  const given = SEPARATOR_LINE.exec(start)
  const from = given?.[0].length ?? 0
  return (given === null ? SEPARATORS : [given[1]!]).map((separator) => {
    const rows: CsvRow[] = []
    for (const row of new CsvRows(separator, encoding, given === null ? 1 : 2).take(start.slice(from), true)) {
      if (rows.length === LIMITS.headerRows || (row.isCut && !last)) break
      rows.push({ ...row, at: from + row.at })
    }
    return { separator, rows }
  })
}

export class CsvRows {
  readonly #separator: string
  readonly #encoding: string
  #line: number
  #text = ''
  /** In a row that was too long. */
  #skips = false
  #wrongQuotes = 0

  /** @param line on which the text begins */
  constructor(separator: string, encoding: string, line: number) {
    this.#separator = separator
    this.#encoding = encoding
    this.#line = line
  }

  /** Yields the rows that are complete, and keeps the rest. @param last no text follows */
  *take(more: string, last: boolean): Generator<CsvRow> {
    this.#text += more
    let at = this.#skips ? this.#afterLongRow() : 0
    while (at < this.#text.length) {
      const tooLong = this.#text.length - at > LIMITS.inputLineCharacters
      const read = (isLast: boolean) =>
        readRow(this.#text, at, this.#separator, isLast, this.#wrongQuotes >= WRONG_QUOTES_MAX)
      const found = read(last) ?? (tooLong ? read(true) : null)
      if (found === null) break
      const text = this.#text.slice(at, found.next)
      const isCut = !text.endsWith('\n') && !text.endsWith('\r')
      this.#skips = isCut && !last
      const row = { line: this.#line, at, cells: found.cells, isCut, mayGoOn: isCut && !text.endsWith('"') }
      const why =
        text.length > LIMITS.inputLineCharacters ? TOO_LONG : whyWrongEncoding(text, this.#line, this.#encoding)
      if (found.hasWrongQuotes) this.#wrongQuotes += 1
      if (found.hasWrongQuotes) yield { ...row, wrong: { kind: 'quotes' } }
      else yield why === null ? row : { ...row, wrong: { kind: 'other', why } }
      this.#line += lineEnds(text)
      at = found.next
    }
    this.#text = this.#text.slice(at)
  }

  /** Where the rows go on. */
  #afterLongRow(): number {
    const end = /\r\n|\n|\r(?!$)/.exec(this.#text)
    if (end === null) return this.#text.endsWith('\r') ? this.#text.length - 1 : this.#text.length
    this.#skips = false
    this.#line += 1
    return end.index + end[0].length
  }
}
