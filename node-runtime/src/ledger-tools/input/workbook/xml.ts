/** Parses a part of a workbook as it is unpacked. No DTD is read, so no entity grows or names a file. */
import { LIMITS } from '@baton/shared/base/limits'
import { Parser } from 'saxen'
import type { Archive } from './archive.ts'
import { XmlFeed } from './xml-feed.ts'

export type Attributes = Readonly<Record<string, string | undefined>>

/** Names of elements come without the prefix of their namespace. */
export interface Listener {
  open?(name: string, attributes: () => Attributes, parent: string | undefined): void
  /** @param text what stands in an element that has no others in it */
  close?(name: string, text: string): void
}

export interface Element {
  readonly name: string
  readonly attributes: Attributes
  readonly children: Element[]
  text: string
}

const DEPTH_MAX = 100
/** Excel allows 64,000 styles, of which each may have a font, a fill and a border. */
const ELEMENTS_MAX = 1_000_000
const ATTRIBUTE = /\s+([^\s=]+)\s*=\s*(?:"([^"]*)"|'([^']*)')/gy
/** Markup of one program, and what it offers to all others. */
const [OWN_MARKUP, AROUND_FALLBACK] = ['Choice', ['AlternateContent', 'Fallback']]
const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" }

/** Yields after each piece. @throws Error when the part is missing or damaged */
export async function* parsing(archive: Archive, part: string, listener: Listener): AsyncGenerator<void> {
  const open: string[] = []
  let text = ''
  /** Since the last tag. It limits the memory that a comment without end can take. */
  let unparsed = 0
  let hasWarned = false
  /** The open elements that the listener is told of. */
  const told: string[] = []
  let inOwnMarkup = 0
  const isTold = (name: string) => inOwnMarkup === 0 && !AROUND_FALLBACK.includes(name)
  const parser = new Parser()
  const feed = new XmlFeed(parser, part)
  parser
    .on('openTag', (name, parsed, _decode, _isEmpty, context) => {
      feed.progressed()
      const local = name.slice(name.indexOf(':') + 1)
      hasWarned = false
      const attributes = () => {
        const found = parsed()
        return withText(hasWarned ? attributesIn(context().data.slice(name.length + 1), part) : found)
      }
      if (local === OWN_MARKUP) inOwnMarkup += 1
      if (isTold(local)) {
        listener.open?.(local, attributes, told.at(-1))
        told.push(local)
      }
      if (open.push(local) > DEPTH_MAX) throw new Error(`its part ${part} is nested too deeply`)
      text = ''
      unparsed = 0
    })
    .on('closeTag', () => {
      feed.progressed()
      const name = open.pop()!
      if (isTold(name)) {
        told.pop()
        listener.close?.(name, text)
      }
      if (name === OWN_MARKUP) inOwnMarkup -= 1
      text = ''
    })
    .on('warn', () => {
      hasWarned = true
      feed.goTagByTag()
    })
    .on('comment', () => feed.progressed())
    .on('question', () => feed.progressed())
    .on('attention', (declaration) => {
      feed.progressed()
      if (declaration.includes('[')) throw new Error(`its part ${part} has a DTD, which no workbook may have`)
    })
    .on('text', (more) => {
      text += decoded(more.replace(/\r\n?/g, '\n'))
    })
    .on('cdata', (more) => {
      feed.progressed()
      text += more.replace(/\r\n?/g, '\n')
    })
    .on('error', ({ message }) => {
      throw new Error(`its part ${part} is not XML: ${message}`)
    })
  for await (const piece of archive.text(part)) {
    if (unparsed > 2 * LIMITS.inputLineCharacters) throw new Error(`its part ${part} has a text that is too long`)
    unparsed += piece.length
    feed.write(piece)
    yield
  }
  feed.end()
}

/** @throws Error like `parsing` */
export async function parse(archive: Archive, part: string, listener: Listener): Promise<void> {
  for await (const _ of parsing(archive, part, listener));
}

/** Collects the elements with these names whole, and passes each on at its end. */
export class Elements implements Listener {
  readonly #names: readonly string[]
  readonly #take: (element: Element) => void
  readonly #open: Element[] = []
  #count = 0

  constructor(names: readonly string[], take: (element: Element) => void) {
    this.#names = names
    this.#take = take
  }

  /** @throws Error */
  open(name: string, attributes: () => Attributes): void {
    if (this.#open.length === 0 && !this.#names.includes(name)) return
    this.#count = this.#open.length === 0 ? 1 : this.#count + 1
    if (this.#count > ELEMENTS_MAX) throw new Error(`it has too many ${this.#open[0]!.name}`)
    const element = { name, attributes: attributes(), children: [], text: '' }
    this.#open.at(-1)?.children.push(element)
    this.#open.push(element)
  }

  close(_name: string, text: string): void {
    const element = this.#open.pop()
    if (element === undefined) return
    element.text = text
    if (this.#open.length === 0) this.#take(element)
  }
}

export function child(element: Element | undefined, name: string): Element | undefined {
  return element?.children.find((one) => one.name === name)
}

/** saxen leaves out an attribute with a space beside its `=`, and only warns. @param rest of the tag, after its name @throws Error */
function attributesIn(rest: string, part: string): Record<string, string> {
  const found = [...rest.matchAll(ATTRIBUTE)]
  const attributes = Object.fromEntries(found.map(([, name, double, single]) => [name!, double ?? single!]))
  const end = rest.slice(found.reduce((length, [whole]) => length + whole.length, 0))
  if (/^\s*\/?>$/.test(end) && Object.keys(attributes).length === found.length) return attributes
  throw new Error(`its part ${part} is not XML: an attribute is malformed, or there twice`)
}

function withText(written: Record<string, string>): Attributes {
  if (!Object.values(written).some((value) => value.includes('&'))) return written
  return Object.fromEntries(Object.entries(written).map(([name, value]) => [name, decoded(value)]))
}

/** saxen's own decoder cuts characters above U+FFFF. */
function decoded(text: string): string {
  return text.replace(
    /&(?:#0{0,40}(\d{1,7})|#x0{0,40}([\da-fA-F]{1,6})|(amp|lt|gt|quot|apos));/g,
    (_, decimal, hex, name) =>
      name === undefined ? String.fromCodePoint(Number(decimal ?? `0x${hex}`)) : ENTITIES[name]!,
  )
}

/** Spreadsheets write `_x000D_` for a character that XML cannot have. */
export function unescaped(text: string): string {
  return text.replace(/_x([\da-fA-F]{4})_/g, (_, hex) => String.fromCharCode(Number(`0x${hex}`)))
}

/** Excel writes 1, LibreOffice writes true. */
export function isTrue(attribute: string | undefined): boolean {
  return attribute !== undefined && /^\s*(?:1|true)\s*$/i.test(attribute)
}
