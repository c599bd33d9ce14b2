import { LIMITS } from '@baton/shared/base/limits'
import { type InputLine, lineEnds, type Splitter, TOO_LONG } from './input-line.ts'
import { ListMarks } from './list-marks.ts'

/** One JSON list of actions, however it is laid out. */
export class ListSplitter implements Splitter {
  readonly #marks = new ListMarks()
  /** The element so far; after the list, what follows it. */
  #text = ''
  #tooLong = false
  /** The line on which `#text` begins. */
  #line = 1
  #items = 0
  #ended = false

  write(text: string): readonly InputLine[] {
    const found: InputLine[] = []
    let from = 0
    for (let at = 0; at < text.length && !this.#ended; at += 1) {
      const mark = this.#marks.at(text.charCodeAt(at))
      if (mark === null) continue
      this.#text += text.slice(from, at)
      from = mark === 'lost' ? at : at + 1
      this.#ended = mark === 'end'
      const empty = mark === 'end' && this.#items === 0 && this.#text.trim() === ''
      if (mark === 'begin' || empty) this.#next()
      else found.push(this.#element())
    }
    this.#text += text.slice(from)
    if (this.#text.length > LIMITS.inputLineCharacters) {
      this.#tooLong = true
      this.#next()
    }
    return found
  }

  end(): readonly InputLine[] {
    const rest = this.#text.trim() !== ''
    if (this.#ended) return rest || this.#tooLong ? [this.#wrong('there is text after the end of the list')] : []
    const closed = this.#text.trimEnd().endsWith(']')
    const last = rest || this.#tooLong ? [this.#element()] : []
    return closed ? last : [...last, this.#wrong('the list has no ] at its end: the file may be incomplete')]
  }

  #element(): InputLine {
    const text = this.#text.trim()
    if (this.#tooLong) {
      this.#tooLong = false
      this.#items += 1
      this.#next()
      return this.#wrong(TOO_LONG)
    }
    if (text === '') {
      const comma = this.#wrong('there is a comma too many before this place in the list: remove it')
      this.#next()
      return comma
    }
    this.#items += 1
    const number = this.#line + lineEnds(/^\s*/.exec(this.#text)![0])
    this.#next()
    return { number, item: this.#items, order: this.#items, text }
  }

  #wrong(wrong: string): InputLine {
    return { number: this.#line, item: null, order: this.#items, text: '', wrong }
  }

  #next(): void {
    this.#line += lineEnds(this.#text)
    this.#text = ''
  }
}
