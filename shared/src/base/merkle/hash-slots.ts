/** Stores many hashes in one byte array, in slots of 32 bytes, instead of one object for each. */
import type { Hash } from '../ids.ts'
import type { HashFunction } from '../step.ts'

export const SLOT_BYTES = 32

/** Writes a hash into a slot. Does not validate the hash, which must be 64 lower-case hex digits. */
export function writeSlot(target: Uint8Array, slot: number, hash: Hash): void {
  let at = slot * SLOT_BYTES
  for (let i = 0; i < 2 * SLOT_BYTES; i += 2) {
    target[at++] = (digit(hash.charCodeAt(i)) << 4) | digit(hash.charCodeAt(i + 1))
  }
}

/** Writes the hash of `prefix ‖ content` into a slot. */
export function hashIntoSlot(
  hash: HashFunction,
  target: Uint8Array,
  slot: number,
  prefix: Uint8Array,
  content: Uint8Array,
): void {
  if (hash.into === undefined) writeSlot(target, slot, hash(prefix, content))
  else hash.into(target, slot * SLOT_BYTES, prefix, content)
}

/** Copies the content of `slot` to the next slots, so that `count` slots have it. Doubles the copied range each time. */
export function repeatSlot(target: Uint8Array, slot: number, count: number): void {
  const start = slot * SLOT_BYTES
  for (let filled = 1; filled < count; filled *= 2) {
    const more = Math.min(filled, count - filled)
    target.copyWithin(start + filled * SLOT_BYTES, start, start + more * SLOT_BYTES)
  }
}

/** A view, not a copy, of `count` slots that begin at `slot`. */
export function slots(source: Uint8Array, slot: number, count: number): Uint8Array {
  return source.subarray(slot * SLOT_BYTES, (slot + count) * SLOT_BYTES)
}

/** '0'–'9' are 48–57, 'a'–'f' are 97–102. A branch here would be mispredicted all the time. */
function digit(code: number): number {
  return (code & 15) + 9 * (code >> 6)
}
