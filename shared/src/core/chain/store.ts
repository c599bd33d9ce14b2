/** What the chain writes to the storage of a node, and reads from it. */

import type { Hash, Height } from '../../base/ids.ts'
import type { LogBase } from '../../formats/log/types.ts'

export interface LeafChange {
  readonly keyHash: Uint8Array
  /** Null removes the key. */
  readonly valueHash: Hash | null
  /** HI3: the entry as the block has read it, which the leaf must confirm. */
  readonly read?: { readonly key: string; readonly hash: Hash | null } | undefined
}

/** Writes derived from decided blocks. They are committed with the next promise and need no fsync of their own. */
export type LedgerWrite =
  | {
      readonly kind: 'block'
      readonly height: Height
      readonly hash: Hash
      readonly bytes: Uint8Array
      readonly certificate: Uint8Array
      readonly result: Hash
    }
  | {
      readonly kind: 'transaction'
      readonly id: Hash
      readonly height: Height
      readonly index: number
      readonly receipt: Uint8Array
    }
  | { readonly kind: 'state'; readonly key: string; readonly value: Uint8Array | null }
  /** A row of the state tree: the sorted leaves of a bucket, or a branch (`branch.ts`). `changes`, if given, lead to the leaves from the stored ones. */
  | {
      readonly kind: 'bucket'
      readonly bucket: number
      readonly leaves: Uint8Array
      readonly hash: Uint8Array
      readonly changes?: readonly LeafChange[]
    }
  /** RT2: this and the next kind may take effect later. Readers go by `firstBlock`. */
  | { readonly kind: 'dropBlock'; readonly height: Height }
  /** Of transactions at this height: `kept` lose their receipts, and `gone` their rows. Both are ids, one after the other. */
  | { readonly kind: 'dropReceipts'; readonly height: Height; readonly kept: Uint8Array; readonly gone: Uint8Array }
  /** Delete entries up to `base.index` and keep the base (GU6). */
  | { readonly kind: 'compact'; readonly base: LogBase }

/** Reads for execution and proofs. Synchronous; they see every write applied before. */
export interface ChainReader {
  stateValue(key: string): Uint8Array | null
  /** Entries with `after < key < end` in the order of their UTF-8 bytes, at most `limit`. */
  statesBetween(after: string, end: string, limit: number): readonly (readonly [key: string, value: Uint8Array])[]
  bucketLeaves(bucket: number): Uint8Array | null
  /** Hashes of the non-empty rows of the fixed level, read at start-up. */
  bucketHashes(): Iterable<readonly [bucket: number, hash: Uint8Array]>
  transaction(id: Hash): { readonly height: Height; readonly index: number; readonly receipt: Uint8Array } | null
  /** HI3: before a client relies on null from `transaction`. A store in memory needs no such check. @throws BatonError STORAGE_DAMAGED */
  checkAbsent?(id: Hash): void
  block(
    height: Height,
  ): { readonly hash: Hash; readonly bytes: Uint8Array; readonly certificate: Uint8Array; readonly result: Hash } | null
  /** Height of the last executed block, 0 before the first. */
  tip(): Height
}
