/** Checks rows of the state tree that come from outside, from a peer (LE20) or in a backup (BK3), against a tree whose root is trusted. */
import { hashToBytes } from '../../../base/codec/hash-bytes.ts'
import { sameBytes } from '../../../base/codec/same-bytes.ts'
import type { Hash } from '../../../base/ids.ts'
import { SLOT_BYTES, slots } from '../../../base/merkle/hash-slots.ts'
import type { HashFunction } from '../../../base/step.ts'
import { childrenOf, FIRST_LOWER_ROW, isBranch, parentOf, type RowReader, rowHash } from './branch.ts'
import { LEAF_BYTES, valueHashIn } from './bucket.ts'
import { findBucket, levelStart, type StateTree, topHash } from './state-tree.ts'

export class CheckedRows {
  /** Of the rows that were accepted. */
  leaves = 0
  /** Rows that the tree and the accepted branches name, and that have not come yet. */
  missing: number
  readonly #hash: HashFunction
  readonly #tree: StateTree
  readonly #reader: RowReader
  #last = -1

  /** @param reader has the rows that were accepted */
  constructor(hash: HashFunction, tree: StateTree, reader: RowReader) {
    this.#hash = hash
    this.#tree = tree
    this.#reader = reader
    this.missing = this.#filled(slots(tree.nodes, levelStart(tree.depth), tree.buckets))
  }

  /** The hash of the row; null unless it is part of the tree. Rows must rise: then none counts twice, and a branch is checked before its children. */
  accept(row: number, content: Uint8Array): Uint8Array | null {
    const expected = row > this.#last && content.length > 0 ? this.#expected(row) : null
    const own = hashToBytes(rowHash(this.#hash, content))
    if (expected === null || !sameBytes(own, expected)) return null
    this.#last = row
    this.missing--
    if (isBranch(content)) this.missing += this.#filled(childrenOf(content))
    else this.leaves += content.length / LEAF_BYTES
    return own
  }

  /** When no row is missing. Null: the tree has no such key. */
  valueHash(keyHash: Hash): Hash | null {
    return valueHashIn(findBucket(this.#tree, this.#reader, keyHash).leaves, keyHash)
  }

  #expected(row: number): Uint8Array | null {
    if (row < FIRST_LOWER_ROW) return row < this.#tree.buckets ? topHash(this.#tree, row) : null
    const { parent, digit } = parentOf(row)
    const above = this.#reader.bucketLeaves(parent)
    return above !== null && isBranch(above) ? slots(childrenOf(above), digit, 1) : null
  }

  #filled(hashes: Uint8Array): number {
    let count = 0
    for (let slot = 0; slot < hashes.length / SLOT_BYTES; slot++) {
      if (!sameBytes(slots(hashes, slot, 1), this.#tree.emptyBucket)) count++
    }
    return count
  }
}
