/**
 * Deterministic CBOR (RFC 8949, section 4.2): each value has exactly one encoding, so its bytes can be hashed and signed.
 * Map keys are sorted strings. Floats, tags, `undefined` and indefinite lengths are refused.
 */

import { type DecodeOptions, decode, type EncodeOptions, encode } from 'cborg'
import { sameBytes } from '../crypto/bytes.ts'
import { messageOf } from '../errors.ts'
import { LIMITS } from '../limits.ts'
import { hasMoreValues } from './cbor-head.ts'
import { decodePlain, encodePlain } from './plain-cbor.ts'

const ENCODE: EncodeOptions = {
  typeEncoders: {
    number: (value: number) => {
      if (!Number.isSafeInteger(value)) throw new TypeError(`not a safe integer: ${value}`)
      return null
    },
    undefined: () => {
      throw new TypeError('undefined has no canonical encoding')
    },
  },
}
/** Some decoders drop a byte order mark at the start of a text, and would read another value. No release accepts one. */
const ENCODE_AGAIN: EncodeOptions = {
  typeEncoders: {
    ...ENCODE.typeEncoders,
    string: (value: string) => {
      if (value.startsWith('\ufeff')) throw new TypeError('not canonical CBOR')
      return null
    },
  },
}
const DECODE: DecodeOptions = {
  strict: true,
  allowIndefinite: false,
  allowUndefined: false,
  allowNaN: false,
  allowInfinity: false,
  allowBigInt: false,
  rejectDuplicateMapKeys: true,
}

/**
 * Encodes plain data: integers, strings, booleans, null, `Uint8Array`, arrays, and objects with string keys. Throws a
 * `TypeError` on anything else, because the value is our own.
 */
export function encodeCanonical(value: unknown): Uint8Array {
  return encodePlain(value) ?? encodeAny(value)
}

/** `encodeCanonical` without its fast path. */
export function encodeAny(value: unknown): Uint8Array {
  const bytes = encode(value, ENCODE)
  // In Node `cborg` sometimes returns a Buffer, whose `slice` does not copy. Callers always get a Uint8Array.
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

export type Decoded = { readonly ok: true; readonly value: unknown } | { readonly ok: false; readonly why: string }

/**
 * Decodes bytes from any source and never throws. Refuses non-canonical encodings.
 * @param values how many values the input may have. Each costs more than a thousand bytes
 * of text
 */
export function decodeCanonical(bytes: Uint8Array, values: number = LIMITS.cborValues): Decoded {
  const value = decodePlain(bytes, values)
  return value === undefined ? decodeAny(bytes, values) : { ok: true, value }
}

/**
 * `decodeCanonical` without its fast path. `cborg` does not check the order of map keys, UTF-8 or floats, so the value is encoded again and must give
 * the same bytes.
 */
export function decodeAny(bytes: Uint8Array, values: number): Decoded {
  if (hasMoreValues(bytes, values)) return { ok: false, why: `more than ${values} values` }
  try {
    const value: unknown = decode(bytes, DECODE)
    return sameBytes(encode(value, ENCODE_AGAIN), bytes)
      ? { ok: true, value }
      : { ok: false, why: 'not canonical CBOR' }
  } catch (error) {
    return { ok: false, why: messageOf(error) }
  }
}
