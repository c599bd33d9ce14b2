import { LIMITS } from '@baton/shared/limits'
import { type InputLine, type Splitter, TOO_LONG } from './input-line.ts'

/** One action a line. Lines end with LF, CRLF or CR. */
export class LineSplitter implements Splitter {
  #rest = ''
  #number = 0
  #order = 0
  #tooLong = false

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
    return this.#rest === '' && !this.#tooLong ? [] : this.#line(this.#rest.replace(/\r$/, ''))
  }

  #line(text: string): InputLine[] {
    this.#number += 1
    this.#order += 1
    const line = { number: this.#number, item: null, order: this.#order, text }
    // Version 0.1.0 counted these as line ends, and its progress files must still fit.
    this.#order += text.match(/[\u2028\u2029]/g)?.length ?? 0
    const tooLong = this.#tooLong || text.length > LIMITS.inputLineCharacters
    this.#tooLong = false
    if (tooLong) return [{ ...line, text: '', wrong: TOO_LONG }]
    return text.trim() === '' ? [] : [line]
  }
}
