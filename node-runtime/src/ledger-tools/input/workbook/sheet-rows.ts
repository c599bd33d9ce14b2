/** The rows of a sheet, as its part is parsed. */
import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import { quoted } from '../../../platform/text/invisible.ts'
import { TOO_LONG } from '../input-line.ts'
import type { CellFacts, Row, View } from '../table/row.ts'
import { addressOf, Sweep } from './address.ts'
import { TOO_LARGE } from './archive.ts'
import { type Cell, cellOf, type StoredCell, whyStale } from './cell.ts'
import { type Formula, type Surroundings, UNKNOWN } from './formula.ts'
import { Merges } from './merges.ts'
import type { Frame, Rule } from './sheet-frame.ts'
import { sightsOf } from './sights.ts'
import { RichText, type Sheet, type Workbook } from './workbook.ts'
import { type Attributes, isTrue, type Listener, parsing } from './xml.ts'

/** In points. A lower row shows no text. */
const HEIGHT_MIN = 3
/** To look whether a cell is under a rule costs a small part of what reading a cell does. */
const RULES_A_CELL = 8
const SHARED_FORMULAS_MAX = 100_000

/** Yields the rows in order; one empty row stands for each gap. @throws BatonError BAD_REQUEST; Error when it is damaged */
export async function* rowsOf(workbook: Workbook, sheet: Sheet, frame: Frame): AsyncGenerator<readonly Row[]> {
  const reader = new SheetReader(workbook, sheet, frame)
  for await (const _ of parsing(workbook.archive, sheet.part, reader)) yield reader.rows.splice(0)
}

type Cells = readonly (Cell | undefined)[]

class SheetReader implements Listener {
  readonly rows: Row[] = []
  readonly #workbook: Workbook
  readonly #sheet: Sheet
  readonly #merges: Merges
  readonly #rules: Sweep<Rule>
  readonly #rowHeight: number
  readonly #rich: RichText
  /** Formulas that several cells share, by their number. */
  readonly #shared = new Map<string, Formula>()
  /** The first rows, which may have rates and dates that formulas name. */
  readonly #top = new Map<number, Cells>()
  #sharedAs: string | undefined
  #work = 0
  #line = 0
  #isHidden = false
  #cells: (Cell | undefined)[] = []
  #place = -1
  /** The open cell. */
  #cell: { -readonly [Field in keyof StoredCell]: StoredCell[Field] } | null = null

  constructor(workbook: Workbook, sheet: Sheet, { merges, rules, rowHeight }: Frame) {
    this.#workbook = workbook
    this.#sheet = sheet
    this.#merges = new Merges(merges)
    this.#rules = new Sweep(rules)
    this.#rowHeight = rowHeight
    this.#rich = new RichText(workbook.looks)
  }

  open(name: string, attributes: () => Attributes, parent: string | undefined): void {
    if (name === 'c' && parent === 'row') this.#openCell(attributes())
    else if (name === 'row' && parent === 'sheetData') this.#openRow(attributes())
    else if (name === 'f') this.#sharedAs = attributes().si
    else if (this.#cell !== null) this.#rich.open(name, attributes)
  }

  close(name: string, text: string): void {
    const cell = this.#cell
    if (cell === null) {
      if (name === 'row' && this.#line > 0) this.#closeRow()
    } else if (name === 'v') cell.value = text
    else if (name === 'f') cell.formula = this.#formula(text)
    else if (name === 'is') cell.value = this.#rich.take()
    else if (name === 'c') {
      if (cell.value !== null || cell.formula !== null) this.#cells[this.#place] = cellOf(cell, this.#workbook)
      this.#cell = null
    } else this.#rich.close(name, text)
  }

  #formula(text: string): Formula {
    const own = { text: text.trim(), line: this.#line, place: this.#place }
    if (this.#sharedAs === undefined) return own
    if (own.text !== '' && this.#shared.size < SHARED_FORMULAS_MAX) this.#shared.set(this.#sharedAs, own)
    return own.text === '' ? (this.#shared.get(this.#sharedAs) ?? own) : own
  }

  #openRow({ r, hidden, ht }: Attributes): void {
    const line = r === undefined ? this.#line + 1 : Number(r)
    if (!Number.isSafeInteger(line) || line <= this.#line) throw new Error('its rows are not in order')
    if (line > this.#line + 1) this.rows.push({ line: line - 1, cells: [] })
    this.#line = line
    this.#isHidden = isTrue(hidden) || Number(ht ?? this.#rowHeight) < HEIGHT_MIN
    this.#place = -1
  }

  #openCell({ r, t = 'n', s }: Attributes): void {
    const { place, line = this.#line } = r === undefined ? { place: this.#place + 1 } : (addressOf(r) ?? {})
    if (place === undefined || line !== this.#line) throw new Error(`its row ${this.#line} has the cell ${quoted(r!)}`)
    const column = /[a-z]+/i.exec(r ?? '')?.[0].toUpperCase() ?? ''
    if (place <= this.#place) throw new Error(`the cells of row ${this.#line} are not in order`)
    this.#place = place
    this.#cell = { column, type: t.trim(), style: Number(s ?? 0), value: null, formula: null }
  }

  #closeRow(): void {
    const stored = this.#cells
    this.#cells = []
    const rules = this.#rules.at(this.#line)
    this.#work += this.#merges.apply(this.#line, stored) + stored.length + rules.length / RULES_A_CELL
    if (this.#line <= LIMITS.headerRows) this.#top.set(this.#line, stored)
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
    const row = { line: this.#line, cells, facts, isHidden: this.#isHidden, view: this.#view(stored, rules) }
    const isLong = cells.reduce((sum, cell) => sum + cell.length, 0) > LIMITS.inputLineCharacters
    this.rows.push(isLong ? { line: this.#line, cells: [], wrong: { kind: 'other', why: TOO_LONG } } : row)
  }

  #view(cells: Cells, rules: readonly Rule[]): View {
    const line = this.#line
    const valueAt: Surroundings['valueAt'] = (row, place) => {
      const found = row === line ? cells : row < line ? this.#top.get(row) : undefined
      const cell = found?.[place]
      return found === undefined || cell?.facts?.unsure || cell?.facts?.isMerged ? UNKNOWN : (cell?.value ?? null)
    }
    return {
      hasStruckCell: cells.some((cell) => cell?.look?.isStruck && cell.text !== ''),
      sightsAt: (place) => {
        const own = rules.filter(({ left, right }) => left <= place && place <= right)
        const sights = sightsOf(cells[place]!, own, { line, place, valueAt }, this.#workbook.looks)
        this.#work += rules.length / RULES_A_CELL + sights.length - 1
        return sights
      },
      whyStale: (place) => whyStale(cells[place]!, { line, place, valueAt }, this.#workbook),
    }
  }
}
