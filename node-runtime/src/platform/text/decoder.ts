/**
 * Decodes users' files: UTF-8, UTF-16 with a byte order mark, or an encoding that the user names. Bytes that are no text in that encoding become half a
 * surrogate pair, which correct text never contains. So they can be reported with their place, and never become other text.
 */
import { isUtf8 } from 'node:buffer'

const NO_TEXT = '\uDFFF'

/** Decodes one piece. With `last`, an incomplete character at the end is an error. Returns how many bytes it has used. */
type Decode = (bytes: Buffer, last: boolean) => { readonly text: string; readonly used: number }

const MARKS: readonly { readonly bytes: readonly number[]; readonly encoding: string }[] = [
  { bytes: [0xef, 0xbb, 0xbf], encoding: 'utf-8' },
  { bytes: [0xff, 0xfe], encoding: 'utf-16le' },
  { bytes: [0xfe, 0xff], encoding: 'utf-16be' },
]
const MARK_BYTES = 3

/** Names that people type, and that the Encoding Standard does not have. */
const OTHER_NAMES: Readonly<Record<string, string>> = { 'latin-1': 'latin1', cp936: 'gbk', cp65001: 'utf-8' }

/** The standard name of an encoding, such as `gbk` for `GB2312`; null when it is unknown. */
export function encodingNamed(name: string): string | null {
  const lower = name.trim().toLowerCase()
  try {
    return new TextDecoder(OTHER_NAMES[lower] ?? lower).encoding
  } catch {
    return null
  }
}

export class Decoder {
  #encoding: string
  #decode: Decode | null = null
  /** Bytes that do not make a whole character yet. */
  #rest: Buffer = Buffer.alloc(0)

  /** @param encoding a standard name; a byte order mark in the file takes precedence */
  constructor(encoding = 'utf-8') {
    this.#encoding = encoding
  }

  get encoding(): string {
    return this.#encoding
  }

  write(bytes: Buffer): string {
    return this.#take(bytes, false)
  }

  end(): string {
    return this.#take(Buffer.alloc(0), true)
  }

  #take(bytes: Buffer, last: boolean): string {
    let whole = this.#rest.length === 0 ? bytes : Buffer.concat([this.#rest, bytes])
    if (this.#decode === null) {
      if (whole.length < MARK_BYTES && !last) {
        this.#rest = whole
        return ''
      }
      const mark = MARKS.find((each) => each.bytes.every((byte, at) => whole[at] === byte))
      if (mark !== undefined) {
        this.#encoding = mark.encoding
        whole = whole.subarray(mark.bytes.length)
      }
      this.#decode = decoderOf(this.#encoding)
    }
    const { text, used } = this.#decode(whole, last)
    // A copy: a stream may use the memory of its piece again.
    this.#rest = Buffer.from(whole.subarray(used))
    return text
  }
}

function decoderOf(encoding: string): Decode {
  if (encoding === 'utf-8') return decodeUtf8
  if (encoding === 'utf-16le' || encoding === 'utf-16be') return decodeUtf16(encoding === 'utf-16be')
  const decoder = new TextDecoder(encoding, { ignoreBOM: true })
  // Node gives undefined bytes of the Windows code pages as control characters.
  return (bytes, last) => ({
    text: decoder.decode(bytes, { stream: !last }).replace(/[\uFFFD\x80-\x9F]/g, NO_TEXT),
    used: bytes.length,
  })
}

function decodeUtf8(bytes: Buffer, last: boolean): ReturnType<Decode> {
  const used = last ? bytes.length : bytes.length - incompleteBytes(bytes)
  const whole = bytes.subarray(0, used)
  if (isUtf8(whole)) return { text: whole.toString('utf8'), used }
  const text = whole.toString('latin1').replace(/[\x80-\xFF]+/g, (run) => {
    const part = Buffer.from(run, 'latin1')
    return isUtf8(part) ? part.toString('utf8') : part.toString('utf8').replaceAll('\uFFFD', NO_TEXT)
  })
  return { text, used }
}

/** Length of a character at the end that continues in the next piece. */
function incompleteBytes(bytes: Buffer): number {
  for (let back = 1; back <= Math.min(3, bytes.length); back += 1) {
    const byte = bytes[bytes.length - back]!
    if (byte < 0x80) return 0
    if (byte >= 0xc0) return back < (byte >= 0xf0 ? 4 : byte >= 0xe0 ? 3 : 2) ? back : 0
  }
  return 0
}

function decodeUtf16(bigEndian: boolean): Decode {
  return (bytes, last) => {
    const used = bytes.length - (bytes.length % 2)
    const units = bigEndian ? Buffer.from(bytes.subarray(0, used)).swap16() : bytes.subarray(0, used)
    const cut = last && used < bytes.length
    // Twice, because the first one makes a character with a first half that may stand before it.
    return { text: `${units.toString('utf16le')}${cut ? NO_TEXT.repeat(2) : ''}`, used: cut ? bytes.length : used }
  }
}
