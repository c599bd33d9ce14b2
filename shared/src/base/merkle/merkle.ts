/**
 * Merkle tree over a list (RFC 6962, section 2.1). Leaves and inner nodes are hashed with different prefixes, so that an inner node cannot be passed
 * off as a leaf. The last node of an odd level moves up unchanged.
 */
import { assert } from '../assert.ts'
import { hashFromBytes, hashToBytes } from '../codec/hash-bytes.ts'
import type { Hash } from '../ids.ts'
import type { LongWork } from '../long-work.ts'
import type { HashFunction } from '../step.ts'
import { hashIntoSlot, SLOT_BYTES, slots } from './hash-slots.ts'

const LEAF = Uint8Array.of(0)
const NODE = Uint8Array.of(1)
const NOTHING = new Uint8Array(0)

/** The sibling hashes, from the bottom up, that lead from leaf `index` of `size` leaves to the root. */
export interface InclusionProof {
  readonly index: number
  readonly size: number
  readonly path: readonly Hash[]
}

/** The root over the leaves in their order. For an empty list it is the hash of no bytes. */
export function merkleRoot(hash: HashFunction, leaves: readonly Uint8Array[]): Hash {
  if (leaves.length === 0) return hash(NOTHING)
  const level = leafLevel(hash, leaves)
  let size = leaves.length
  while (size > 1) size = levelUp(hash, level, size)
  return hashFromBytes(slots(level, 0, 1))
}

/** All levels from the leaves up to the root, with a slot for each node. With it any leaf can be proven without further hashing. */
export type MerkleTree = readonly Uint8Array[]

/** Hashes one leaf in each step. Calls `leafAt` in the order of the leaves, of which there must be at least one. */
export function* merkleTree(
  hash: HashFunction,
  size: number,
  leafAt: (index: number) => Uint8Array,
): LongWork<MerkleTree> {
  assert(size > 0, 'a tree has at least one leaf')
  let level = new Uint8Array(size * SLOT_BYTES)
  for (let i = 0; i < size; i++) {
    hashIntoSlot(hash, level, i, LEAF, leafAt(i))
    yield
  }
  const levels = [level]
  for (let below = size; below > 1;) {
    level = level.slice()
    below = levelUp(hash, level, below)
    level = level.slice(0, below * SLOT_BYTES)
    levels.push(level)
    yield
  }
  return levels
}

/** Proves that leaf `index` is in the tree. */
export function inclusionIn(tree: MerkleTree, index: number): InclusionProof {
  const size = tree[0]!.length / SLOT_BYTES
  assert(index >= 0 && index < size, `no leaf ${index} among ${size}`)
  const path: Hash[] = []
  let at = index
  for (const level of tree) {
    const sibling = at ^ 1
    if (sibling < level.length / SLOT_BYTES) path.push(hashFromBytes(slots(level, sibling, 1)))
    at >>= 1
  }
  return { index, size, path }
}

/** Whether `proof` leads from `leaf` to `root`. Never throws, because proofs come from outside. */
export function verifyInclusion(hash: HashFunction, root: Hash, leaf: Uint8Array, proof: InclusionProof): boolean {
  const { index, path } = proof
  if (!Number.isSafeInteger(index) || !Number.isSafeInteger(proof.size) || index < 0 || index >= proof.size)
    return false
  if (!path.every((step) => /^[0-9a-f]{64}$/.test(step))) return false
  let current = hash(LEAF, leaf)
  let at = index
  let used = 0
  for (let size = proof.size; size > 1; size = Math.ceil(size / 2)) {
    const siblingAt = at % 2 === 0 ? at + 1 : at - 1
    if (siblingAt < size) {
      const sibling = path[used++]
      if (sibling === undefined) return false
      current = at % 2 === 0 ? nodeHash(hash, current, sibling) : nodeHash(hash, sibling, current)
    }
    at = Math.floor(at / 2)
  }
  return used === path.length && current === root
}

function nodeHash(hash: HashFunction, left: Hash, right: Hash): Hash {
  return hash(NODE, hashToBytes(left), hashToBytes(right))
}

function leafLevel(hash: HashFunction, leaves: readonly Uint8Array[]): Uint8Array {
  const level = new Uint8Array(leaves.length * SLOT_BYTES)
  for (let i = 0; i < leaves.length; i++) hashIntoSlot(hash, level, i, LEAF, leaves[i]!)
  return level
}

/** Replaces a level of `size` nodes with the level above it, in place. Returns the size of the new level. */
function levelUp(hash: HashFunction, level: Uint8Array, size: number): number {
  const pairs = size >> 1
  for (let i = 0; i < pairs; i++) hashIntoSlot(hash, level, i, NODE, slots(level, 2 * i, 2))
  if (size % 2 === 0) return pairs
  level.copyWithin(pairs * SLOT_BYTES, (size - 1) * SLOT_BYTES, size * SLOT_BYTES)
  return pairs + 1
}
