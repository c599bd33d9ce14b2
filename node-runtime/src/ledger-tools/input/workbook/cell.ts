/** The text of a cell of a workbook. It depends on no language and no time zone, and no digit is rounded away. */
import { dateToSerial, format, getFormatInfo } from 'numfmt'
import { quoted } from '../../../platform/text/invisible.ts'
import type { CellFacts } from '../table/row.ts'
import { computed, type Formula, type Surroundings, UNKNOWN } from './formula.ts'
import type { Look } from './looks.ts'
import type { Text, Workbook } from './workbook.ts'
import { isTrue, unescaped } from './xml.ts'

/** A cell as the file has it. */
export interface StoredCell {
  /** Such as `B`. */
  readonly column: string
  readonly type: string
  readonly style: number
  /** Null when it has none. */
  readonly value: Text | null
  readonly formula: Formula | null
}

interface Read {
  readonly text: string
  readonly facts?: CellFacts
  /** As formulas and number formats get it. Default: the text. */
  readonly value?: number | string | boolean
  readonly runs?: readonly Look[]
}

export interface Cell extends Read {
  readonly value: number | string | boolean
  readonly look: Look | undefined
  readonly formula: Formula | null
}

const DAYS_FROM_1900_TO_1904 = 1_462
/** Spreadsheets disagree about the days before March 1900, and end with the year 9999. */
const [DAY_MIN, DAY_MAX] = [61, 2_958_465.999_99]
const DAY_OF_1970 = 25_569
const SECONDS_A_DAY = 86_400
/** Excel allows 255. */
const FORMAT_CHARACTERS = 1_000
const SUM = /^(?:SUM\(|SUBTOTAL\(\d+,)\$?([A-Z]+)\$?\d+:\$?([A-Z]+)\$?\d+\)$/
/** What Excel writes into the last row of a range that is formatted as a table. */
const TABLE_TOTAL = /^SUBTOTAL\(\d+,[^[]*\[.*\]\)$/i
const CHANGING = /\b(?:RAND|RANDBETWEEN|TODAY|NOW)\(/i
/** `[h]:mm` counts hours beyond a day. */
const ELAPSED = /\[(?:h+|m+|s+)\]/i
const CALCULATE = 'open the workbook in a spreadsheet program, and save it'

/** @throws Error when the cell is damaged */
export function cellOf(stored: StoredCell, workbook: Workbook): Cell {
  const { column, type, value, formula } = stored
  const isMissing = value === null || (value === '' && type !== 'str')
  const look = workbook.looks.ofCells[stored.style]
  const read: Read = isMissing ? { text: '' } : withValue(type, value, look?.format, workbook)
  const cell = { value: read.text, ...read, look, formula }
  if (formula === null) return cell
  const [, from, to] = SUM.exec(formula.text.toUpperCase()) ?? []
  const isSum = (from === column && to === column) || TABLE_TOTAL.test(formula.text)
  // Libraries that write workbooks store no result, or 0.
  const hasNoResult = isMissing || (workbook.isUncalculated && read.value === 0)
  const unsure = hasNoResult ? { unsure: `is a formula that was never calculated: ${CALCULATE}` } : {}
  return { ...cell, facts: { ...cell.facts, isSum, ...unsure } }
}

/** Why the stored result of a formula may not be the one that its inputs give; null when nothing speaks for that. */
export function whyStale({ formula, value, facts }: Cell, at: Surroundings, workbook: Workbook): string | null {
  if (formula === null || facts?.unsure !== undefined || facts?.isMerged) return null
  const result = workbook.roundsResults ? UNKNOWN : computed(formula, at)
  if (result !== UNKNOWN && typeof result === typeof value) {
    const isSame =
      typeof result === 'number'
        ? Math.abs(result - Number(value)) <= 1e-9 + Math.abs(result) * 1e-13
        : result === value
    if (isSame) return null
    const right = typeof result === 'number' ? digitsOf(result, 0) : quoted(`${result}`)
    return `is not the result of its formula, ${right}: ${CALCULATE}`
  }
  if (CHANGING.test(formula.text))
    return 'is a formula whose result changes whenever the workbook is opened: paste its value'
  if (workbook.isManual)
    return 'is a formula, and the workbook does not calculate by itself: choose automatic calculation, and save it'
  return workbook.isUncalculated
    ? `is a formula that is calculated again when the workbook is opened: ${CALCULATE}`
    : null
}

function withValue(type: string, value: Text, pattern: string | undefined, { texts, is1904 }: Workbook): Read {
  if (typeof value !== 'string') return value
  switch (type) {
    case 's': {
      const text = texts[Number(value)]
      if (text === undefined) throw new Error('a cell names a text that it does not have')
      return typeof text === 'string' ? { text } : text
    }
    case 'inlineStr':
      return { text: value }
    case 'str':
      return { text: unescaped(value) }
    case 'b':
      return { text: isTrue(value) ? 'TRUE' : 'FALSE', value: isTrue(value) }
    case 'e':
      return { text: value, facts: { unsure: 'is an error of a spreadsheet, and no value: correct the cell' } }
    case 'd': {
      const [, day, time = '00:00:00'] = /^(\d{4}-\d\d-\d\d)(?:T(\d\d:\d\d:\d\d))?/.exec(value.trim()) ?? []
      if (day === undefined) return { text: value, facts: { isTime: true } }
      const serial = dateToSerial(`${day}-${time}`.split(/\D/).map(Number)) ?? 0
      const shows = infoOf(pattern)?.type
      if (shows === 'time') return { text: time, value: serial, facts: { isTime: true } }
      return { text: shows === 'datetime' ? `${day} ${time}` : day, value: serial, facts: { isDate: true } }
    }
    default:
      if (type !== 'n' || !Number.isFinite(Number(value)) || value.trim() === '') {
        throw new Error('a cell has a value that does not fit its type')
      }
      return { ...numberCell(Number(value), pattern, is1904), value: Number(value) }
  }
}

function numberCell(value: number, pattern: string | undefined, is1904: boolean): Read {
  const info = infoOf(pattern)
  if (info?.type === 'time') {
    const form = value < 0 || value > DAY_MAX || ELAPSED.test(pattern!) ? '[hh]:mm:ss' : 'hh:mm:ss'
    return { text: format(form, value), facts: { isTime: true } }
  }
  if (info?.isDate) {
    const day = value + (is1904 ? DAYS_FROM_1900_TO_1904 : 0)
    if (value < 1 || day < DAY_MIN || day > DAY_MAX) {
      const unsure = 'has the format of a date, but is no day from March 1900 to 9999: correct the cell or its format'
      return { text: digitsOf(value, 0), facts: { unsure } }
    }
    const time = new Date(Math.round((day - DAY_OF_1970) * SECONDS_A_DAY) * 1_000).toISOString()
    return { text: time.slice(0, info.type === 'date' ? 10 : 19).replace('T', ' '), facts: { isDate: true } }
  }
  const decimals = info?.minDecimals ?? 0
  if (info?.isPercent) return { text: `${digitsOf(value * 100, decimals)}%`, facts: { number: digitsOf(value, 0) } }
  const number = digitsOf(value, info?.type === 'scientific' ? 0 : decimals)
  // Such formats give a number its leading zeros or its letters: 00000, "AR-"0000.
  const isCode = info?.type === 'number' && info.maxDecimals === 0 && info.scale === 1 && /^[1-9]\d{0,14}$/.test(number)
  return { text: isCode ? format(pattern!, Number(number), { throws: false }).trim() : number, facts: { number } }
}

/** Null for a format that cannot be read. */
export function infoOf(pattern = 'General'): ReturnType<typeof getFormatInfo> | null {
  const info = pattern.length > FORMAT_CHARACTERS ? null : getFormatInfo(pattern)
  return info?.type === 'error' ? null : info
}

const DIGITS = new Intl.NumberFormat('en-US', { useGrouping: false, maximumSignificantDigits: 15 })

/** The 15 digits that a spreadsheet has, without the noise of binary arithmetic. @param decimals at least so many */
function digitsOf(value: number, decimals: number): string {
  if (Number.isSafeInteger(value) && decimals === 0) return `${value}`
  const shown = Number(value.toFixed(Math.min(decimals, 20)))
  const isNoise = decimals > 0 && Math.abs(shown - value) < 1e-7 / 10 ** decimals
  const exact = (isNoise ? shown : value) + 0
  const [whole, rest = ''] = (/^-?[\d.]{1,15}$/.test(`${exact}`) ? `${exact}` : DIGITS.format(exact)).split('.')
  return rest === '' && decimals === 0 ? whole! : `${whole}.${rest.padEnd(decimals, '0')}`
}
