/**
 * Two whole numbers from 0, as big-endian numbers of 8 bytes. Each transaction reads and writes several such values, and CBOR would take five times as
 * long.
 */
export type NumberPair = readonly [number, number]

const BYTES = 16
const WORD = 2 ** 32
/** One view for all pairs: a view of each would allocate an `ArrayBuffer`. */
const scratch = new Uint8Array(BYTES)
const view = new DataView(scratch.buffer)

export function encodePair([first, second]: NumberPair): Uint8Array {
  view.setUint32(0, Math.floor(first / WORD))
  view.setUint32(4, first % WORD)
  view.setUint32(8, Math.floor(second / WORD))
  view.setUint32(12, second % WORD)
  return scratch.slice()
}

/** Null for any other bytes. */
export function decodePair(bytes: Uint8Array): NumberPair | null {
  if (bytes.length !== BYTES) return null
  scratch.set(bytes)
  const first = view.getUint32(0) * WORD + view.getUint32(4)
  const second = view.getUint32(8) * WORD + view.getUint32(12)
  return Number.isSafeInteger(first) && Number.isSafeInteger(second) ? [first, second] : null
}
