/**
 * Tells totals and footers from the rows of a table. A word alone decides nothing, because a customer may be called Total. A row is left out only
 * when its words, its empty cells and its numbers agree; when only some do, it is in doubt.
 */
import { comparable, quoted } from '../../../platform/text/invisible.ts'
import type { Columns } from './columns.ts'
import { looseNumber } from './loose-number.ts'
import { isBlank, type Row } from './row.ts'
import { isFiller, type Label, labelOf } from './summary-words.ts'

export interface Summary {
  readonly isCertain: boolean
  /** `a row of totals` */
  readonly what: string
}

/** Subtotals within subtotals: a total may begin behind any of so many of the last ones. */
const STARTS_MAX = 32
/** Like `Paid: 3`. */
const CAPTION = /^\p{L}[\p{L} ]{0,30}(?:：|:(?![!-~])|(?<=\p{Script=Han}):)/u
const RULE = /^\s*[-=_*—─]{3,}\s*$/

interface Cell {
  readonly place: number
  readonly text: string
  readonly number: number | null
}

/** What the rows so far have in one column. */
interface Seen {
  sum: number
  longest: number
  allHaveDigits: boolean
  hasSpace: boolean
  hasCaption: boolean
  /** The sum so far at each of the last totals. */
  readonly starts: number[]
}

export class SummaryRows {
  readonly #columns: Columns
  readonly #seen: (Seen | undefined)[] = []
  #rows = 0
  #filled = 0
  #last: readonly Cell[] = []
  #lastTexts: ReadonlySet<string> | null = null

  constructor(columns: Columns) {
    this.#columns = columns
  }

  /** Takes each row that is not empty, in order. Null for a row of the table. */
  judge(row: Row, followsGap: boolean): Summary | null {
    const cells: Cell[] = []
    for (const [place, text] of row.cells.entries()) {
      const digits = row.facts?.get(place)?.number
      if (!isBlank(text)) cells.push({ place, text, number: digits === undefined ? looseNumber(text) : Number(digits) })
    }
    // Fewer cells than the usual row has; the header may name columns that nearly all rows leave empty.
    const isSparse = cells.length < (this.#rows === 0 ? this.#columns.named.length : this.#filled / this.#rows - 0.4)
    const label = cells[0]!.number === null ? labelOf(cells[0]!.text) : null
    const total = this.#total(row, cells, label, isSparse)
    const summary = total ?? this.#footer(cells, label, isSparse, followsGap)
    if (summary === null) this.#count(cells)
    if (total !== null) this.#startAgain(cells)
    return summary
  }

  #total(row: Row, cells: readonly Cell[], label: Label | null, isSparse: boolean): Summary | null {
    const [first, ...others] = cells as [Cell, ...Cell[]]
    const hasFormula = [...(row.facts?.values() ?? [])].some(({ isSum }) => isSum)
    const addsUp = hasFormula || cells.some((cell) => this.#isSum(cell))
    if (!isSparse && !addsUp && label === null) return null
    const hasNumber = addsUp || others.some(({ number }) => number !== null)
    const hasOwnText = others.some(({ text, number }) => number === null && !isFiller(text) && labelOf(text) === null)
    const isOdd = this.#isOdd(first)
    const doubt = ({ text }: Cell) => {
      const why = hasNumber && !addsUp ? ', but the rows above it do not add up to it' : ''
      return { isCertain: false, what: `a row of totals (${quoted(text)})${why}` }
    }
    if (label !== null && label.kind !== 'footer') {
      // Spreadsheets label a subtotal with the name of its group.
      const isPlain = label.kind === 'total' || (addsUp && this.#wasInLastRow(label.rest))
      // Two customers may well owe the same amount.
      const isChance = label.mayBeName && this.#rows === 1 && !(isSparse || isOdd || hasFormula)
      if (isPlain && addsUp) return hasOwnText || isChance ? doubt(first) : { isCertain: true, what: 'a row of totals' }
      const hasShape = isSparse && hasNumber && (!label.mayBeName || (addsUp && !hasOwnText))
      if (isOdd || hasShape || (isPlain && !hasOwnText && (isSparse || hasNumber))) return doubt(first)
    }
    const isUnlabeled = isSparse && first.number !== null && first.place > (this.#last[0]?.place ?? 0)
    if (addsUp && !hasOwnText && this.#rows > 1 && (isOdd || isUnlabeled)) return doubt(first)
    // The label may follow a number or the name of a group.
    const labeled = others.find(({ text, number }) => {
      const later = number === null ? labelOf(text) : null
      return later?.kind === 'total' && [isSparse, addsUp, !later.mayBeName].filter(Boolean).length > 1
    })
    return labeled !== undefined && hasNumber ? doubt(labeled) : null
  }

  #wasInLastRow(name: string): boolean {
    this.#lastTexts ??= new Set(this.#last.map(({ text }) => comparable(text)))
    return this.#lastTexts.has(name)
  }

  #footer(cells: readonly Cell[], label: Label | null, isSparse: boolean, followsGap: boolean): Summary | null {
    const [first, ...others] = cells as [Cell, ...Cell[]]
    if (cells.every(({ text }) => RULE.test(text))) return { isCertain: true, what: 'a ruled line' }
    const doubt = () => ({ isCertain: false, what: `a footer or a heading (${quoted(first.text)})` })
    if (label?.kind === 'footer') {
      const isAlone = others.every(({ text }) => labelOf(text)?.kind === 'footer')
      if (isAlone && (isSparse || others.length > 0)) return { isCertain: true, what: 'a footer' }
      if (isSparse || followsGap || this.#isOdd(first)) return doubt()
    }
    if (this.#rows === 0) return null
    if (others.length === 0 && isSparse && first.number === null && this.#isForeign(first, followsGap)) return doubt()
    if (isSparse && CAPTION.test(first.text) && !this.#seen[first.place]?.hasCaption) return doubt()
    if (!followsGap || this.#rows < 2 || cells.some(({ text }) => /\d/.test(text))) return null
    const names = cells.filter((cell) => this.#isOdd(cell) || this.#columns.find(cell.text) !== null)
    const isHeader = new Set(names.map(({ text }) => text)).size > 1
    return isHeader ? { isCertain: false, what: 'the names of another table' } : null
  }

  /** Text without a digit, in a column where every cell had one. */
  #isOdd({ place, text }: Cell): boolean {
    return this.#seen[place]?.allHaveDigits === true && !/\p{Nd}/u.test(text)
  }

  /** A text that is alone in its row, and unlike the cells above it. */
  #isForeign(cell: Cell, followsGap: boolean): boolean {
    const { longest = 0, allHaveDigits = false, hasSpace = false } = this.#seen[cell.place] ?? {}
    const text = cell.text.trim()
    const words = text.split(/\s+/).length
    if (/^(?:[#*]|--|\/\/)/.test(text) && !/^#\d/.test(text)) return true
    const isLong = text.length > 2 * longest + 4 && /[^!-~]/.test(text)
    if (allHaveDigits) return this.#isOdd(cell) || (words > 1 && !hasSpace) || isLong
    const isSentence = words > 3 || /[，。：]/.test(text)
    return isSentence && (followsGap || text.length > 2 * longest)
  }

  #isSum({ place, number }: Cell): boolean {
    const seen = this.#seen[place]
    if (seen === undefined || number === null) return false
    const fits = (start: number) => Math.abs(seen.sum - start - number) <= Math.max(0.004, Math.abs(seen.sum) * 1e-12)
    // Zeros add up anywhere.
    return number !== 0 && (fits(0) || seen.starts.some(fits))
  }

  #count(cells: readonly Cell[]): void {
    for (const { place, text, number } of cells) {
      this.#seen[place] ??= { sum: 0, longest: 0, allHaveDigits: true, hasSpace: false, hasCaption: false, starts: [] }
      const seen = this.#seen[place]
      seen.sum += number ?? 0
      seen.longest = Math.max(seen.longest, text.length)
      seen.allHaveDigits &&= /\p{Nd}/u.test(text)
      seen.hasCaption ||= CAPTION.test(text)
      seen.hasSpace ||= text.trim().includes(' ')
    }
    this.#rows += 1
    this.#filled += cells.length
    this.#last = cells
    this.#lastTexts = null
  }

  #startAgain(cells: readonly Cell[]): void {
    for (const { place } of cells) {
      const seen = this.#seen[place]
      if (seen !== undefined && seen.starts.push(seen.sum) > STARTS_MAX) seen.starts.shift()
    }
  }
}
