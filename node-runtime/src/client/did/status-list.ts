/** DI5: one bit for each verifiable credential of a DID, written as the `encodedList` of a W3C Bitstring Status List. */
import { gunzipSync, gzipSync } from 'node:zlib'
import { fromBase64, toBase64Url } from '@baton/shared/base/crypto/bytes'
import * as z from 'zod'
import { jsonIn } from '../../platform/text/json-in.ts'

export const STATUS_BITS = 131_072
const BYTES = STATUS_BITS / 8

const valueSchema = z.object({ encodedList: z.string().regex(/^u[\w-]+$/) })

export function emptyList(): Uint8Array {
  return new Uint8Array(BYTES)
}

/** At most 22 kB. */
export function writeList(bits: Uint8Array): string {
  return JSON.stringify({ encodedList: encodeList(bits) })
}

export function encodeList(bits: Uint8Array): string {
  return `u${toBase64Url(gzipSync(bits))}`
}

/** Null for a value that is no such list. */
export function listIn(value: string): Uint8Array | null {
  try {
    const { encodedList } = valueSchema.parse(jsonIn(value))
    const bits = gunzipSync(fromBase64(encodedList.slice(1)), { maxOutputLength: BYTES })
    return bits.length === BYTES ? new Uint8Array(bits) : null
  } catch {
    return null
  }
}

export function isSet(bits: Uint8Array, index: number): boolean {
  return (bits[index >> 3]! & maskOf(index)) !== 0
}

export function withSet(bits: Uint8Array, index: number): Uint8Array {
  return bits.with(index >> 3, bits[index >> 3]! | maskOf(index))
}

/** Index 0 is the leftmost bit. */
function maskOf(index: number): number {
  return 0x80 >> (index & 7)
}
