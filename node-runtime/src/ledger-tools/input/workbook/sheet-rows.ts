/** The rows of a sheet, as its part is parsed. */
import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import { quoted } from '../../../platform/text/invisible.ts'
import { TOO_LONG } from '../input-line.ts'
import type { CellFacts, Row } from '../table/row.ts'
import { TOO_LARGE } from './archive.ts'
import { type Cell, cellOf } from './cell.ts'
import { Merges, placeOf } from './merges.ts'
import { RichText, type Sheet, type Workbook } from './workbook.ts'
import { type Attributes, isTrue, type Listener, parsing } from './xml.ts'

/** Yields the rows in order; one empty row stands for each gap. @param hidden gets the hidden columns @throws BatonError BAD_REQUEST; Error when it is damaged */
export async function* rowsOf(workbook: Workbook, sheet: Sheet, hidden: Range[] = []): AsyncGenerator<readonly Row[]> {
  const reader = new SheetReader(workbook, sheet, await Merges.of(workbook.archive, sheet.part), hidden)
  for await (const _ of parsing(workbook.archive, sheet.part, reader)) yield reader.rows.splice(0)
}

/** Places of columns, from 0, both included. */
export type Range = readonly [number, number]

class SheetReader implements Listener {
  readonly rows: Row[] = []
  readonly #workbook: Workbook
  readonly #sheet: Sheet
  readonly #merges: Merges
  readonly #hidden: Range[]
  readonly #rich = new RichText()
  #work = 0
  #line = 0
  #isHidden = false
  #cells: (Cell | undefined)[] = []
  #place = -1
  /** The open cell. */
  #cell: { column: string; type: string; style: number; value: string | null; formula: string | null } | null = null

  constructor(workbook: Workbook, sheet: Sheet, merges: Merges, hidden: Range[]) {
    this.#workbook = workbook
    this.#sheet = sheet
    this.#merges = merges
    this.#hidden = hidden
  }

  open(name: string, attributes: () => Attributes, parent: string | undefined): void {
    if (name === 'c' && parent === 'row') this.#openCell(attributes())
    else if (name === 'row' && parent === 'sheetData') this.#openRow(attributes())
    else if (name === 'col' && parent === 'cols') {
      const { min, max, hidden, width } = attributes()
      if (isTrue(hidden) || Number(width) === 0) this.#hidden.push([Number(min) - 1, Number(max) - 1])
    } else this.#rich.open(name)
  }

  close(name: string, text: string): void {
    const cell = this.#cell
    if (cell === null) {
      if (name === 'row' && this.#line > 0) this.#closeRow()
    } else if (name === 'v') cell.value = text
    else if (name === 'f') cell.formula = text
    else if (name === 'is') cell.value = this.#rich.take()
    else if (name === 'c') {
      if (cell.value !== null || cell.formula !== null) this.#cells[this.#place] = cellOf(cell, this.#workbook)
      this.#cell = null
    } else this.#rich.close(name, text)
  }

  #openRow({ r, hidden, ht }: Attributes): void {
    const line = r === undefined ? this.#line + 1 : Number(r)
    if (!Number.isSafeInteger(line) || line <= this.#line) throw new Error('its rows are not in order')
    if (line > this.#line + 1) this.rows.push({ line: line - 1, cells: [] })
    this.#line = line
    this.#isHidden = isTrue(hidden) || Number(ht) === 0
    this.#place = -1
  }

  #openCell({ r, t = 'n', s }: Attributes): void {
    const column = /^[A-Z]+/.exec(r ?? '')?.[0]
    const place = column === undefined ? this.#place + 1 : placeOf(column)
    if (place <= this.#place) throw new Error(`the cells of row ${this.#line} are not in order`)
    this.#place = place
    this.#cell = { column: column ?? '', type: t, style: Number(s ?? 0), value: null, formula: null }
  }

  #closeRow(): void {
    const stored = this.#cells
    this.#cells = []
    this.#work += this.#merges.apply(this.#line, stored) + stored.length
    if (this.#work > LIMITS.sheetCells) {
      const why = `the sheet ${quoted(this.#sheet.name)} has more than ${LIMITS.sheetCells.toLocaleString('en-US')} cells`
      throw new BatonError('BAD_REQUEST', why, { remedy: TOO_LARGE })
    }
    const cells = new Array<string>(stored.length).fill('')
    const facts = new Map<number, CellFacts>()
    // `forEach` passes over the gaps, of which a row may have thousands.
    stored.forEach((cell, place) => {
      cells[place] = cell?.text ?? ''
      if (cell?.facts !== undefined) facts.set(place, cell.facts)
    })
    const row = { line: this.#line, cells, facts, isHidden: this.#isHidden }
    const isLong = cells.reduce((sum, cell) => sum + cell.length, 0) > LIMITS.inputLineCharacters
    this.rows.push(isLong ? { line: this.#line, cells: [], wrong: { kind: 'other', why: TOO_LONG } } : row)
  }
}
