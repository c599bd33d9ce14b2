/** How a column writes its numbers and dates. Without a format, a cell is text and stays as it is. */
import { LIMITS } from '@baton/shared/base/limits'
import { failure, type Result, success } from '@baton/shared/base/result'
import * as z from 'zod'
import { withoutInvisible } from '../../../platform/text/invisible.ts'

export type Format = NumberFormat | DateFormat

export interface NumberFormat {
  readonly kind: 'number'
  readonly form: string
  /** Its decimal mark; empty when it has none. */
  readonly point: string
  /** Its currency; empty when it has none. */
  readonly unit: string
  /** Decimals of the currency: 2 makes 12,34 the whole number 1234. `asset`: as many as the asset declares. `written`: cells are minor units. */
  readonly minorUnits: number | 'asset' | 'written' | undefined
  /** Returns the digits, such as `-1234.50`. Fails with BAD_REQUEST. */
  read(text: string): Result<string>
}

export interface DateFormat {
  readonly kind: 'date'
  readonly form: string
  /** Returns a date such as `2026-03-05`. Fails with BAD_REQUEST. */
  read(text: string): Result<string>
}

const GROUPS: Readonly<Record<string, string>> = { '': '', '.': '\\.', ',': ',', ' ': '\\s', "'": "['’]" }
/** A currency may stand before or behind the number. */
const NUMBER = /^([\p{L}\p{Sc}]*) ?1([., ']?)234(?:([.,])56)? ?([\p{L}\p{Sc}]*)$/u
const DATE = /^(?:YYYY|MM?(?!M)|DD?(?!D)|[^A-Za-z\p{N}])+$/u

/** A form becomes a regular expression. */
const FORM_CHARACTERS_MAX = 40

const FORMS = 'must be {"number":"1.234,56"}, with the number 1234.56 as the column writes it, or {"date":"DD.MM.YYYY"}'

const schema = z.union(
  [
    z.strictObject({
      number: z
        .string()
        .max(FORM_CHARACTERS_MAX, FORMS)
        .refine((form) => {
          const [, , group, point] = NUMBER.exec(plain(form)) ?? []
          return group !== undefined && group !== point
        }, FORMS),
      minorUnits: z.union([z.int().min(0).max(LIMITS.assetDecimals), z.enum(['asset', 'written'])]).optional(),
    }),
    z.strictObject({
      date: z
        .string()
        .max(FORM_CHARACTERS_MAX, FORMS)
        .refine(
          (form) => DATE.test(form) && [/YYYY/g, /M+/g, /D+/g].every((part) => form.match(part)?.length === 1),
          FORMS,
        ),
    }),
  ],
  `${FORMS}; "minorUnits" of a number is 0 to ${LIMITS.assetDecimals}, "asset" or "written"`,
)

export const formatSchema = schema.transform(
  (form): Format => ('date' in form ? dateFormat(form.date) : numberFormat(form.number, form.minorUnits)),
)

/** Replaces full-width digits and signs. NFKC would also make 2 of ². */
export function narrow(text: string): string {
  return text.replace(/[\uFF01-\uFF5E\uFFE0-\uFFE6]/g, (character) => character.normalize('NFKC'))
}

/** A cell as formats read it. */
export function plain(cell: string): string {
  return narrow(withoutInvisible(cell)).trim()
}

function numberFormat(form: string, minorUnits: NumberFormat['minorUnits']): NumberFormat {
  const [, before = '', group = '', point = '', behind = ''] = NUMBER.exec(plain(form))!
  const decimals = point === '' ? '()' : `(?:${GROUPS[point]}(\\d+))?`
  // No group follows a leading zero: 0.125 has decimals.
  const whole = group === '' ? '\\d*' : `[1-9]\\d{0,2}(?:${GROUPS[group]}\\d{3})+|\\d*`
  // Some systems write the minus sign behind the number, and accountants write parentheses.
  const pattern = new RegExp(`^([-−+(]?)(${whole})${decimals}([-)]?)$`)
  const anyGroups = group === '' ? null : new RegExp(`^-?\\d+(?:${GROUPS[group]}\\d+)+${decimals}$`)
  // Not between digits: 12€50 has decimals.
  const unit = `\\s?${escaped(before || behind)}\\s?`
  const currency = before + behind === '' ? null : new RegExp(`(?<=^[-−+(]?)${unit}|${unit}(?=[-)]?$)`, 'u')
  const read = (cell: string): Result<string> => {
    const text = currency === null ? cell : cell.replace(currency, '')
    const [, sign = '', digits = '', rest = '', after = ''] = pattern.exec(text) ?? []
    const signs = sign + after
    if (digits + rest === '' || !['', '+', '-', '−', '()'].includes(signs)) {
      if (SHORTENED.test(text)) return failure('BAD_REQUEST', 'a spreadsheet has shortened it')
      const hint = anyGroups?.test(text) ? ': its groups of digits are impossible' : ''
      return failure('BAD_REQUEST', `it is not a number like ${form}${hint}`)
    }
    const minus = signs === '' || signs === '+' ? '' : '-'
    return success(`${minus}${withoutZeros(digits.replace(/\D/g, ''))}${rest === '' ? '' : `.${rest}`}`)
  }
  return { kind: 'number', form, point, unit: before || behind, minorUnits, read }
}

/** @param number digits such as `-1234.50` */
export function inMinorUnits(number: string, decimals: number): Result<string> {
  const [, minus, whole, rest = ''] = /^(-?)(\d+)(?:\.(\d+))?$/.exec(number)!
  if (/[1-9]/.test(rest.slice(decimals))) return failure('BAD_REQUEST', `it has more than ${decimals} decimals`)
  return success(`${minus}${withoutZeros(whole + rest.slice(0, decimals).padEnd(decimals, '0'))}`)
}

/** What spreadsheets make of long numbers: `1.23E+11`. The group is the exponent. */
export const SHORTENED = /^\s*-?\d(?:(?:[.,]\d+)?E\+|[.,]\d+E(?=\d\d))(\d+)\s*$/i

function withoutZeros(digits: string): string {
  return digits.replace(/^0+(?=\d)/, '') || '0'
}

function escaped(text: string): string {
  return text.replace(/./gsu, (sign) => `\\u{${sign.codePointAt(0)!.toString(16)}}`)
}

export function dateFormat(form: string): DateFormat {
  const fields = plain(form).replace(/M+/, 'MM').replace(/D+/, 'DD')
  // Without signs between them, only whole fields can be told apart.
  const two = /[A-Z]{6}|MMDD|DDMM/.test(fields) ? '\\d{2}' : '\\d{1,2}'
  const source = fields
    .replace(/[^A-Z]/gu, (sign) => (/\s/.test(sign) ? '\\s' : `\\s?${escaped(sign)}\\s?`))
    // Two optional spaces in a row would double the time of a refusal with each sign.
    .replaceAll('\\s?\\s?', '\\s{0,2}')
    .replace('YYYY', '(?<year>\\d{4})')
    .replace('MM', `(?<month>${two})`)
    .replace('DD', `(?<day>${two})`)
  // Databases export a date with the time of midnight.
  const pattern = new RegExp(`^${source}(?:[ T]0?0:00(?::00(?:\\.0+)?)?)?$`, 'u')
  const read = (text: string): Result<string> => {
    const { year = '', month = '', day = '' } = pattern.exec(text)?.groups ?? {}
    const date = `${year}-${month.padStart(2, '0')}-${day.padStart(2, '0')}`
    const time = Date.parse(`${date}T00:00:00Z`)
    // JavaScript takes February 30 for March 2.
    const isDate = !Number.isNaN(time) && new Date(time).toISOString().startsWith(date)
    const hint = /^[2-7]\d{4}$/.test(text)
      ? ', but may be how a spreadsheet counts days: format the column as dates'
      : ''
    return isDate ? success(date) : failure('BAD_REQUEST', `it is not a date like ${form}${hint}`)
  }
  return { kind: 'date', form, read }
}
