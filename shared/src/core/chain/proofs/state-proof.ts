/** Proves the value of one key, or its absence, against a state root. */
import { hashToBytes } from '../../../base/codec/hash-bytes.ts'
import type { Hash } from '../../../base/ids.ts'
import { SLOT_BYTES, slots, writeSlot } from '../../../base/merkle/hash-slots.ts'
import type { HashFunction } from '../../../base/step.ts'
import { digitAt, FANOUT, LOWER_LEVELS, type RowReader } from '../state/branch.ts'
import { bucketHash, isSorted, valueHashIn } from '../state/bucket.ts'
import {
  bucketOf,
  DEFAULT_BUCKETS,
  findBucket,
  hashKey,
  levelStart,
  nodeHash,
  type StateTree,
  treeDepth,
} from '../state/state-tree.ts'

/** LE52: the newest version of state proofs that this program verifies. Version 1 has exactly the levels of the unsplit tree. */
export const PROOF_VERSION = 2

/** The complete bucket of the key, and the 15 siblings (480 bytes) at each level above it, from the bottom up. */
export interface StateProof {
  readonly leaves: Uint8Array
  readonly siblings: readonly Uint8Array[]
}

export function proveState(hash: HashFunction, tree: StateTree, reader: RowReader, key: string): StateProof {
  const keyHash = hashKey(hash, key)
  const { leaves, branches } = findBucket(tree, reader, keyHash)
  const bucket = bucketOf(tree, keyHash)
  const fixed = Array.from({ length: tree.depth }, (_, depth) => {
    const node = Math.floor(bucket / FANOUT ** (tree.depth - depth))
    return slots(tree.nodes, levelStart(depth + 1) + node * FANOUT, FANOUT)
  })
  const path = hashToBytes(keyHash)
  const siblings = [...fixed, ...branches].map((children, depth) => without(children, digitAt(path, depth)))
  return { leaves: leaves.slice(), siblings: siblings.reverse() }
}

/** The version that a reader must know to verify all these proofs. */
export function versionOf(proofs: readonly { readonly state: Pick<StateProof, 'siblings'> }[]): 1 | 2 {
  return proofs.some(({ state }) => state.siblings.length > treeDepth(DEFAULT_BUCKETS)) ? 2 : 1
}

/**
 * Whether the state with this root has `value` at `key`; null: no value. Never throws, because proofs come from outside. The proof chooses the depth,
 * and only one fits: the key's hash chooses the way, and no node on it can pass for a bucket, nor the bucket for a node.
 */
export function verifyStateProof(
  hash: HashFunction,
  root: Hash,
  key: string,
  value: Uint8Array | null,
  { leaves, siblings }: StateProof,
  buckets: number = DEFAULT_BUCKETS,
): boolean {
  const branches = siblings.length - treeDepth(buckets)
  if (branches < 0 || branches > LOWER_LEVELS || !isSorted(leaves)) return false
  if (siblings.some((level) => level.length !== (FANOUT - 1) * SLOT_BYTES)) return false
  const keyHash = hashKey(hash, key)
  if (valueHashIn(leaves, keyHash) !== (value === null ? null : hash(value))) return false
  const path = hashToBytes(keyHash)
  let current = bucketHash(hash, leaves)
  for (const [above, level] of siblings.entries()) {
    current = nodeHash(hash, withChild(level, digitAt(path, siblings.length - 1 - above), current))
  }
  return current === root
}

function without(group: Uint8Array, child: number): Uint8Array {
  const rest = new Uint8Array((FANOUT - 1) * SLOT_BYTES)
  rest.set(slots(group, 0, child))
  rest.set(slots(group, child + 1, FANOUT - 1 - child), child * SLOT_BYTES)
  return rest
}

function withChild(siblings: Uint8Array, child: number, hash: Hash): Uint8Array {
  const group = new Uint8Array(FANOUT * SLOT_BYTES)
  group.set(slots(siblings, 0, child))
  writeSlot(group, child, hash)
  group.set(slots(siblings, child, FANOUT - 1 - child), (child + 1) * SLOT_BYTES)
  return group
}
