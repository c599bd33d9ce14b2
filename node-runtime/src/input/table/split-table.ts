import { BatonError } from '@baton/shared/errors'
import { LIMITS } from '@baton/shared/limits'
import type { Decoder } from '../../text/decoder.ts'
import { type InputLine, lineEnds, type Splitter, TOO_LONG } from '../input-line.ts'
import { whyWrongEncoding } from '../wrong-encoding.ts'
import { type Format, SHORTENED } from './format.ts'
import { findHeader, type Header } from './header.ts'
import type { Mapping } from './mapping.ts'
import { type Row, readRow } from './read-row.ts'
import { withoutMapping } from './suggest-mapping.ts'
import type { Survey } from './survey.ts'
import { TableRow } from './table-row.ts'

/** Turns each row of a table into the JSON line of its action, so that everything else works as for JSON lines. */
export class TableSplitter implements Splitter {
  readonly #file: string
  readonly #mapping: Mapping
  readonly #decoder: Pick<Decoder, 'encoding'>
  readonly #survey: Survey | undefined
  #text = ''
  #header: Header | null = null
  #formats: ReadonlyMap<number, Format> = new Map()
  #line = 1
  #rows = 0
  /** In a row that was too long. */
  #skips = false

  constructor(file: string, mapping: Mapping, decoder: Pick<Decoder, 'encoding'>, survey?: Survey) {
    this.#file = file
    this.#mapping = mapping
    this.#decoder = decoder
    this.#survey = survey
  }

  /** @throws BatonError BAD_REQUEST when the table lacks a column of the mapping */
  write(text: string): readonly InputLine[] {
    this.#text += text
    if (this.#header === null && !this.#begin(false)) return []
    return this.#take(false)
  }

  /** @throws BatonError BAD_REQUEST when the table lacks a column of the mapping */
  end(): readonly InputLine[] {
    if (this.#header === null) this.#begin(true)
    return this.#take(true)
  }

  /** False while the header may still come. */
  #begin(last: boolean): boolean {
    if (/^\s*(?:\{|\[\s*[{\]])/.test(this.#text)) {
      throw new BatonError('BAD_REQUEST', 'the input has actions in JSON, which need no mapping', {
        remedy: 'leave out --record and --mapping',
      })
    }
    const { columns, formats } = this.#mapping
    const header = findHeader(this.#text, columns, last)
    if (header === null) {
      if (!last && this.#text.length < LIMITS.headerCharacters) return false
      const why = whyWrongEncoding(this.#text, 1, this.#decoder.encoding)
      if (why !== null) throw new BatonError('BAD_REQUEST', `the names of the columns cannot be read: ${why}`)
      throw withoutMapping(this.#file, this.#text, columns)
    }
    const why = whyWrongEncoding(header.text, header.line, this.#decoder.encoding)
    if (why !== null) throw new BatonError('BAD_REQUEST', `the names of the columns cannot be read: ${why}`)
    this.#header = header
    this.#formats = new Map(Object.entries(formats).map(([name, format]) => [header.columns.find(name)!, format]))
    this.#line = header.nextLine
    this.#text = this.#text.slice(header.next)
    this.#noteHeader(header)
    return true
  }

  #take(last: boolean): InputLine[] {
    const { separator } = this.#header!
    const found: InputLine[] = []
    let at = this.#skips ? this.#afterLongRow() : 0
    while (at < this.#text.length) {
      const tooLong = this.#text.length - at > LIMITS.inputLineCharacters
      const row =
        readRow(this.#text, at, separator, last) ?? (tooLong ? readRow(this.#text, at, separator, true) : null)
      if (row === null) break
      const text = this.#text.slice(at, row.next)
      const isCut = !/[\r\n]$/.test(text)
      this.#skips = isCut && !last
      const line = text.length > LIMITS.inputLineCharacters ? this.#wrong(TOO_LONG) : this.#row(text, row, isCut)
      if (line !== null) found.push(line)
      this.#line += lineEnds(text)
      at = row.next
    }
    this.#text = this.#text.slice(at)
    return found
  }

  /** Where the rows go on. */
  #afterLongRow(): number {
    const end = /\r\n|\n|\r(?!$)/.exec(this.#text)
    if (end === null) return this.#text.endsWith('\r') ? this.#text.length - 1 : this.#text.length
    this.#skips = false
    this.#line += 1
    return end.index + end[0].length
  }

  /** Null for an empty row. */
  #row(text: string, { cells, wrongCell }: Row, isCut: boolean): InputLine | null {
    const { columns, text: header } = this.#header!
    if (wrongCell !== undefined) {
      const name = columns.names[wrongCell - 1] ?? `column ${wrongCell}`
      const why = `the quotation marks of "${name}" are wrong: a text in quotation marks needs one at its end, and two for each one in it`
      return { ...this.#wrong(why), isNeeded: true }
    }
    if (cells.every((cell) => cell.trim() === '')) return null
    this.#rows += 1
    const why = whyWrongEncoding(text, this.#line, this.#decoder.encoding)
    if (why !== null) return this.#wrong(why)
    if (text.trimEnd() === header) return this.#wrong('it repeats the names of the columns')
    if (cells.slice(columns.names.length).some((cell) => cell.trim() !== '')) {
      const why = `it has ${cells.length} cells for ${columns.names.length} columns: a text that contains the separator needs quotation marks`
      return this.#wrong(why)
    }
    if (cells.length < columns.names.length) {
      // Spreadsheets leave out empty cells at the end of a row, but never the line end.
      if (isCut) return this.#wrong('its last cells are missing: the file may be incomplete')
      this.#survey?.note('fewer cells than columns: the missing ones count as empty', this.#line)
    }
    this.#noteCells(cells)
    const action = this.#mapping.write(new TableRow(columns, this.#formats, cells, this.#rows - 1))
    return action.ok ? { ...this.#place(), text: action.value } : this.#wrong(action.why)
  }

  #noteHeader(header: Header): void {
    if (this.#survey === undefined) return
    this.#survey.header = header
    for (const at of header.columns.repeated) {
      this.#survey.note(
        `a column has the name of an earlier one, and is called "${header.columns.names[at]}"`,
        header.line,
      )
    }
  }

  #noteCells(cells: readonly string[]): void {
    if (this.#survey === undefined) return
    const { columns } = this.#header!
    for (const [at, cell] of cells.entries()) {
      const name = columns.names[at]
      if (columns.isUnnamed(at) && cell.trim() !== '') {
        this.#survey.note(`"${name}" has cells, but no name in the header`, this.#line)
      }
      if (cell !== cell.trim()) this.#survey.note(`"${name}" has spaces around its text, which are kept`, this.#line)
      if (cell.startsWith('=')) this.#survey.note(`"${name}" has formulas, which are kept as text`, this.#line)
      if (SHORTENED.test(cell)) {
        this.#survey.note(
          `"${name}" has numbers that a spreadsheet has shortened, like 1.23E+11: export it as text`,
          this.#line,
        )
      }
    }
  }

  #place() {
    // Later numbers of a mapping follow from the number of rows.
    return { number: this.#line, item: null, order: this.#line, isNeeded: this.#mapping.isNumbered }
  }

  #wrong(wrong: string): InputLine {
    return { ...this.#place(), text: '', wrong }
  }
}
