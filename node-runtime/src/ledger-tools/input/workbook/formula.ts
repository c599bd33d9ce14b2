/**
 * Computes simple formulas, to check a stored result and to tell where a conditional format applies. Nothing that is signed comes from here. All else,
 * such as a lookup or a cell of another sheet, is unknown.
 */
import { round } from 'numfmt'
import { addressOf } from './address.ts'

export const UNKNOWN = Symbol('unknown')
const ERROR = Symbol('error')
/** Null is an empty cell. */
export type Known = number | string | boolean | null
type Value = Known | typeof UNKNOWN | typeof ERROR

export interface Formula {
  readonly text: string
  /** The cell for which it is written. Its relative references move to other cells. */
  readonly line: number
  readonly place: number
}

export interface Surroundings {
  readonly line: number
  readonly place: number
  valueAt(line: number, place: number): Known | typeof UNKNOWN
}

const TOKEN = /\s*("(?:[^"]|"")*"|[A-Za-z.]+\(|\$?[A-Za-z]+\$?\d*|(?:\d+\.?\d*|\.\d+)(?:[Ee][-+]?\d+)?|<[=>]|>=|\S)/g
const CHARACTERS_MAX = 500
const RANGE_MAX = 100
/** The weakest first. */
const OPERATORS = [['=', '<>', '<', '>', '<=', '>='], ['&'], ['+', '-'], ['*', '/']]

/** Null also for an error, with which no condition holds. */
export function computed(formula: Formula, at: Surroundings): Known | typeof UNKNOWN {
  if (formula.text.length > CHARACTERS_MAX) return UNKNOWN
  const value = new Computation(formula, at).whole()
  return value === ERROR ? null : value
}

class Computation {
  readonly #tokens: string[]
  readonly #formula: Formula
  readonly #at: Surroundings
  #isUnderstood = true

  constructor(formula: Formula, at: Surroundings) {
    this.#tokens = Array.from(formula.text.replace(/^\s*=/, '').matchAll(TOKEN), ([, token]) => token!).reverse()
    this.#formula = formula
    this.#at = at
  }

  whole(): Value {
    const value = this.#operation(0)
    return this.#isUnderstood && this.#tokens.length === 0 ? value : UNKNOWN
  }

  #operation(level: number): Value {
    if (level === OPERATORS.length) return this.#operand()
    let left = this.#operation(level + 1)
    while (OPERATORS[level]!.includes(this.#tokens.at(-1)!)) {
      left = operated(this.#tokens.pop()!, left, this.#operation(level + 1))
    }
    return left
  }

  #operand(): Value {
    if (this.#take('-')) return operated('-', 0, this.#operand())
    if (this.#take('+')) return this.#operand()
    const value = this.#term(this.#tokens.pop() ?? '')
    return this.#take('%') ? operated('/', value, 100) : value
  }

  #term(token: string): Value {
    if (token.endsWith('(')) return this.#call(token.slice(0, -1).toUpperCase())
    if (token.startsWith('"')) return token.slice(1, -1).replaceAll('""', '"')
    if (/^\.?\d/.test(token)) return Number(token)
    if (/^(?:TRUE|FALSE)$/i.test(token)) return token.length === 4
    const cell = this.#cell(token)
    if (cell !== null) return this.#at.valueAt(cell.line, cell.place)
    this.#isUnderstood = false
    return UNKNOWN
  }

  /** Also a term in parentheses, which has no name. */
  #call(name: string): Value {
    const given: Value[] = []
    if (!this.#take(')')) {
      do given.push(...this.#argument(name))
      while (this.#take(','))
      this.#isUnderstood &&= this.#take(')')
    }
    if (name === 'ROW' && given.length === 0) return this.#at.line
    return given.length > 0 && Object.hasOwn(FUNCTIONS, name) ? FUNCTIONS[name]!(given) : UNKNOWN
  }

  /** A sum also takes cells within one row. */
  #argument(name: string): readonly Value[] {
    if (name !== 'SUM' || this.#tokens.at(-2) !== ':') return [this.#operation(0)]
    const [last, , first] = this.#tokens.splice(-3).map((token) => this.#cell(token))
    if (!first || first.line !== last?.line || Math.abs(last.place - first.place) > RANGE_MAX) return [UNKNOWN]
    const [left, length] = [Math.min(first.place, last.place), Math.abs(last.place - first.place) + 1]
    return Array.from({ length }, (_, at) => this.#at.valueAt(first.line, left + at))
  }

  #cell(token: string): { readonly line: number; readonly place: number } | null {
    const { line, place } = addressOf(token) ?? {}
    if (line === undefined || place === undefined) return null
    return {
      line: /\$\d/.test(token) ? line : line + this.#at.line - this.#formula.line,
      place: token.startsWith('$') ? place : place + this.#at.place - this.#formula.place,
    }
  }

  #take(token: string): boolean {
    return this.#tokens.at(-1) === token && this.#tokens.pop() !== undefined
  }
}

function operated(operator: string, left: Value, right: Value): Value {
  if (operator === '&') return ofTexts(([a, b]) => `${a}${b}`)([left, right])
  if (!OPERATORS[0]!.includes(operator)) {
    return ofNumbers(([a = 0, b = 0]) => ({ '+': a + b, '-': a - b, '*': a * b, '/': a / b })[operator]!)([left, right])
  }
  return strict(([a = null, b = null]) => {
    const order = compared(a, b)
    return operator.includes(order === 0 ? '=' : order < 0 ? '<' : '>')
  })([left, right])
}

/** Numbers come before texts, and texts before flags. An empty cell is like 0 or an empty text. Case does not count. */
function compared(left: Known, right: Known): number {
  const [a, b] = [left ?? emptyLike(right), right ?? emptyLike(left)]
  const rank = (value: Known) => ['number', 'string', 'boolean'].indexOf(typeof value)
  if (typeof a !== typeof b) return rank(a) - rank(b)
  if (typeof a === 'string') return a.localeCompare(b as string, 'en', { sensitivity: 'accent' })
  return Number(Number(a).toPrecision(15)) - Number(Number(b).toPrecision(15))
}

function emptyLike(other: Known): Known {
  return typeof other === 'string' ? '' : typeof other === 'boolean' ? false : 0
}

type Computing = (given: readonly Value[]) => Value

function strict(compute: (given: readonly Known[]) => Value): Computing {
  return (given) => (given.includes(UNKNOWN) ? UNKNOWN : given.includes(ERROR) ? ERROR : compute(given as Known[]))
}

/** How a text becomes a number depends on the language of the program. */
function ofNumbers(compute: (given: readonly number[]) => number | boolean): Computing {
  return strict((given) => {
    if (given.some((one) => typeof one === 'string')) return UNKNOWN
    const result = compute(given.map(Number))
    return Number.isFinite(Number(result)) ? result : ERROR
  })
}

function ofTexts(compute: (given: readonly string[]) => Value): Computing {
  return strict((given) =>
    given.every((one) => one === null || typeof one === 'string' || Number.isSafeInteger(one))
      ? compute(given.map((one) => `${one ?? ''}`))
      : UNKNOWN,
  )
}

const FUNCTIONS: Readonly<Record<string, Computing>> = {
  '': ([value, other]) => (other === undefined ? value! : UNKNOWN),
  IF: ([test, yes = true, no = false]) => chosenBy(test!, (number) => (number === 0 ? no : yes)),
  AND: ofNumbers((given) => given.every((one) => one !== 0)),
  OR: ofNumbers((given) => given.some((one) => one !== 0)),
  NOT: ofNumbers(([one]) => one === 0),
  ISERROR: ([one]) => (one === UNKNOWN ? one : one === ERROR),
  ISNUMBER: ([one]) => (one === UNKNOWN ? one : typeof one === 'number'),
  ISBLANK: ([one]) => (one === UNKNOWN ? one : one === null),
  SUM: ofNumbers((given) => given.reduce((sum, one) => sum + one)),
  ABS: ofNumbers(([one]) => Math.abs(one!)),
  MOD: ofNumbers(([a = 0, b = 0]) => a - b * Math.floor(a / b)),
  ROUND: ofNumbers(([one, places]) => round(one!, places)),
  LEN: ofTexts(([text]) => text!.length),
  TRIM: ofTexts(([text]) => text!.split(' ').filter(Boolean).join(' ')),
  SEARCH: ofTexts(([part = '', text = '', from]) =>
    from !== undefined || /[*?~]/.test(part) ? UNKNOWN : text.toLowerCase().indexOf(part.toLowerCase()) + 1 || ERROR,
  ),
}

function chosenBy(test: Value, choose: (number: number) => Value): Value {
  const number = ofNumbers(([one]) => one!)([test])
  return typeof number === 'number' ? choose(number) : number
}
