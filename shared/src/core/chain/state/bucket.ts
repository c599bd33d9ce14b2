/** A bucket of the state tree: its leaves `key hash ‖ value hash`, 64 bytes each, sorted by key hash. */

import { assert } from '../../../base/assert.ts'
import { hashFromBytes, hashToBytes } from '../../../base/codec/hash-bytes.ts'
import { newBytes } from '../../../base/codec/small-bytes.ts'
import type { Hash } from '../../../base/ids.ts'
import { hashIntoSlot, SLOT_BYTES, writeSlot } from '../../../base/merkle/hash-slots.ts'
import type { HashFunction } from '../../../base/step.ts'
import type { LeafChange } from '../store.ts'
import { damagedState } from './stored-field.ts'

export const LEAF_BYTES = 2 * SLOT_BYTES
export const EMPTY_LEAVES = new Uint8Array(0)
/** Buckets and inner nodes are hashed with different prefixes, so that one cannot be passed off as the other. */
const BUCKET = Uint8Array.of(0)

export function bucketHash(hash: HashFunction, leaves: Uint8Array): Hash {
  return hash(BUCKET, leaves)
}

export function bucketHashBytes(hash: HashFunction, leaves: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(SLOT_BYTES)
  hashIntoSlot(hash, bytes, 0, BUCKET, leaves)
  return bytes
}

/**
 * Returns the leaves after `changes`, which has at most one change for each key. The input stays unchanged. All changes are made in one copy:
 * otherwise an attacker who has put many keys into one bucket could make each transaction of a block copy it.
 */
export function changeLeaves(leaves: Uint8Array, changes: readonly LeafChange[]): Uint8Array {
  const inOrder = changes.length === 1 ? changes : [...changes].sort((a, b) => compareAt(a.keyHash, 0, b.keyHash, 0))
  const places = inOrder.map(({ keyHash }) => findLeaf(leaves, keyHash))
  let size = leaves.length
  for (const [i, { at, found }] of places.entries()) {
    const { read } = inOrder[i]!
    if (read !== undefined && read.hash !== (found ? valueHashAt(leaves, at) : null))
      throw damagedState(`the entry ${JSON.stringify(read.key)}`)
    if (found === (inOrder[i]!.valueHash === null)) size += found ? -LEAF_BYTES : LEAF_BYTES
  }
  const changed = newBytes(size)
  let from = 0
  let to = 0
  for (const [i, { at, found }] of places.entries()) {
    const { keyHash, valueHash } = inOrder[i]!
    if (at > from) changed.set(leaves.subarray(from, at), to)
    to += at - from
    from = found ? at + LEAF_BYTES : at
    if (valueHash === null) continue
    changed.set(keyHash, to)
    writeSlot(changed, to / SLOT_BYTES + 1, valueHash)
    to += LEAF_BYTES
  }
  if (from < leaves.length) changed.set(leaves.subarray(from), to)
  return changed
}

/** Null when the bucket has no such key. */
export function valueHashIn(leaves: Uint8Array, keyHash: Hash): Hash | null {
  const { at, found } = findLeaf(leaves, hashToBytes(keyHash))
  return found ? valueHashAt(leaves, at) : null
}

function valueHashAt(leaves: Uint8Array, at: number): Hash {
  return hashFromBytes(leaves.subarray(at + SLOT_BYTES, at + LEAF_BYTES))
}

/** The byte offset at which the leaf of `keyHash` is, or would be inserted. */
function findLeaf(leaves: Uint8Array, keyHash: Uint8Array): { readonly at: number; readonly found: boolean } {
  assert(leaves.length % LEAF_BYTES === 0, `a bucket of ${leaves.length} bytes is not whole`)
  let low = 0
  let high = leaves.length / LEAF_BYTES
  while (low < high) {
    const middle = (low + high) >> 1
    const order = compareAt(leaves, middle * LEAF_BYTES, keyHash, 0)
    if (order === 0) return { at: middle * LEAF_BYTES, found: true }
    if (order < 0) low = middle + 1
    else high = middle
  }
  return { at: low * LEAF_BYTES, found: false }
}

/** Whether the leaves are complete and strictly sorted. A bucket has only this one encoding, so the absence of a key can be proven. */
export function isSorted(leaves: Uint8Array): boolean {
  if (leaves.length % LEAF_BYTES !== 0) return false
  for (let at = LEAF_BYTES; at < leaves.length; at += LEAF_BYTES) {
    if (compareAt(leaves, at - LEAF_BYTES, leaves, at) >= 0) return false
  }
  return true
}

function compareAt(a: Uint8Array, aAt: number, b: Uint8Array, bAt: number): number {
  for (let i = 0; i < SLOT_BYTES; i++) {
    const difference = a[aAt + i]! - b[bAt + i]!
    if (difference !== 0) return difference
  }
  return 0
}
