/**
 * Converts bytes to text and back. Some browsers that the web client supports lack both `Buffer` and `Uint8Array.prototype.toHex`,
 * so there is also an implementation in plain JavaScript. Decoders accept only what the encoders produce, so each value
 * has one text.
 */

type Encoding = 'hex' | 'base64url'

interface PlatformBuffer {
  byteLength(text: string): number
  compare(a: Uint8Array, b: Uint8Array): number
  from(bytes: ArrayBufferLike, offset: number, length: number): { toString(encoding: Encoding): string }
}

/** Where it exists, `Buffer` encodes in one call, in a third of the time of joining characters. The resulting string is also faster to read. */
const platform = (globalThis as { readonly Buffer?: PlatformBuffer }).Buffer

const HEX = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'))
const ALPHABET = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_'
const HEX_VALUES = valuesOf('0123456789abcdef')
const BASE64_VALUES = valuesOf(ALPHABET)
const encoder = new TextEncoder()
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** The value of each digit by character code, 255 for all other characters. */
function valuesOf(digits: string): Uint8Array {
  const values = new Uint8Array(128).fill(255)
  for (let i = 0; i < digits.length; i++) values[digits.charCodeAt(i)] = i
  return values
}

/** Hashes and keys are copied here. V8 keeps small arrays on its heap, and asking for their `buffer` would allocate one. */
const small = new Uint8Array(32)
const smallBuffer = platform?.from(small.buffer, 0, small.length)

function platformText(bytes: Uint8Array, encoding: Encoding): string {
  if (bytes.length !== small.length)
    return platform!.from(bytes.buffer, bytes.byteOffset, bytes.length).toString(encoding)
  small.set(bytes)
  return smallBuffer!.toString(encoding)
}

export function toHex(bytes: Uint8Array): string {
  if (platform !== undefined) return platformText(bytes, 'hex')
  let text = ''
  for (const byte of bytes) text += HEX[byte]
  return text
}

/** Lower-case hex of even length; null for anything else. */
export function fromHex(text: string): Uint8Array | null {
  if (text.length % 2 !== 0) return null
  const bytes = new Uint8Array(text.length / 2)
  for (let i = 0; i < bytes.length; i++) {
    const high = HEX_VALUES[text.charCodeAt(2 * i)] ?? 255
    const low = HEX_VALUES[text.charCodeAt(2 * i + 1)] ?? 255
    if (high === 255 || low === 255) return null
    bytes[i] = (high << 4) | low
  }
  return bytes
}

/** Base64url without padding (RFC 4648, section 5). */
export function toBase64Url(bytes: Uint8Array): string {
  if (platform !== undefined) return platformText(bytes, 'base64url')
  let text = ''
  let bits = 0
  let held = 0
  for (const byte of bytes) {
    bits = ((bits << 8) | byte) & 0xffff
    held += 8
    while (held >= 6) {
      held -= 6
      text += ALPHABET[(bits >> held) & 63]
    }
  }
  if (held > 0) text += ALPHABET[(bits << (6 - held)) & 63]
  return text
}

/** Null for padding, characters outside the alphabet, an impossible length, or non-zero bits after the last byte. */
export function fromBase64Url(text: string): Uint8Array | null {
  if (text.length % 4 === 1) return null
  const bytes = new Uint8Array(Math.floor((text.length * 3) / 4))
  let bits = 0
  let held = 0
  let at = 0
  for (let i = 0; i < text.length; i++) {
    const value = BASE64_VALUES[text.charCodeAt(i)] ?? 255
    if (value === 255) return null
    bits = ((bits << 6) | value) & 0xffff
    held += 6
    if (held >= 8) {
      held -= 8
      bytes[at++] = (bits >> held) & 255
    }
  }
  return (bits & ((1 << held) - 1)) === 0 ? bytes : null
}

export function toUtf8(text: string): Uint8Array<ArrayBuffer> {
  return encoder.encode(text)
}

/** Null when the bytes are not valid UTF-8. */
export function fromUtf8(bytes: Uint8Array): string | null {
  try {
    return decoder.decode(bytes)
  } catch {
    return null
  }
}

/** Uses `Buffer.compare` where it exists: comparing a whole block in a loop takes a millisecond. */
export function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false
  if (a.length > 64 && platform !== undefined) return platform.compare(a, b) === 0
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false
  return true
}

export function utf8Length(text: string): number {
  return platform?.byteLength(text) ?? toUtf8(text).length
}

/** For what other programs have written: either alphabet, with or without padding and line breaks. @throws Error */
export function fromBase64(text: string): Uint8Array {
  return Uint8Array.from(atob(text.replaceAll('-', '+').replaceAll('_', '/')), (character) => character.charCodeAt(0))
}

export function concatBytes(pieces: readonly Uint8Array[]): Uint8Array {
  const all = new Uint8Array(pieces.reduce((sum, { length }) => sum + length, 0))
  let at = 0
  for (const piece of pieces) {
    all.set(piece, at)
    at += piece.length
  }
  return all
}
