/** Finds words in a heading, a title or a footer that give the amounts of payments another currency or scale (CLI14). */
import { comparable, quoted } from '../../../platform/text/invisible.ts'
import type { Doubt } from '../doubt.ts'
import { currenciesOf, OneCurrency, usualCurrenciesOf } from './currencies.ts'
import { type Format, plain } from './format.ts'
import { isBlank, type Row } from './row.ts'
import type { Layout } from './table-row.ts'

/** A longer cell is prose. */
const CHARACTERS_MAX = 200
/** Of a title or a footer. */
const CELLS_MAX = 16
const CURRENCY =
  '(?:payment[ _]?)?(?:currency|curr?|ccy)(?:[ _]?code)?|w(?:ä|ae)hrung|whg|[币幣][种種别別]|[货貨][币幣]'
const CURRENCY_LABEL = new RegExp(`^(?:${CURRENCY}|asset)$`)
/** A title or a footer that speaks of the amounts, and the part of it that does. */
const ABOUT_AMOUNTS = new RegExp(
  `(?:^|\\(|(?:amounts|figures|values|beträge|angaben|werte) (?:are )?)in [^)]*|(?:^|[ (])(?:${CURRENCY}|unit|einheit|(?:金[额額])?[单單]位) ?:.*`,
  'i',
)
const SCALE =
  /(?<![\p{L}\d.,])(?:(?:thousand|million|billion|lakh|crore)s?|tausend|millionen|tsd|mio|mrd|mn|bn|000s?|[tkm](?:eur|usd|chf|gbp|[€$£])|(?<=(?:eur|usd|chf|gbp|[€$£]) ?)[km]|(?<=\(|\bin )k)(?![\p{L}\d])|[千万萬亿億](?=[美欧歐日港]?[元円]|\))/u
const CENTS = /\b(?:cents?|pence|rappen|minor units)\b|[(:]分\)?$/

/** Words about all amounts. */
interface Said {
  /** Such as `the column "Amount (USD)"`. */
  readonly where: string
  readonly text: string
}

export class WordDoubts {
  readonly #names: readonly string[]
  readonly #amount: number
  readonly #format: Format | undefined
  readonly #currency = new OneCurrency()
  /** Each is compared with each asset once. */
  readonly #said: readonly Said[]
  readonly #assets = new Set<string | null>()

  /** @param amount the place of its column @param above the rows above the names */
  constructor({ columns, formats }: Layout, amount: number | null, above: readonly Row[]) {
    this.#names = columns.names
    this.#amount = amount ?? -1
    this.#format = formats.get(this.#amount)
    const heading = plain(columns.written[this.#amount] ?? '').slice(0, CHARACTERS_MAX)
    this.#said = [{ where: `the column ${quoted(heading)}`, text: heading }, ...above.flatMap(saidIn)]
  }

  /** Takes each row with a payment, in order. */
  *in({ cells }: Row, asset: string | null): Generator<Doubt> {
    if (!this.#assets.has(asset)) for (const said of this.#said) yield* this.#inSaid(said, asset)
    this.#assets.add(asset)
    // A text such as `$5.00` is read without the currency of its form.
    const unit = this.#format?.kind === 'number' ? this.#format.unit : ''
    const own = unit !== '' && plain(cells[this.#amount] ?? '').includes(unit) ? currenciesOf(unit) : null
    if (own === null) return
    const subject = `${quoted(this.#names[this.#amount]!)} is ${quoted(cells[this.#amount]!)}, which`
    yield* this.#inCurrency(own, subject, `${quoted(unit)} above it`, asset)
  }

  /** Takes each footer, after the payments above it. */
  *inFooter(row: Row): Generator<Doubt> {
    for (const said of saidIn(row)) for (const asset of this.#assets) yield* this.#inSaid(said, asset)
  }

  *#inSaid({ where, text }: Said, asset: string | null): Generator<Doubt> {
    const words = text.toLowerCase().replaceAll('_', ' ')
    const minorUnits = this.#format?.kind === 'number' ? this.#format.minorUnits : undefined
    if (SCALE.test(words)) yield { kind: 'shown', why: `${where} names a scale: write the amounts in full` }
    else if (CENTS.test(words) && minorUnits && minorUnits !== 'written') {
      yield { kind: 'amounts', why: `${where} names minor units: in the mapping, write "minorUnits":"written"` }
    }
    const codes = currenciesIn(text)
    if (codes.length > 0) yield* this.#inCurrency(codes, where, where, asset)
  }

  *#inCurrency(codes: readonly string[], subject: string, where: string, asset: string | null): Generator<Doubt> {
    const found = this.#currency.against(codes, where, this.#format, asset)
    if (found === null) return
    yield { kind: 'currency', why: `${subject} names another currency than ${found}: correct the table or the mapping` }
  }
}

/** `Currency;USD` in two cells counts as `Currency: USD`. */
function saidIn({ cells }: Row): readonly Said[] {
  const filled = cells
    .filter((cell) => !isBlank(cell))
    .slice(0, CELLS_MAX)
    .map((cell) => plain(cell.slice(0, CHARACTERS_MAX)))
  return filled.flatMap((cell, at) => {
    const isLabel = CURRENCY_LABEL.test(comparable(cell).replace(/ ?:$/, ''))
    const whole = isLabel ? `${cell.replace(/ ?:$/, '')}: ${filled[at + 1] ?? ''}` : cell
    const text = ABOUT_AMOUNTS.exec(whole)?.[0]
    return text === undefined ? [] : [{ where: `the text ${quoted(whole)}`, text }]
  })
}

/** All that a heading can mean. The code of a rare currency counts only in capitals and set apart, as in `Amount (SEK)` or `Amount SEK`. */
function currenciesIn(text: string): readonly string[] {
  const words = text.replace(/金[额額]|(?<=\p{Ll})(?=\p{Lu})/gu, ' ').match(/\p{L}*\p{Sc}|\p{L}+/gu) ?? []
  const isSetApart = (word: string) => /\p{Ll}/u.test(text) || text.includes(`(${word})`)
  return words.flatMap((word) => {
    if (/^[A-Z]{3}$/.test(word) && isSetApart(word)) return currenciesOf(word) ?? []
    if (/\p{Sc}/u.test(word)) return currenciesOf(word) ?? currenciesOf(word.slice(-1)) ?? []
    return /^\p{sc=Latin}{1,2}$|^\p{sc=Cyrillic}$/u.test(word) ? [] : usualCurrenciesOf(word)
  })
}
