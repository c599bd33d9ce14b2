import { LIMITS } from '@baton/shared/base/limits'
import { type InputLine, type Splitter, TOO_LONG } from './input-line.ts'

const NO_END = 'the object that begins here has no end, so the rest of the input was taken for a part of it'
const STRING_OR_BRACKET = /"[^"\\]*(?:\\.[^"\\]*)*"?|[{}[\]]/g

/** An action that goes on in the next line. */
interface Unfinished {
  readonly line: InputLine
  /** Null when it is too long. */
  text: string | null
  depth: number
}

/** One action a line, or laid out over several. Lines end with LF, CRLF or CR. */
export class LineSplitter implements Splitter {
  #rest = ''
  #number = 0
  #order = 0
  #tooLong = false
  #unfinished: Unfinished | null = null

  write(text: string): readonly InputLine[] {
    // A CR at the end may be the first half of a CRLF.
    const whole = this.#rest + text
    const known = whole.endsWith('\r') ? whole.length - 1 : whole.length
    const lines = whole.slice(0, known).split(/\r\n|\n|\r/)
    this.#rest = lines.pop()! + whole.slice(known)
    const found = lines.flatMap((line) => this.#line(line))
    if (this.#rest.length > LIMITS.inputLineCharacters) {
      this.#tooLong = true
      this.#rest = this.#rest.endsWith('\r') ? '\r' : ''
    }
    return found
  }

  end(): readonly InputLine[] {
    const last = this.#rest === '' && !this.#tooLong ? [] : this.#line(this.#rest.replace(/\r$/, ''))
    return this.#unfinished === null ? last : [{ ...this.#unfinished.line, text: '', wrong: NO_END }]
  }

  #line(text: string): InputLine[] {
    this.#number += 1
    this.#order += 1
    const line = { number: this.#number, item: null, order: this.#order, text }
    // Version 0.1.0 counted these as line ends, and its progress files must still fit.
    this.#order += text.match(/[\u2028\u2029]/g)?.length ?? 0
    const tooLong = this.#tooLong || text.length > LIMITS.inputLineCharacters
    this.#tooLong = false
    if (this.#unfinished !== null) return this.#goOn(this.#unfinished, tooLong ? null : text)
    if (tooLong) return [{ ...line, text: '', wrong: TOO_LONG }]
    // The next line may be a whole action by itself, and still only a part of an `all` or a proposal.
    const depth = /^\s*[{[]/.test(text) && /[{[,:]/.test(text.trimEnd().slice(-1)) ? depthOf(text) : 0
    if (depth > 0) this.#unfinished = { line, text, depth }
    return depth > 0 || text.trim() === '' ? [] : [line]
  }

  /** @param more null for a line that is too long */
  #goOn(action: Unfinished, more: string | null): InputLine[] {
    const fits = action.text !== null && more !== null && action.text.length <= LIMITS.inputLineCharacters
    action.text = fits ? `${action.text}\n${more}` : null
    action.depth += depthOf(more ?? '')
    if (action.depth > 0) return []
    this.#unfinished = null
    return [
      action.text === null ? { ...action.line, text: '', wrong: TOO_LONG } : { ...action.line, text: action.text },
    ]
  }
}

/** How many brackets a line opens more than it closes. */
function depthOf(line: string): number {
  let depth = 0
  for (const [token] of line.matchAll(STRING_OR_BRACKET)) {
    if (token === '{' || token === '[') depth += 1
    else if (token === '}' || token === ']') depth -= 1
  }
  return depth
}
