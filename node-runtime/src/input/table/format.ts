/** How a column writes its numbers and dates. Without a format, a cell is text and stays as it is. */
import { failure, type Result, success } from '@baton/shared/result'
import { z } from 'zod'

/** Returns the cell as JSON text. Fails with BAD_REQUEST. */
export type Format = (cell: string) => Result<string>

const GROUPS: Readonly<Record<string, string>> = { '': '', '.': '\\.', ',': ',', ' ': '[ \\u00A0\\u202F]', "'": "['’]" }
const NUMBER = /^1([., ']?)234(?:([.,])56)?$/
const DATE = /^(?:YYYY|MM|DD|[^\p{L}\p{N}])+$/u

const FORMS = 'must be {"number":"1.234,56"}, with the number 1234.56 as the column writes it, or {"date":"DD.MM.YYYY"}'

const schema = z.union(
  [
    z.strictObject({
      number: z.string().refine((form) => {
        const [, group, point] = NUMBER.exec(form) ?? ['', null, null]
        return group !== null && group !== point
      }, FORMS),
      /** Decimals of the currency: 2 makes 12,34 the whole number 1234. */
      minorUnits: z.int().min(0).max(8).optional(),
    }),
    z.strictObject({
      date: z
        .string()
        .refine(
          (form) => DATE.test(form) && ['YYYY', 'MM', 'DD'].every((part) => form.split(part).length === 2),
          FORMS,
        ),
    }),
  ],
  FORMS,
)

export const formatSchema = schema.transform(
  (form): Format => ('date' in form ? dateFormat(form.date) : numberFormat(form.number, form.minorUnits)),
)

function numberFormat(form: string, minorUnits: number | undefined): Format {
  const [, group = '', point] = NUMBER.exec(form)!
  const decimals = point === undefined ? '()' : `(?:${point === '.' ? '\\.' : ','}(\\d+))?`
  const whole = group === '' ? '\\d*' : `\\d{1,3}(?:${GROUPS[group]}\\d{3})+|\\d*`
  // Some systems write the minus sign behind the number.
  const pattern = new RegExp(`^([-−+]?)(${whole})${decimals}(-?)$`)
  return (cell) => {
    const text = cell.trim()
    if (text === '') return success('null')
    const [, sign = '', digits = '', rest = '', after = ''] = pattern.exec(text) ?? []
    if (digits + rest === '' || (sign !== '' && after !== '')) {
      const why = SHORTENED.test(text) ? 'a spreadsheet has shortened it' : `it is not a number like ${form}`
      return failure('BAD_REQUEST', why)
    }
    const minus = sign === '-' || sign === '−' || after !== '' ? '-' : ''
    const number = digits.replace(/\D/g, '')
    if (minorUnits === undefined) return success(`${minus}${withoutZeros(number)}${rest === '' ? '' : `.${rest}`}`)
    if (/[1-9]/.test(rest.slice(minorUnits))) return failure('BAD_REQUEST', `it has more than ${minorUnits} decimals`)
    return success(`${minus}${withoutZeros(number + rest.slice(0, minorUnits).padEnd(minorUnits, '0'))}`)
  }
}

/** What spreadsheets make of long numbers: `1.23E+11`. */
export const SHORTENED = /^\s*-?\d(?:[.,]\d+)?E\+\d+\s*$/i

function withoutZeros(digits: string): string {
  return digits.replace(/^0+(?=\d)/, '') || '0'
}

function dateFormat(form: string): Format {
  // Without signs between them, only whole fields can be told apart.
  const two = /^[A-Z]+$/.test(form) ? '\\d{2}' : '\\d{1,2}'
  const source = form
    .replace(/[^A-Z]/g, (sign) => (/\s/.test(sign) ? '\\s' : `\\u{${sign.codePointAt(0)!.toString(16)}}`))
    .replace('YYYY', '(?<year>\\d{4})')
    .replace('MM', `(?<month>${two})`)
    .replace('DD', `(?<day>${two})`)
  const pattern = new RegExp(`^${source}$`, 'u')
  return (cell) => {
    const text = cell.trim()
    if (text === '') return success('null')
    const { year = '', month = '', day = '' } = pattern.exec(text)?.groups ?? {}
    const date = `${year}-${month.padStart(2, '0')}-${day.padStart(2, '0')}`
    const time = Date.parse(`${date}T00:00:00Z`)
    // JavaScript takes February 30 for March 2.
    const isDate = !Number.isNaN(time) && new Date(time).toISOString().startsWith(date)
    return isDate ? success(`"${date}"`) : failure('BAD_REQUEST', `it is not a date like ${form}`)
  }
}
