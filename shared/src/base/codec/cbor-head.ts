/** Reads the heads of CBOR values (RFC 8949, section 3) without decoding the values, so that the cost of decoding is known first. */

const BYTE_STRING = 2
const TEXT = 3
const ARRAY = 4

export interface CborHead {
  readonly major: number
  /** A number, a length, or a count of items. */
  readonly argument: number
  /** Where the head ends. */
  readonly end: number
}

/** Null for a truncated head, one that is not in its shortest form, or one of indefinite length. */
function cborHead(bytes: Uint8Array, at: number): CborHead | null {
  const first = bytes[at]
  if (first === undefined) return null
  const major = first >> 5
  const short = first & 31
  if (short < 24) return { major, argument: short, end: at + 1 }
  if (short > 27) return null
  const length = 1 << (short - 24)
  const end = at + 1 + length
  if (end > bytes.length) return null
  let argument = 0
  for (let i = at + 1; i < end; i++) argument = argument * 256 + bytes[i]!
  const least = length === 1 ? 24 : 256 ** (length / 2)
  return argument < least ? null : { major, argument, end }
}

/** Whether `bytes` hold more than `limit` values, as far as they can be read. Stops at the limit. */
export function hasMoreValues(bytes: Uint8Array, limit: number): boolean {
  return bytes.length > limit && countValues(bytes, limit + 1) > limit
}

/** The values that `bytes` begin with, up to `most`. Other bytes than CBOR give some number too, and always the same one. */
export function countValues(bytes: Uint8Array, most: number = bytes.length): number {
  let values = 0
  for (let at = 0; at < bytes.length && values < most;) {
    values++
    const head = cborHead(bytes, at)
    if (head === null) break
    const { major, argument, end } = head
    at = major === BYTE_STRING || major === TEXT ? end + argument : end
  }
  return values
}

/**
 * The members of a canonical CBOR array of byte strings, as views. Null for anything else.
 * @param limit with more members than this, only `count` is returned
 */
export function byteStrings(
  bytes: Uint8Array,
  limit: number,
): { readonly count: number; readonly members: readonly Uint8Array[] } | null {
  const array = cborHead(bytes, 0)
  if (array?.major !== ARRAY) return null
  const { argument: count } = array
  if (count > limit) return { count, members: [] }
  const members: Uint8Array[] = []
  let at = array.end
  for (let i = 0; i < count; i++) {
    const head = cborHead(bytes, at)
    if (head?.major !== BYTE_STRING || head.end + head.argument > bytes.length) return null
    at = head.end + head.argument
    members.push(bytes.subarray(head.end, at))
  }
  return at === bytes.length ? { count, members } : null
}

/**
 * The first `count` values of an encoding that was checked before, as views, where decoding would take ten times as long. An array comes before its
 * members, and has no bytes itself; nor has a number.
 */
export function firstValues(bytes: Uint8Array, count: number): readonly Uint8Array[] {
  const values: Uint8Array[] = []
  let at = 0
  while (values.length < count) {
    const head = cborHead(bytes, at)
    if (head === null) break
    const { major, argument, end } = head
    at = major === BYTE_STRING || major === TEXT ? end + argument : end
    values.push(bytes.subarray(end, at))
  }
  return values
}
