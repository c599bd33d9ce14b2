/** Which currencies a sign or a name can stand for. Nothing that is signed comes from here: it only raises doubts. */
import { type Format, narrow } from './format.ts'

/** What formats and people write, beside the codes and signs that Intl has for English. */
const OTHER_NAMES: Readonly<Record<string, string>> = {
  EUR: 'EURO EUROS 欧元 歐元',
  USD: 'US$ U$S 美元 美金',
  CNY: 'RMB CNH YUAN 元 圆 人民币',
  JPY: 'YEN JP¥ 円 日元',
  HKD: '元 港元 港币 港幣',
  TWD: '元',
  SGD: 'S$',
  CAD: 'C$',
  AUD: 'AU$',
  CHF: 'FR SFR',
  GBP: '英镑',
  KRW: '원',
  RUB: 'Р РУБ',
  INR: 'RS',
  TRY: 'TL',
}

/** Codes that are also words, as in `c1/world-cup` and `c1/top-up`. They count only at the start of the name of an asset. */
const WORDS = /(?<!^)\b(?:all|bam|bob|cup|gel|mad|mop|pen|sos|top|try)\b|^(?:top.up|try.out)\b/gi

let known: Map<string, readonly string[]> | null = null

/** The ISO codes that `€`, `usd` or `Fr.` can mean; null if it is no currency. */
export function currenciesOf(unit: string): readonly string[] | null {
  known ??= allNames()
  return known.get(folded(unit)) ?? null
}

/** Without the rare ones, whose codes are often words or parts of words: `all`, `top`, `dem`. */
export function usualCurrenciesOf(unit: string): readonly string[] {
  return currenciesOf(unit)?.filter((code) => Object.hasOwn(OTHER_NAMES, code)) ?? []
}

/** The currency of a column, which its asset, its form and its rows must agree on. */
export class OneCurrency {
  /** By asset: where a currency first stood, and what all of them so far can mean. */
  readonly #seen = new Map<string | null, { readonly first: string; readonly codes: readonly string[] }>()

  /** What contradicts these codes, or null. @param where can follow "than", for a later row */
  against(codes: readonly string[], where: string, format: Format | undefined, asset: string | null): string | null {
    const excludes = (others: readonly string[] | null) => others?.every((code) => !codes.includes(code))
    if (asset !== null && excludes(currenciesOfAsset(asset))) return `the asset ${asset}`
    if (format?.kind === 'number' && excludes(currenciesOf(format.unit))) return `the form ${format.form}`
    const seen = this.#seen.get(asset) ?? { first: where, codes }
    const common = seen.codes.filter((code) => codes.includes(code))
    if (common.length === 0) return seen.first
    this.#seen.set(asset, { ...seen, codes: common })
    return null
  }
}

/** Of an asset such as `c1/eur`, `c1/eur-deposit` or `c1/usdc`; null if its name tells none. */
function currenciesOfAsset(asset: string): readonly string[] | null {
  const name = asset.slice(asset.indexOf('/') + 1)
  const words = name.replace(WORDS, '').match(/[a-z]{3,}/gi) ?? []
  const codes = words.flatMap(
    (word) =>
      currenciesOf(word) ?? (word.length === 4 ? [word.slice(0, 3), word.slice(1)].flatMap(usualCurrenciesOf) : []),
  )
  return codes.length === 0 ? null : codes
}

function allNames(): Map<string, readonly string[]> {
  const names = new Map<string, readonly string[]>()
  for (const currency of Intl.supportedValuesOf('currency')) {
    const signs = (['symbol', 'narrowSymbol'] as const).map((currencyDisplay) => {
      const parts = new Intl.NumberFormat('en', { style: 'currency', currency, currencyDisplay }).formatToParts(1)
      return parts.find(({ type }) => type === 'currency')!.value
    })
    for (const name of [currency, ...signs, ...(OTHER_NAMES[currency]?.split(' ') ?? [])].map(folded)) {
      // `K` and `L` are currencies somewhere, and far more often thousands and lakhs.
      if (!/^[A-QS-Z]$/.test(name)) names.set(name, [...(names.get(name) ?? []), currency])
    }
  }
  return names
}

function folded(name: string): string {
  return narrow(name)
    .replace(/\s|(?<=\p{L})\./gu, '')
    .toUpperCase()
}
