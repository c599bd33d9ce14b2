/**
 * The hash tree over the application's state. The first bits of a key's hash choose one of a fixed number of rows: buckets, or branches with further rows
 * below them (`branch.ts`). Above these rows is a complete 16-ary tree in one flat array. A block changes each row and each node only once.
 */

import { assert } from '../../../base/assert.ts'
import { hashFromBytes, hashToBytes } from '../../../base/codec/hash-bytes.ts'
import type { Hash, Height } from '../../../base/ids.ts'
import type { LongWork } from '../../../base/long-work.ts'
import { hashIntoSlot, repeatSlot, SLOT_BYTES, slots, writeSlot } from '../../../base/merkle/hash-slots.ts'
import type { HashFunction } from '../../../base/step.ts'
import type { LeafChange } from '../store.ts'
import { SYSTEM_PREFIX } from '../types.ts'
import {
  type BucketWrite,
  childRow,
  childrenOf,
  digitAt,
  FANOUT,
  FIRST_LOWER_ROW,
  isBranch,
  NODE,
  RowChanges,
  type RowReader,
  type RowRules,
  readChild,
  readRow,
  SPLIT_ABOVE,
} from './branch.ts'
import { bucketHash, EMPTY_LEAVES, LEAF_BYTES } from './bucket.ts'

/** Fixed for each network, because the number is part of the genesis result. */
export const DEFAULT_BUCKETS = 65_536
/** LE51: so many further buckets may split with each block. */
const OPENED_IN_A_BLOCK = 16
const encoder = new TextEncoder()
/** Most keys fit here, which saves an allocation for each. */
const keyBytes = new Uint8Array(1_024)

/** The hashes of all nodes, level by level from the root in slot 0. Changed in place; `version` reveals an outdated reference. */
export interface StateTree extends RowRules {
  readonly buckets: number
  readonly nodes: Uint8Array
  version: number
}

/** The buckets of the fixed level that may split: those below `after`. Before the block it were those below `before`. */
export interface Opened {
  readonly before: number
  readonly after: number
}

/** Creates the tree from the hashes of the stored buckets; by default it is empty. `buckets` must be a power of 16. */
export function createStateTree(
  hash: HashFunction,
  buckets: number,
  stored: Iterable<readonly [bucket: number, hash: Uint8Array]> = [],
  splitAbove = SPLIT_ABOVE,
): StateTree {
  assert(buckets <= FIRST_LOWER_ROW, `${buckets} buckets: too many`)
  const depth = treeDepth(buckets)
  const nodes = new Uint8Array(levelStart(depth + 1) * SLOT_BYTES)
  const emptyBucket = bucketHash(hash, EMPTY_LEAVES)
  fillEmpty(hash, nodes, depth, emptyBucket)
  const tree: StateTree = { buckets, depth, nodes, emptyBucket: hashToBytes(emptyBucket), splitAbove, version: 0 }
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

/** LE51. @param first the first height with version 4 of the rules; null: there is none yet */
export function openedAt({ buckets }: StateTree, first: Height | null, height: Height): Opened {
  if (first === 1) return { before: buckets, after: buckets }
  const upTo = (last: number) =>
    first === null || last < first ? 0 : Math.min(buckets, (last - first + 1) * OPENED_IN_A_BLOCK)
  return { before: upTo(height - 1), after: upTo(height) }
}

/**
 * Applies `changes` to the tree, and returns the rows to store. A null value removes the key. The tree changes only after the last pause, so it can be
 * read meanwhile, and the work can be given up.
 * @param reads the stored values from which the changes follow. One that its leaf contradicts throws STORAGE_DAMAGED
 */
export function* changingState(
  hash: HashFunction,
  tree: StateTree,
  changes: Iterable<readonly [key: string, value: Uint8Array | null]>,
  reader: RowReader,
  opened: Opened,
  reads?: ReadonlyMap<string, Uint8Array | null>,
): LongWork<readonly BucketWrite[]> {
  const touched = new Map<number, LeafChange[]>()
  for (let bucket = opened.before; bucket < opened.after; bucket++) {
    if (topRow(tree, bucket, reader).length > tree.splitAbove * LEAF_BYTES) touched.set(bucket, [])
  }
  for (const [key, value] of changes) {
    const keyHash = hashKey(hash, key)
    const bucket = bucketOf(tree, keyHash)
    const before = key.startsWith(SYSTEM_PREFIX) ? undefined : reads?.get(key)
    const read = before === undefined ? undefined : { key, hash: before && hash(before) }
    const change = { keyHash: hashToBytes(keyHash), valueHash: value === null ? null : hash(value), read }
    const others = touched.get(bucket)
    if (others === undefined) touched.set(bucket, [change])
    else others.push(change)
    yield
  }
  const order = [...Uint32Array.from(touched.keys()).sort()]
  const rows = new RowChanges(hash, tree, reader)
  const writes: BucketWrite[] = []
  for (const bucket of order) {
    const before = topRow(tree, bucket, reader)
    writes.push(yield* rows.change(bucket, tree.depth, before, touched.get(bucket)!, bucket < opened.after))
    yield
  }
  const first = levelStart(tree.depth)
  for (const write of writes) tree.nodes.set(write.hash, (first + write.bucket) * SLOT_BYTES)
  rehash(hash, tree, order)
  tree.version++
  return writes.concat(rows.writes)
}

export function hashKey(hash: HashFunction, key: string): Hash {
  const { read, written } = encoder.encodeInto(key, keyBytes)
  return hash(read === key.length ? keyBytes.subarray(0, written) : encoder.encode(key))
}

/** The row of a key at the fixed level. Its number is the leading hex digits of the key's hash, one for each level. */
export function bucketOf(tree: { readonly depth: number }, keyHash: Hash): number {
  return tree.depth === 0 ? 0 : Number.parseInt(keyHash.slice(0, tree.depth), FANOUT)
}

export function topHash(tree: StateTree, bucket: number): Uint8Array {
  return slots(tree.nodes, levelStart(tree.depth) + bucket, 1)
}

/** The content of a row of the fixed level. */
export function topRow(tree: StateTree, bucket: number, reader: RowReader): Uint8Array {
  return readRow(tree, reader, bucket, topHash(tree, bucket))
}

/** The leaves of the bucket in which a key is or would be, and the children of each branch on the way to it, from the top down. */
export function findBucket(
  tree: StateTree,
  reader: RowReader,
  keyHash: Hash,
): { readonly leaves: Uint8Array; readonly branches: readonly Uint8Array[] } {
  const branches: Uint8Array[] = []
  const path = hashToBytes(keyHash)
  let row = bucketOf(tree, keyHash)
  let content = topRow(tree, row, reader)
  while (isBranch(content)) {
    const digit = digitAt(path, tree.depth + branches.length)
    branches.push(childrenOf(content))
    content = readChild(tree, reader, row, content, digit)
    row = childRow(row, digit)
  }
  return { leaves: content, branches }
}

/** The slot of the first node of a level. All levels above come before it. */
export function levelStart(level: number): number {
  return (FANOUT ** level - 1) / (FANOUT - 1)
}

/** The number of levels above the fixed one: 4 for 65,536 buckets. */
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
    const [first, children] = [levelStart(level), levelStart(level + 1)]
    for (const parent of parents) {
      hashIntoSlot(hash, tree.nodes, first + parent, NODE, slots(tree.nodes, children + parent * FANOUT, FANOUT))
    }
    below = parents
  }
}
