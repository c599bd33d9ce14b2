/** Finds the ends of the elements in a JSON list of actions, one character at a time. */

const [QUOTE, BACKSLASH, COMMA, LF, CR, SPACE] = [0x22, 0x5c, 0x2c, 0x0a, 0x0d, 0x20]
const [OPEN_LIST, CLOSE_LIST, OPEN_OBJECT, CLOSE_OBJECT] = [0x5b, 0x5d, 0x7b, 0x7d]

/** `lost`: a new element begins, although the one before has no end. */
export type ListMark = 'begin' | 'comma' | 'end' | 'lost' | null

export class ListMarks {
  /** 1: in the list, between its elements. */
  #depth = 0
  /** The depth of the outermost list in an element, in which objects may follow commas; 0 when there is none. */
  #inner = 0
  #inString = false
  #escaped = false
  /** A comma and a line end, and nothing since. */
  #after: 'comma' | 'comma and line end' | null = null

  at(code: number): ListMark {
    if (code === LF || code === CR) return this.#lineEnd()
    if (code <= SPACE) return null
    const after = this.#after
    this.#after = code === COMMA ? 'comma' : null
    if (this.#inString) {
      this.#inString = this.#escaped || code !== QUOTE
      this.#escaped = !this.#escaped && code === BACKSLASH
      return null
    }
    switch (code) {
      case QUOTE:
        this.#inString = true
        return null
      case COMMA:
        return this.#depth === 1 ? 'comma' : null
      case OPEN_OBJECT:
        // Only in a list does an object follow a comma, so this is an element of the outer one.
        if (after === 'comma and line end' && this.#depth > 1 && this.#inner === 0) {
          this.#depth = 2
          return 'lost'
        }
        this.#depth += 1
        return null
      case OPEN_LIST:
        this.#depth += 1
        if (this.#depth > 1 && this.#inner === 0) this.#inner = this.#depth
        return this.#depth === 1 ? 'begin' : null
      case CLOSE_OBJECT:
        this.#depth = Math.max(1, this.#depth - 1)
        return null
      case CLOSE_LIST:
        if (this.#inner === this.#depth) this.#inner = 0
        this.#depth -= 1
        return this.#depth === 0 ? 'end' : null
      default:
        return null
    }
  }

  /** A JSON string has no line end, so an open one lacks its quote. */
  #lineEnd(): null {
    this.#inString = false
    this.#escaped = false
    if (this.#after === 'comma') this.#after = 'comma and line end'
    return null
  }
}
