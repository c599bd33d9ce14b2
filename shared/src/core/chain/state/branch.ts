/**
 * LE50: the rows of the state tree. A row is a bucket, or a branch: a bucket that was too full, and has become a node with 16 rows below it. The shape
 * follows from the leaves alone, so a branch with few leaves below it becomes a bucket again.
 */
import { assert } from '../../../base/assert.ts'
import { hashToBytes } from '../../../base/codec/hash-bytes.ts'
import { sameBytes } from '../../../base/codec/same-bytes.ts'
import { copyBytes, newBytes } from '../../../base/codec/small-bytes.ts'
import type { Hash } from '../../../base/ids.ts'
import { keepShape, UNUSED } from '../../../base/keep-shape.ts'
import type { LongWork } from '../../../base/long-work.ts'
import { SLOT_BYTES, slots } from '../../../base/merkle/hash-slots.ts'
import type { HashFunction } from '../../../base/step.ts'
import type { LeafChange, LedgerWrite } from '../store.ts'
import { bucketHash, bucketHashBytes, changeLeaves, EMPTY_LEAVES, LEAF_BYTES } from './bucket.ts'

export const FANOUT = 16
/** A bucket with more leaves splits. With five levels above it, its proof then has at most 4,960 bytes. */
export const SPLIT_ABOVE = 40
/** A bucket so far below the fixed level does not split. That is depth 12, where a chosen key gets only after 2^48 tries. Rows stay below 2^53. */
export const LOWER_LEVELS = 8
/** The rows of the fixed level have the numbers below this one. Each further level follows the one above it. */
export const FIRST_LOWER_ROW = 65_536
/** The prefix of every inner node. A branch is stored with it, so its length is not that of any bucket. */
export const NODE = Uint8Array.of(1)
const BRANCH_BYTES = NODE.length + FANOUT * SLOT_BYTES
const DIGITS = Array.from({ length: FANOUT }, (_, digit) => digit)

export type BucketWrite = Extract<LedgerWrite, { kind: 'bucket' }>
export interface RowReader {
  /** @param hash what the row must have, by the tree */
  bucketLeaves(row: number, hash?: Uint8Array): Uint8Array | null
}

export interface RowRules {
  /** Of the fixed level. */
  readonly depth: number
  /** The hash of a bucket without leaves. */
  readonly emptyBucket: Uint8Array
  readonly splitAbove: number
}

export function isBranch(content: Uint8Array): boolean {
  return content.length === BRANCH_BYTES && content[0] === NODE[0]
}

export function rowHash(hash: HashFunction, content: Uint8Array): Hash {
  return isBranch(content) ? hash(content) : bucketHash(hash, content)
}

/** The 16 hashes, as a view. */
export function childrenOf(branch: Uint8Array): Uint8Array {
  return branch.subarray(NODE.length)
}

export function childRow(row: number, digit: number): number {
  return FIRST_LOWER_ROW + FANOUT * row + digit
}

export function parentOf(row: number): { readonly parent: number; readonly digit: number } {
  return { parent: Math.floor((row - FIRST_LOWER_ROW) / FANOUT), digit: row % FANOUT }
}

/** The hex digit that chooses the child of a node at `depth`. @param at the offset of the key hash */
export function digitAt(keyHash: Uint8Array, depth: number, at = 0): number {
  const byte = keyHash[at + (depth >> 1)]!
  return depth % 2 === 0 ? byte >> 4 : byte & 15
}

/** The content of a row. Its hash shows whether it is empty, which saves a read. */
export function readRow({ emptyBucket }: RowRules, reader: RowReader, row: number, hash: Uint8Array): Uint8Array {
  if (sameBytes(hash, emptyBucket)) return EMPTY_LEAVES
  const content = reader.bucketLeaves(row, hash)
  assert(content !== null, `bucket ${row} is in the tree but not in the store`)
  return content
}

export function readChild(
  rules: RowRules,
  reader: RowReader,
  row: number,
  branch: Uint8Array,
  digit: number,
): Uint8Array {
  return readRow(rules, reader, childRow(row, digit), slots(childrenOf(branch), digit, 1))
}

/** The number of leaves in a row and below it. */
export function countLeaves(rules: RowRules, reader: RowReader, row: number, content: Uint8Array): number {
  if (!isBranch(content)) return content.length / LEAF_BYTES
  const below = (digit: number) =>
    countLeaves(rules, reader, childRow(row, digit), readChild(rules, reader, row, content, digit))
  return DIGITS.reduce((sum, digit) => sum + below(digit), 0)
}

/** Computes the rows that one block changes. A method returns the write of its own row, and adds those of the rows below it to `writes`. */
export class RowChanges {
  readonly writes: BucketWrite[] = []
  readonly #hash: HashFunction
  readonly #rules: RowRules
  readonly #reader: RowReader

  static {
    keepShape(new RowChanges(UNUSED, UNUSED, UNUSED))
  }

  constructor(hash: HashFunction, rules: RowRules, reader: RowReader) {
    this.#hash = hash
    this.#rules = rules
    this.#reader = reader
  }

  /** @param maySplit false for a bucket that the rules leave whole, however full it is */
  *change(
    row: number,
    depth: number,
    before: Uint8Array,
    changes: readonly LeafChange[],
    maySplit = true,
  ): LongWork<BucketWrite> {
    if (isBranch(before)) return yield* this.#changeBranch(row, depth, before, changes)
    const leaves = changeLeaves(before, changes)
    if (maySplit && this.#isTooFull(leaves, depth)) return yield* this.#split(row, depth, leaves)
    return { kind: 'bucket', bucket: row, leaves, hash: bucketHashBytes(this.#hash, leaves), changes }
  }

  *#changeBranch(
    row: number,
    depth: number,
    before: Uint8Array,
    changes: readonly LeafChange[],
  ): LongWork<BucketWrite> {
    const stored = (digit: number) => readChild(this.#rules, this.#reader, row, before, digit)
    const changed = new Map<number, BucketWrite>()
    for (const [digit, own] of Map.groupBy(changes, ({ keyHash }) => digitAt(keyHash, depth))) {
      changed.set(digit, yield* this.change(childRow(row, digit), depth + 1, stored(digit), own))
      yield
    }
    const mayShrink = changes.some(({ valueHash }) => valueHash === null)
    const merged = mayShrink ? this.#merged((digit) => changed.get(digit)?.leaves ?? stored(digit)) : null
    if (merged !== null) {
      for (const digit of DIGITS) this.writes.push(this.#whole(childRow(row, digit), EMPTY_LEAVES))
      return this.#whole(row, merged)
    }
    const branch = copyBytes(before)
    for (const [digit, write] of changed) this.#attach(branch, digit, write)
    return this.#whole(row, branch)
  }

  *#split(row: number, depth: number, leaves: Uint8Array): LongWork<BucketWrite> {
    const branch = newBytes(BRANCH_BYTES)
    branch.set(NODE)
    let end = 0
    for (const digit of DIGITS) {
      const start = end
      while (end < leaves.length && digitAt(leaves, depth, end) === digit) end += LEAF_BYTES
      const [child, own] = [childRow(row, digit), leaves.subarray(start, end)]
      if (own.length === 0) childrenOf(branch).set(this.#rules.emptyBucket, digit * SLOT_BYTES)
      else if (this.#isTooFull(own, depth + 1)) this.#attach(branch, digit, yield* this.#split(child, depth + 1, own))
      else this.#attach(branch, digit, this.#whole(child, own))
    }
    yield
    return this.#whole(row, branch)
  }

  /** The leaves of all children. Null when they are too many for one bucket, as those below a branch always are. */
  #merged(contentOf: (digit: number) => Uint8Array): Uint8Array | null {
    const all = new Uint8Array(this.#rules.splitAbove * LEAF_BYTES)
    let length = 0
    for (const digit of DIGITS) {
      const content = contentOf(digit)
      if (isBranch(content) || length + content.length > all.length) return null
      all.set(content, length)
      length += content.length
    }
    return all.subarray(0, length)
  }

  #isTooFull(leaves: Uint8Array, depth: number): boolean {
    return leaves.length > this.#rules.splitAbove * LEAF_BYTES && depth < this.#rules.depth + LOWER_LEVELS
  }

  #attach(branch: Uint8Array, digit: number, child: BucketWrite): void {
    childrenOf(branch).set(child.hash, digit * SLOT_BYTES)
    this.writes.push(child)
  }

  #whole(row: number, content: Uint8Array): BucketWrite {
    return { kind: 'bucket', bucket: row, leaves: content, hash: hashToBytes(rowHash(this.#hash, content)) }
  }
}
