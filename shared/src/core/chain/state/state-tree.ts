/**
 * The hash tree over the application's state. The first bits of a key's hash choose one of a fixed number of buckets. Above the buckets is a complete
 * 16-ary tree in one flat array. A block changes each bucket that it touches, and each node above, only once.
 */
import { assert } from '../../../base/assert.ts'
import { hashFromBytes, hashToBytes } from '../../../base/codec/hash-bytes.ts'
import { sameBytes } from '../../../base/codec/same-bytes.ts'
import type { Hash } from '../../../base/ids.ts'
import type { LongWork } from '../../../base/long-work.ts'
import { repeatSlot, SLOT_BYTES, slots, writeSlot } from '../../../base/merkle/hash-slots.ts'
import type { HashFunction } from '../../../base/step.ts'
import type { ChainReader, LeafChange, LedgerWrite } from '../store.ts'
import { bucketHash, changeLeaves, EMPTY_LEAVES } from './bucket.ts'

export const FANOUT = 16
/** Fixed for each network, because the number is part of the genesis result. */
export const DEFAULT_BUCKETS = 65_536
const NODE = Uint8Array.of(1)
const encoder = new TextEncoder()
/** Most keys fit here, which saves an allocation for each. */
const keyBytes = new Uint8Array(1_024)

/** The hashes of all nodes, level by level from the root in slot 0. Changed in place; `version` reveals an outdated reference. */
export interface StateTree {
  readonly buckets: number
  /** Levels of inner nodes above the buckets. */
  readonly depth: number
  readonly nodes: Uint8Array
  readonly emptyBucket: Uint8Array
  version: number
}

export type BucketWrite = Extract<LedgerWrite, { kind: 'bucket' }>

/** Creates the tree from the hashes of the stored buckets; by default it is empty. `buckets` must be a power of 16. */
export function createStateTree(
  hash: HashFunction,
  buckets: number,
  stored: Iterable<readonly [bucket: number, hash: Uint8Array]> = [],
): StateTree {
  const depth = treeDepth(buckets)
  const nodes = new Uint8Array(levelStart(depth + 1) * SLOT_BYTES)
  const emptyBucket = bucketHash(hash, EMPTY_LEAVES)
  fillEmpty(hash, nodes, depth, emptyBucket)
  const tree: StateTree = { buckets, depth, nodes, emptyBucket: hashToBytes(emptyBucket), version: 0 }
  const touched: number[] = []
  for (const [bucket, bytes] of stored) {
    assert(bucket >= 0 && bucket < buckets && bytes.length === SLOT_BYTES, `bucket ${bucket} does not fit the tree`)
    nodes.set(bytes, (levelStart(depth) + bucket) * SLOT_BYTES)
    touched.push(bucket)
  }
  rehash(hash, tree, touched)
  return tree
}

export function stateRoot(tree: StateTree): Hash {
  return hashFromBytes(slots(tree.nodes, 0, 1))
}

/**
 * Applies `changes` to the tree, and returns the buckets to store. A null value removes the key. The tree changes only after the last pause, so it can be
 * read meanwhile, and the work can be given up.
 */
export function* changingState(
  hash: HashFunction,
  tree: StateTree,
  changes: Iterable<readonly [key: string, value: Uint8Array | null]>,
  reader: Pick<ChainReader, 'bucketLeaves'>,
): LongWork<readonly BucketWrite[]> {
  const touched = new Map<number, LeafChange[]>()
  for (const [key, value] of changes) {
    const keyHash = hashKey(hash, key)
    const bucket = bucketOf(tree, keyHash)
    const change = { keyHash: hashToBytes(keyHash), valueHash: value === null ? null : hash(value) }
    const others = touched.get(bucket)
    if (others === undefined) touched.set(bucket, [change])
    else others.push(change)
    yield
  }
  const order = [...Uint32Array.from(touched.keys()).sort()]
  const writes: BucketWrite[] = []
  for (const bucket of order) {
    const changes = touched.get(bucket)!
    const leaves = changeLeaves(leavesOf(tree, bucket, reader), changes)
    writes.push({ kind: 'bucket', bucket, leaves, hash: hashToBytes(bucketHash(hash, leaves)), changes })
    yield
  }
  const first = levelStart(tree.depth)
  for (const write of writes) tree.nodes.set(write.hash, (first + write.bucket) * SLOT_BYTES)
  rehash(hash, tree, order)
  tree.version++
  return writes
}

export function hashKey(hash: HashFunction, key: string): Hash {
  const { read, written } = encoder.encodeInto(key, keyBytes)
  return hash(read === key.length ? keyBytes.subarray(0, written) : encoder.encode(key))
}

/** The bucket of a key. Its number is the leading hex digits of the key's hash, one for each level. */
export function bucketOf(tree: { readonly depth: number }, keyHash: Hash): number {
  return tree.depth === 0 ? 0 : Number.parseInt(keyHash.slice(0, tree.depth), FANOUT)
}

/** The stored leaves of a bucket. The tree shows whether it is empty, which saves a read. */
export function leavesOf(tree: StateTree, bucket: number, reader: Pick<ChainReader, 'bucketLeaves'>): Uint8Array {
  const stored = slots(tree.nodes, levelStart(tree.depth) + bucket, 1)
  if (sameBytes(stored, tree.emptyBucket)) return EMPTY_LEAVES
  const leaves = reader.bucketLeaves(bucket)
  assert(leaves !== null, `bucket ${bucket} is in the tree but not in the store`)
  return leaves
}

/** The slot of the first node of a level. All levels above come before it. */
export function levelStart(level: number): number {
  return (FANOUT ** level - 1) / (FANOUT - 1)
}

/** The number of levels above the buckets: 4 for 65,536 buckets. */
export function treeDepth(buckets: number): number {
  const depth = Math.round(Math.log(buckets) / Math.log(FANOUT))
  assert(depth >= 1 && FANOUT ** depth === buckets, `${buckets} buckets: not a power of ${FANOUT}`)
  return depth
}

export function nodeHash(hash: HashFunction, children: Uint8Array): Hash {
  return hash(NODE, children)
}

function fillEmpty(hash: HashFunction, nodes: Uint8Array, depth: number, emptyBucket: Hash): void {
  let empty = emptyBucket
  for (let level = depth; level >= 0; level--) {
    const start = levelStart(level)
    writeSlot(nodes, start, empty)
    repeatSlot(nodes, start, levelStart(level + 1) - start)
    if (level > 0) empty = nodeHash(hash, slots(nodes, start, FANOUT))
  }
}

/** Updates the nodes above `buckets`, which must be sorted. */
function rehash(hash: HashFunction, tree: StateTree, buckets: readonly number[]): void {
  let below = buckets
  for (let level = tree.depth - 1; level >= 0; level--) {
    const parents: number[] = []
    for (const child of below) {
      const parent = Math.floor(child / FANOUT)
      if (parents.at(-1) !== parent) parents.push(parent)
    }
    const children = levelStart(level + 1)
    for (const parent of parents) {
      writeSlot(
        tree.nodes,
        levelStart(level) + parent,
        nodeHash(hash, slots(tree.nodes, children + parent * FANOUT, FANOUT)),
      )
    }
    below = parents
  }
}
