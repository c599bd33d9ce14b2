/** Numbers and dates as a glance finds them. Nothing that is signed comes from here: these only tell what kind of row something is. */
import { narrow } from './format.ts'

const NUMBER = /^([-−+(]?)\s?(?:\p{Sc}|[A-Z]{3} )?\s?(-?)(\d[\d.,'’\s]{0,30}?)\s?(?:\p{Sc}|元| [A-Z]{3})?([-)]?)$/u
const DATE = /^\d{1,4}[-./年]\d{1,2}[-./月]\d{1,4}(?!\d)/

/** Null when the cell is no number. Three digits behind the only kind of mark count as a group. */
export function looseNumber(cell: string): number | null {
  const text = narrow(cell).trim()
  const [, sign, inner, digits, after] = NUMBER.exec(text) ?? []
  if (digits === undefined || DATE.test(text)) return null
  const [, whole = digits, mark = '', rest = ''] = /^(.*)([.,])(\d+)$/.exec(digits) ?? []
  const isGroup = rest.length === 3 && whole !== '0' && !whole.includes(mark === '.' ? ',' : '.')
  const size = Number(`${whole.replace(/\D/g, '')}${isGroup ? '' : '.'}${rest}`)
  return `${sign}${inner}${after}`.replace('+', '') === '' ? size : -size
}

/** A number, a date, or text with a long number. Years do not count, because they often name columns. */
export function isValue(cell: string): boolean {
  const text = narrow(cell).replace(/(?<![\d.,/-])(?:19|20)\d\d(?![\d.,/年-])/g, '')
  return looseNumber(text) !== null || /\d{4}/.test(text) || DATE.test(text.trim())
}
