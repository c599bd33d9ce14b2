/** Finds cells of a workbook that a person sees otherwise than they are stored, or does not see (CLI14). */
import { quoted } from '../../../platform/text/invisible.ts'
import type { Doubt } from '../doubt.ts'
import { currenciesOf, OneCurrency } from './currencies.ts'
import { type Format, plain } from './format.ts'
import type { Row, Sight } from './row.ts'

/** Text before it; digits, perhaps in groups; decimals; an exponent; text behind it. The point of `Rs.125` is no decimal mark. */
const SHOWN_NUMBER =
  /^(\D*?)([1-9]\d{0,2}(?:[,'’\s]\d{2,3})*[,'’\s]\d{3}|\d+|(?<!\p{L})(?=\.\d))(?:\.(\d*))?(?:E([-+]\d+))?(\D*)$/u
/** `1,250.–` is no negative number. */
const NO_DECIMALS = /(?<=\d)[.,][-–—]{1,2}(?=\D*$)/
const SIGNS = /[-−–▲△+()\s]/

const MARKS = {
  struck: ['void', 'is struck through: delete the row, or leave it out with --skip'],
  blank: ['hidden', 'is hidden by its number format: show it'],
  camouflaged: ['hidden', 'has the color of its background: show it'],
  tiny: ['hidden', 'is too small to be read: show it'],
  shifted: ['shown', 'has raised or lowered characters: type it again'],
} as const

/** How a column is read. */
export interface Use {
  readonly format: Format | undefined
  readonly isAmount: boolean
  /** Of the row, if the column is its amount. */
  readonly asset: string | null
}

/** For one column. Each cause can follow "…, which". */
export class SightDoubts {
  readonly #currency = new OneCurrency();

  /** Takes each row in which the cell is not blank, in order. */
  *in(row: Row, place: number, use: Use): Generator<Doubt> {
    const stale = row.view?.whyStale(place)
    if (stale) yield { kind: 'cells', why: stale }
    for (const sight of row.view?.sightsAt(place) ?? []) {
      for (const doubt of this.#inSight(row, place, use, sight)) {
        yield sight.isUnsure ? { ...doubt, why: `may, under a conditional format, be a cell that ${doubt.why}` } : doubt
      }
    }
  }

  *#inSight({ cells, facts }: Row, place: number, use: Use, sight: Sight): Generator<Doubt> {
    const { number, isDate, isTime } = facts?.get(place) ?? {}
    const { mark, shown } = sight
    // Sheets often show nothing, or a dash, for zero.
    const isZero = Number(number) === 0
    if (mark !== null && (!isZero || mark === 'struck')) {
      const [kind, why] = MARKS[mark]
      yield { kind, why }
    }
    if (use.isAmount && (isDate || isTime)) yield shownAs(shown ?? '', 'a date or a time')
    if (mark === 'blank' || isDate || isTime || (isZero && !/[1-9]/.test(shown ?? ''))) return
    const isNumber = number !== undefined && (use.isAmount || use.format?.kind === 'number')
    const text = plain(cells[place]!)
    if (shown === null) yield { kind: 'shown', why: 'has a number format that Baton cannot read: choose another' }
    else if (!isNumber && plain(shown) === text) return
    else if (number === undefined) yield shownAs(shown, 'with other text')
    // A percentage is signed as its fraction, and a long reference in full, wherever a sheet shortens it.
    else if (use.isAmount || !(sight.isGeneral || text.endsWith('%')))
      yield* this.#inNumber(Number(number), shown, sight, use)
  }

  *#inNumber(stored: number, shown: string, sight: Sight, use: Use): Generator<Doubt> {
    const [, before = '', whole, decimals = '', exponent = '0', behind = ''] =
      SHOWN_NUMBER.exec(plain(shown).replace(NO_DECIMALS, '')) ?? []
    if (whole === undefined) return yield shownAs(shown, 'and not as this number')
    const named = [use.format?.kind === 'number' ? use.format.unit : '', use.asset?.split('/')[1] ?? '']
    for (const unit of [before, behind].flatMap(unitsIn)) {
      const codes = currenciesOf(unit)
      if (codes !== null) yield* this.#inCurrency(shown, codes, use)
      // Other text can be a scale, a sign or a remark.
      else if (!named.some((name) => name.toLowerCase() === unit.toLowerCase())) {
        return yield shownAs(shown, `with the text ${quoted(unit)}`)
      }
    }
    const size = Number(`${whole.replace(/\D/g, '')}.${decimals}0e${exponent}`)
    const apart = Math.abs(size - Math.abs(stored))
    const isRounded = apart <= 0.51 * 10 ** (Number(exponent) - decimals.length)
    if (apart > 0) yield shownAs(shown, isRounded ? 'rounded' : 'in another scale')
    const isNegative = /[-−–▲△]/.test(before + behind) || (before.includes('(') && behind.includes(')'))
    // Some sheets show a negative number only in red.
    if (size > 0 && (stored < 0 ? !isNegative && !sight.hasOwnColor : isNegative))
      yield shownAs(shown, 'with another sign')
  }

  *#inCurrency(shown: string, codes: readonly string[], { format, asset }: Use): Generator<Doubt> {
    const text = quoted(shown.trim())
    const found = this.#currency.against(codes, `${text} above it`, format, asset)
    if (found === null) return
    const why = `is shown as ${text}, in another currency than ${found}: correct the cell or the mapping`
    yield { kind: 'currency', why }
  }
}

/** `US $` is one currency, and `USD $` has two. */
function unitsIn(text: string): readonly string[] {
  const words = text.split(SIGNS).filter((word) => word !== '')
  return words.length > 1 && currenciesOf(words.join('')) !== null ? [words.join('')] : words
}

function shownAs(shown: string, how: string): Doubt {
  const remedy = how === 'rounded' ? 'round the value, or show all its decimals' : 'correct the cell or its format'
  return { kind: 'shown', why: `is shown as ${quoted(shown.trim())}, ${how}: ${remedy}` }
}
