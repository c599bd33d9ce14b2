/** Finds cells that would be signed otherwise than they were meant. Only cells that the mapping uses count. */
import { quoted } from '../../../platform/text/invisible.ts'
import type { Doubt, DoubtKind } from '../doubt.ts'
import { numbered } from './columns.ts'
import { dateFormat, type Format, type NumberFormat, plain, SHORTENED } from './format.ts'
import { KeyLooks } from './key-doubts.ts'
import type { Mapping } from './mapping.ts'
import { isBlank, type Row } from './row.ts'
import { SightDoubts } from './sight-doubts.ts'
import { type Layout, valueIn } from './table-row.ts'

/** What spreadsheets show instead of a value, in English and German. */
const ERROR =
  /^(?:#{4,}|#(?:N\/A|NV|NAME\?|(?:REF|VALUE|DIV\/0|NUM|NULL|SPILL|CALC|BEZUG|WERT|ZAHL|ÜBERLAUF)!)|(?:Err|Fehler):5\d\d)$/
/** `1,250` and `1.250` are numbers in both ways of writing. */
const EITHER = /^\D*[1-9]\d{0,2}([.,])\d{3}\D*$/
/** Spreadsheets keep 15 digits, and shorten numbers of 12 or more. */
const [DIGITS_KEPT, EXPONENT_MIN, EXPONENT_MAX] = [15, 11, 33]
/** So many lost digits are all zero by chance in one of a million columns. */
const ZEROS_MIN = 6
const OVERRIDE = /\u202E/
const AS_TEXT = 'export the column as text from where the data came from'

/** The asset of a row, with the decimals that it declares. */
export interface Declared {
  readonly asset: string
  readonly decimals: number
}

/** What the rows so far have shown about a column. */
interface Seen {
  /** Zeros behind the 15th digit of numbers; -Infinity after a number with another digit there. */
  zeros: number
  /** The first cell that fits the form of the column and its opposite, and the first that fits only the opposite. */
  either?: string
  opposite?: string
  hasThreeDecimals?: boolean
}

export class CellDoubts {
  readonly #layout: Layout
  /** Null: all. */
  readonly #used: readonly number[] | null
  readonly #keys: ReadonlyMap<number, KeyLooks>
  readonly #amount: number | null
  /** Date formats with day and month exchanged. */
  readonly #exchanged = new Map<number, Format>()
  readonly #seen = new Map<number, Seen>()
  readonly #sights = new Map<number, SightDoubts>()
  /** The columns with the same name that the mapping does not use. */
  readonly #twins: ReadonlyMap<number, readonly number[]>

  constructor(layout: Layout, mapping: Mapping) {
    const placeOf = (name: string) => layout.columns.find(name)!
    this.#layout = layout
    this.#used = mapping.isWhole ? null : mapping.columns.map(placeOf)
    const unused = (name: string) => layout.columns.twinsOf(name).filter((at) => this.#used?.includes(at) === false)
    this.#twins = new Map(mapping.columns.map((name) => [placeOf(name), unused(name)]))
    this.#keys = new Map(mapping.identifying.map((name) => [placeOf(name), new KeyLooks()]))
    this.#amount = mapping.amount === null ? null : placeOf(mapping.amount.column)
    for (const [place, { kind, form }] of layout.formats) {
      const [, first, sign, second] = /^([DM]+)([/-])([DM]+)\2YYYY$/.exec(form) ?? []
      if (kind === 'date' && sign) this.#exchanged.set(place, dateFormat([second, first, 'YYYY'].join(sign)))
    }
  }

  /** Takes each row, in order. */
  in(row: Row, asset: string | null, declared: Declared | null): Doubt[] {
    const doubts: Doubt[] = []
    for (const place of this.#used ?? row.cells.keys()) {
      const cell = row.cells[place] ?? ''
      const add = (kind: DoubtKind, why: string | null) => {
        if (why === null) return
        const name = quoted(this.#layout.columns.names[place] ?? '')
        doubts.push({ kind, why: isBlank(cell) ? `${name} ${why}` : `${name} is ${quoted(cell)}, which ${why}` })
      }
      const format = this.#layout.formats.get(place)
      add('cells', this.#withoutValue(row, place))
      add('columns', this.#otherTwin(row, place))
      if (isBlank(cell)) continue
      const isAmount = place === this.#amount
      if (row.view !== undefined) {
        const sights = this.#sights.get(place) ?? this.#sights.set(place, new SightDoubts()).get(place)!
        const use = { format, isAmount, asset: isAmount ? asset : null }
        for (const { kind, why } of sights.in(row, place, use)) add(kind, why)
      }
      if (OVERRIDE.test(cell)) add('shown', 'has a character that reverses the order of what is shown: type it again')
      add('shortened', this.#shortened(row, place, format))
      if (format === undefined) add('keys', this.#keys.get(place)?.doubt(cell, row.line) ?? null)
      else add(format.kind === 'date' ? 'dates' : 'amounts', this.#otherForm(row, place, format, declared))
      if (isAmount) add('amounts', otherUnit(row, place, format, declared))
    }
    return doubts
  }

  #otherTwin({ cells }: Row, place: number): string | null {
    const twin = this.#twins.get(place)?.find((at) => plain(cells[at] ?? '') !== plain(cells[place] ?? ''))
    if (twin === undefined) return null
    const [own, other] = [numbered(place), numbered(twin)]
    return `is in ${own}, but ${other} has the same name and ${quoted(cells[twin] ?? '')}: in the mapping, write {${own}} or {${other}}`
  }

  #withoutValue({ cells, facts }: Row, place: number): string | null {
    const { unsure, isMerged, number } = facts?.get(place) ?? {}
    if (unsure !== undefined) return unsure
    if (ERROR.test(cells[place] ?? '')) return 'is an error of a spreadsheet, and no value: correct the cell'
    const isKey = this.#keys.has(place) && [...this.#keys.keys()].every((at) => facts?.get(at)?.isMerged)
    const isNumber =
      this.#layout.formats.get(place)?.kind === 'number' || (number !== undefined && !this.#keys.has(place))
    const countsTwice = isMerged && (isKey || isNumber || place === this.#amount)
    return countsTwice ? 'is merged with the cell above, and would count in each row: give each row its own cell' : null
  }

  #shortened({ cells, facts }: Row, place: number, format: Format | undefined): string | null {
    const cell = cells[place]!
    const stored = facts?.get(place)?.number
    if (stored !== undefined) {
      const isLong = stored.replace(/^-|\..*/g, '').length > DIGITS_KEPT
      return isLong ? `is stored as a number, of which a spreadsheet keeps ${DIGITS_KEPT} digits: ${AS_TEXT}` : null
    }
    const exponent = Number(SHORTENED.exec(cell)?.[1])
    const isShort = this.#keys.has(place) ? exponent >= 0 : exponent >= EXPONENT_MIN && exponent <= EXPONENT_MAX
    if (isShort && format === undefined) return `a spreadsheet has shortened: ${AS_TEXT}`
    if (!/^[1-9]\d{15,}$/.test(cell)) return null
    const seen = this.#seenIn(place)
    const lost = cell.slice(DIGITS_KEPT)
    // A round number says nothing.
    if (/[1-9]/.test(lost)) seen.zeros = Number.NEGATIVE_INFINITY
    else if (/[1-9]/.test(cell.slice(DIGITS_KEPT - 4))) seen.zeros += lost.length
    return seen.zeros < ZEROS_MIN
      ? null
      : `has only zeros behind its 15th digit, like all long numbers above it: a spreadsheet has shortened them; ${AS_TEXT}`
  }

  /** A cell in the opposite form is merely wrong. But it shows that cells which fit both forms may be misread. */
  #otherForm(row: Row, place: number, format: Format, declared: Declared | null): string | null {
    if (row.facts?.get(place)?.number !== undefined || row.facts?.get(place)?.isDate) return null
    const text = plain(row.cells[place]!)
    const read = format.read(text)
    const seen = this.#seenIn(place)
    let fitsOpposite: boolean
    if (format.kind === 'date') {
      const other = this.#exchanged.get(place)?.read(text)
      fitsOpposite = other?.ok === true && !(read.ok && read.value === other.value)
    } else {
      const mark = /([.,])\d{1,2}\D*$|[.,]\d{3}([.,])\d+\D*$/.exec(text.slice(-40))
      fitsOpposite = read.ok ? EITHER.test(text) : mark !== null && (mark[1] ?? mark[2]) !== format.point
      if (read.ok && !fitsOpposite && /\.\d{3}$/.test(read.value)) seen.hasThreeDecimals = true
      if (read.ok && !seen.hasThreeDecimals && isGroupAsDecimals(text, format, declared)) {
        return `would be read as ${Number(read.value)}, but may have a group of three digits: check the form ${format.form}`
      }
    }
    if (!fitsOpposite) return null
    seen[read.ok ? 'either' : 'opposite'] ??= `${quoted(text)} in line ${row.line}`
    if (seen.either === undefined || seen.opposite === undefined) return null
    return read.ok
      ? `can be read in two ways, and ${seen.opposite} is not like ${format.form}: write the whole column in one form`
      : `is not like ${format.form}, so ${seen.either} may be misread: write the whole column in one form`
  }

  #seenIn(place: number): Seen {
    if (!this.#seen.has(place)) this.#seen.set(place, { zeros: 0 })
    return this.#seen.get(place)!
  }
}

/** `1,250` for a currency with two decimals. */
function isGroupAsDecimals(text: string, { point, minorUnits }: NumberFormat, declared: Declared | null): boolean {
  return (
    EITHER.exec(text)?.[1] === point && Number(typeof minorUnits === 'number' ? minorUnits : declared?.decimals) < 3
  )
}

/** The ledger counts minor units, such as cents. */
function otherUnit(row: Row, place: number, format: Format | undefined, declared: Declared | null): string | null {
  const minorUnits = format?.kind === 'number' ? format.minorUnits : undefined
  if (minorUnits === 'asset') return null
  const has = declared === null ? '' : `${declared.asset} has ${declared.decimals} decimals`
  if (typeof minorUnits === 'number') {
    return declared === null || declared.decimals === minorUnits
      ? null
      : `the mapping reads with ${minorUnits} decimals, but ${has}: write "minorUnits":${declared.decimals}`
  }
  const column = `${format === undefined ? 'a form under "columns", with ' : ''}"minorUnits":${declared?.decimals ?? 2}`
  if (hasDecimals(row, place, format) && declared?.decimals !== 0) {
    return `has decimals, but the ledger counts minor units, such as cents: in the mapping, give the column ${column}${declared === null ? ', or as many decimals as the asset has' : ''}`
  }
  if (declared === null || declared.decimals === 0 || minorUnits === 'written') return null
  return `would count as minor units, and ${has}: in the mapping, give the column ${column}, or "minorUnits":"written" if it has minor units`
}

function hasDecimals(row: Row, place: number, format: Format | undefined): boolean {
  if (format !== undefined) {
    const read = valueIn(row, place, format)
    return read.ok && read.value.includes('.')
  }
  return row.facts?.get(place)?.number?.includes('.') ?? /\d[.,]\d{1,2}\D*$/.test(plain(row.cells[place]!).slice(-40))
}
