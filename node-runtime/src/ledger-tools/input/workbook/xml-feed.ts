/** Passes XML to saxen so that the time stays linear: with each write, saxen reads unfinished markup again from its start. */
import type { Parser } from 'saxen'

/** The start and the end of all markup that may contain `<`. */
const SECTIONS = [
  ['<!--', '-->'],
  ['<![CDATA[', ']]>'],
  ['<?', '?>'],
] as const
/** A `<!` or `<?`, but for CDATA and instructions that end before the next `<`. */
const MAY_GO_ON = /<(?:!(?!\[CDATA\[[^<]*\]\]>)|\?(?![^<]*\?>))/
const TEXT_OR_WHOLE_TAG = /^(?!<)|^<[^>"']*(?:(?:"[^"]*"|'[^']*')[^>"']*)*>/
/** XML allows no `<` in a tag, but saxen accepts it between quotes. Each can make it read the tag once more. */
const READS_PER_TAG_MAX = 32
/** Only a long text makes a piece longer. */
const USUAL_PIECE_CHARACTERS = 128 * 1024

export class XmlFeed {
  readonly #parser: Parser
  readonly #part: string
  /** Unfinished markup, and its end if it is a section. */
  #held = ''
  #awaited: string | undefined
  #reads = 0
  #isTagByTag = false

  constructor(parser: Parser, part: string) {
    this.#parser = parser
    this.#part = part
  }

  /** The parser has finished a tag or a section. */
  progressed(): void {
    this.#reads = 0
  }

  /** For a caller of saxen's `context()`, which reads the whole write again each time. */
  goTagByTag(): void {
    this.#isTagByTag = true
  }

  /** @param piece ends before a `<` @throws Error */
  write(piece: string): void {
    if (this.#held === '' && !this.#isTagByTag && isUsual(piece)) {
      this.#countRead()
      this.#parser.write(piece)
    } else for (const markup of piece.split(/(?=<)/)) this.#take(markup)
  }

  /** @throws Error */
  end(): void {
    this.#parser.write(this.#held).end()
  }

  #take(markup: string): void {
    if (this.#held === '') this.#awaited = SECTIONS.find(([start]) => markup.startsWith(start))?.[1]
    this.#held += markup
    if (this.#awaited !== undefined && !markup.includes(this.#awaited)) return
    this.#countRead()
    if (this.#awaited === undefined && !TEXT_OR_WHOLE_TAG.test(this.#held)) return
    this.#parser.write(this.#held)
    this.#held = ''
  }

  #countRead(): void {
    this.#reads += 1
    if (this.#reads > READS_PER_TAG_MAX) throw new Error(`its part ${this.#part} is not XML: unclosed tag`)
  }
}

function isUsual(piece: string): boolean {
  if (piece.length > USUAL_PIECE_CHARACTERS || MAY_GO_ON.test(piece)) return false
  return TEXT_OR_WHOLE_TAG.test(piece.slice(piece.lastIndexOf('<')))
}
