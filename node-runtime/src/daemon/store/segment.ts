/**
 * The writes of a node between two flushes, with an index that finds the newest row of each key. Objects in place of the rows would take more memory,
 * and live long enough to burden the collector.
 */
import type { Hash, Height } from '@baton/shared/base/ids'
import { FIRST_LOWER_ROW } from '@baton/shared/core/chain/state/branch'
import type { ChainReader } from '@baton/shared/core/chain/store'
import type { LogBase, LogEntry } from '@baton/shared/formats/log/types'
import { type PromisedWrite, promiseOf } from './promise-table.ts'
import { type BucketChange, type BucketWrite, leavesAfter, type RedoWrite, Rows } from './rows.ts'

/** What a key costs in an index. */
const INDEX_BYTES = 100
const NO_ENTRIES = { first: Number.MAX_SAFE_INTEGER, last: -1 } as const

export class Segment {
  readonly #rows = new Rows()
  readonly #entries = new Map<number, number>()
  readonly #blocks = new Map<number, number>()
  readonly #transactions = new Map<Hash, number>()
  readonly #state = new Map<string, number>()
  /** The rows of each bucket since it was last written whole, and its leaves after them if a change has brought those along. */
  readonly #buckets = new Map<
    number,
    { readonly rows: number[]; readonly isWhole: boolean; leaves: Uint8Array | null }
  >()
  #leafBytes = 0
  /** Rows by name. */
  readonly #promises = new Map<string, number>()
  #base: LogBase | null = null
  #keptUpTo = Number.MAX_SAFE_INTEGER
  #entryRange: { readonly first: number; readonly last: number } = NO_ENTRIES
  #tip = 0

  /** Bytes of the rows. */
  get length(): number {
    return this.#rows.length
  }

  /** Bytes of memory, roughly, and so a measure of the work of its flush. */
  get size(): number {
    const keys = this.#transactions.size + this.#state.size + 2 * this.#buckets.size
    return this.#rows.length + this.#leafBytes + keys * INDEX_BYTES
  }

  /** Valid until the next change. */
  bytesFrom(start: number): Uint8Array {
    return this.#rows.bytesFrom(start)
  }

  /** A row replaces any earlier one with its key. */
  add(write: RedoWrite): void {
    this.#note(write, this.#rows.add(write))
  }

  /** Adds rows from a redo file. */
  addRows(rows: Buffer): void {
    for (const [write, at] of this.#rows.addAll(rows)) this.#note(write, at)
  }

  free(): void {
    this.#rows.free()
  }

  /** 0 without a block. */
  get tip(): Height {
    return this.#tip as Height
  }

  block(height: Height): ReturnType<ChainReader['block']> {
    const at = this.#blocks.get(height)
    if (at === undefined) return null
    const { hash, bytes, certificate, result } = this.#read<'block'>(at)
    return { hash, bytes, certificate, result }
  }

  transaction(id: Hash): ReturnType<ChainReader['transaction']> {
    const at = this.#transactions.get(id)
    if (at === undefined) return null
    const { height, index, receipt } = this.#read<'transaction'>(at)
    return { height, index, receipt }
  }

  /** Null: it was removed. Undefined: it was not written. */
  stateValue(key: string): Uint8Array | null | undefined {
    const at = this.#state.get(key.toWellFormed())
    return at === undefined ? undefined : this.#read<'state'>(at).value
  }

  stateKeys(): Iterable<string> {
    return this.#state.keys()
  }

  /** @param below the chain before this segment, or with it */
  bucketLeaves(bucket: number, below: Pick<ChainReader, 'bucketLeaves'>): Uint8Array | null {
    const known = this.#buckets.get(bucket)
    if (known === undefined) return below.bucketLeaves(bucket)
    const after = (before: Uint8Array | null, at: number) => leavesAfter(this.#readBucket(at), () => before)
    const leaves = known.leaves ?? known.rows.reduce(after, known.isWhole ? null : below.bucketLeaves(bucket))
    return leaves?.length === 0 ? null : leaves
  }

  /** Of the rows of the fixed level that were written, also of those that are empty now. */
  *bucketHashes(): Iterable<readonly [bucket: number, hash: Uint8Array]> {
    for (const [bucket, { rows }] of this.#buckets) {
      if (bucket < FIRST_LOWER_ROW) yield [bucket, this.#readBucket(rows.at(-1)!).hash]
    }
  }

  /** The entries from before this segment that are still in the log. */
  get kept(): { readonly from: number; readonly to: number } {
    const to = Math.min(this.#keptUpTo, this.#entryRange.first - 1)
    return { from: this.#base === null ? 0 : this.#base.index + 1, to }
  }

  *entries(from: number, to: number): Iterable<LogEntry> {
    const { first, last } = this.#entryRange
    for (let index = Math.max(from, first); index <= Math.min(to, last); index++) {
      const at = this.#entries.get(index)
      if (at !== undefined) yield this.#read<'entry'>(at).entry
    }
  }

  /** Values by name. */
  *promises(): Iterable<readonly [string, unknown]> {
    for (const at of this.#promises.values()) yield promiseOf(this.#rows.read(at) as PromisedWrite)
  }

  #note(write: RedoWrite, at: number): void {
    switch (write.kind) {
      case 'transaction':
        this.#transactions.set(write.id, at)
        break
      case 'state':
        // UTF-8 has U+FFFD for a lone surrogate, in a row and in SQLite.
        this.#state.set(write.key.toWellFormed(), at)
        break
      case 'bucket':
      case 'bucketChange':
        this.#noteBucket(write, at)
        break
      case 'block':
        this.#blocks.set(write.height, at)
        this.#tip = Math.max(this.#tip, write.height)
        break
      case 'dropBlock':
      case 'dropReceipts':
        break
      case 'entry':
        this.#entries.set(write.entry.index, at)
        this.#widenRange(write.entry.index)
        break
      case 'truncate':
        this.#truncate(write.after)
        break
      case 'resetLog':
      case 'compact':
        if (write.kind === 'resetLog') this.#truncate(-1)
        this.#base = write.base
        this.#keepEntries(write.base.index + 1, Number.MAX_SAFE_INTEGER)
        this.#promises.set(promiseOf(write)[0], at)
        break
      default:
        this.#promises.set(promiseOf(write)[0], at)
    }
  }

  #noteBucket(write: BucketWrite | BucketChange, at: number): void {
    // A write without changes may come from a file, and point into memory that is used again.
    const leaves = write.kind === 'bucket' && write.changes !== undefined ? write.leaves : null
    const known = this.#buckets.get(write.bucket)
    this.#leafBytes += (leaves?.length ?? 0) - (known?.leaves?.length ?? 0)
    // The tables may have this segment already, and a branch where earlier changes would need leaves.
    const isWhole = write.changes === undefined
    if (known === undefined || isWhole) this.#buckets.set(write.bucket, { rows: [at], isWhole, leaves })
    else {
      known.rows.push(at)
      known.leaves = leaves
    }
  }

  #truncate(after: number): void {
    this.#keptUpTo = Math.min(this.#keptUpTo, after)
    this.#keepEntries(0, after)
  }

  #keepEntries(from: number, to: number): void {
    this.#entryRange = NO_ENTRIES
    for (const index of this.#entries.keys()) {
      if (index < from || index > to) this.#entries.delete(index)
      else this.#widenRange(index)
    }
  }

  #widenRange(index: number): void {
    const { first, last } = this.#entryRange
    this.#entryRange = { first: Math.min(first, index), last: Math.max(last, index) }
  }

  #read<Kind extends RedoWrite['kind']>(at: number): Extract<RedoWrite, { readonly kind: Kind }> {
    return this.#rows.read(at) as never
  }

  #readBucket(at: number): BucketWrite | BucketChange {
    return this.#read<'bucket' | 'bucketChange'>(at)
  }
}
