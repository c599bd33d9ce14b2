/** Parses a part of a workbook as it is unpacked. No DTD is read, so no entity grows or names a file. */
import { LIMITS } from '@baton/shared/base/limits'
import { Parser } from 'saxen'
import type { Archive } from './archive.ts'

export type Attributes = Readonly<Record<string, string | undefined>>

/** Names of elements come without the prefix of their namespace. Attributes are as written: `decoded` gives their text. */
export interface Listener {
  open?(name: string, attributes: () => Attributes, parent: string | undefined): void
  /** @param text what stands in an element that has no others in it */
  close?(name: string, text: string): void
}

const DEPTH_MAX = 100
const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" }

/** Yields after each piece. @throws Error when the part is missing or damaged */
export async function* parsing(archive: Archive, part: string, listener: Listener): AsyncGenerator<void> {
  const open: string[] = []
  let text = ''
  /** Since the last tag. The parser keeps a comment without end, and searches it again with each piece. */
  let unparsed = 0
  const parser = new Parser()
    .on('openTag', (name, attributes) => {
      const local = name.slice(name.indexOf(':') + 1)
      listener.open?.(local, attributes, open.at(-1))
      if (open.push(local) > DEPTH_MAX) throw new Error(`its part ${part} is nested too deeply`)
      text = ''
      unparsed = 0
    })
    .on('closeTag', () => {
      const name = open.pop()!
      listener.close?.(name, text)
      text = ''
    })
    .on('text', (more) => {
      text += decoded(more.replace(/\r\n?/g, '\n'))
    })
    .on('cdata', (more) => {
      text += more
    })
    .on('error', ({ message }) => {
      throw new Error(`its part ${part} is not XML: ${message}`)
    })
  for await (const piece of archive.text(part)) {
    if (unparsed > 2 * LIMITS.inputLineCharacters) throw new Error(`its part ${part} has a text that is too long`)
    unparsed += piece.length
    parser.write(piece)
    yield
  }
  parser.end()
}

/** @throws Error like `parsing` */
export async function parse(archive: Archive, part: string, listener: Listener): Promise<void> {
  for await (const _ of parsing(archive, part, listener));
}

/** saxen's own decoder cuts characters above U+FFFF. */
export function decoded(text: string): string {
  return text.replace(/&(?:#(\d{1,7})|#x([\da-fA-F]{1,6})|(amp|lt|gt|quot|apos));/g, (_, decimal, hex, name) =>
    name === undefined ? String.fromCodePoint(Number(decimal ?? `0x${hex}`)) : ENTITIES[name]!,
  )
}

/** Spreadsheets write `_x000D_` for a character that XML cannot have. */
export function unescaped(text: string): string {
  return text.replace(/_x([\da-fA-F]{4})_/g, (_, hex) => String.fromCharCode(Number(`0x${hex}`)))
}

/** Excel writes 1, LibreOffice writes true. */
export function isTrue(attribute: string | undefined): boolean {
  return attribute === '1' || attribute === 'true'
}
