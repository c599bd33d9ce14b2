/** What a node has stored: its tables, and over them the segments that the tables may lack. */
import type { DatabaseSync } from 'node:sqlite'
// The global function throws while an application runs (LE39), and an application reads the state.
import { setImmediate } from 'node:timers'
import type { Height, LogIndex } from '@baton/shared/base/ids'
import { compareKeys } from '@baton/shared/core/chain/state/key-order'
import type { ChainReader } from '@baton/shared/core/chain/store'
import type { LogEntry } from '@baton/shared/formats/log/types'
import { chainTables } from './chain-tables.ts'
import { logTable } from './log-table.ts'
import { promiseTable } from './promise-table.ts'
import type { Segment } from './segment.ts'

export interface StoredView extends ChainReader {
  /** Entries from `from` to `to` in order, one by one. */
  entries(from: number, to: number): Iterable<LogEntry>
  /** By name. @throws BatonError STORAGE_DAMAGED */
  promises(): ReadonlyMap<string, unknown>
}

export function tablesView(database: DatabaseSync, folder: string): StoredView {
  const log = logTable(database)
  return {
    ...chainTables(database),
    entries: (from, to) => (from > to ? [] : log.rows(from as LogIndex, to as LogIndex)),
    promises: promiseTable(database, folder).readAll,
  }
}

/**
 * The result is the same whether or not `tables` has the first of the segments, so a flush of it may end at any moment.
 * @param segments oldest first
 */
export function viewOver(tables: StoredView, segments: readonly Segment[]): StoredView {
  return segments.reduce(over, tables)
}

function over(below: StoredView, segment: Segment): StoredView {
  return {
    tip: () => Math.max(segment.tip, below.tip()) as Height,
    block: (height) => segment.block(height) ?? below.block(height),
    transaction: (id) => segment.transaction(id) ?? below.transaction(id),
    checkAbsent: (id) => below.checkAbsent?.(id),
    stateValue(key) {
      const value = segment.stateValue(key)
      return value === undefined ? below.stateValue(key) : value
    },
    statesBetween: (after, end, limit) => statesBetween(below, segment, after, end, limit),
    bucketLeaves: (bucket) => segment.bucketLeaves(bucket, below),
    bucketHashes() {
      const hashes = new Map(below.bucketHashes())
      for (const [bucket, hash] of segment.bucketHashes()) {
        if (segment.bucketLeaves(bucket, below) === null) hashes.delete(bucket)
        else hashes.set(bucket, hash)
      }
      return [...hashes].sort(([a], [b]) => a - b)
    },
    *entries(from, to) {
      const { kept } = segment
      yield* below.entries(Math.max(from, kept.from), Math.min(to, kept.to))
      yield* segment.entries(from, to)
    },
    promises: () => new Map([...below.promises(), ...segment.promises()]),
  }
}

function statesBetween(below: StoredView, segment: Segment, after: string, end: string, limit: number) {
  const rows: (readonly [key: string, value: Uint8Array])[] = []
  for (let from = after; ;) {
    const page = below.statesBetween(from, end, limit)
    // The keys of the segment count only as far as the page reaches.
    const last = page.length < limit ? undefined : page.at(-1)?.[0]
    const isInPage = (key: string) =>
      compareKeys(key, from) > 0 && (last === undefined ? compareKeys(key, end) < 0 : compareKeys(key, last) <= 0)
    const values = new Map<string, Uint8Array | null>(page)
    for (const key of segment.stateKeys()) if (isInPage(key)) values.set(key, segment.stateValue(key) ?? null)
    for (const [key, value] of [...values].sort(([a], [b]) => compareKeys(a, b))) {
      if (value !== null) rows.push([key, value])
    }
    if (last === undefined || rows.length >= limit) return rows.slice(0, limit)
    from = last
  }
}

/**
 * Keeps a read transaction open until the end of this iteration of the event loop. Outside a transaction, each read locks and unlocks the file, which
 * takes twice as long as the read. A longer transaction would hold up checkpoints.
 */
export class Snapshot {
  readonly #database: DatabaseSync
  #ending: NodeJS.Immediate | null = null

  constructor(database: DatabaseSync) {
    this.#database = database
  }

  /** Returns whether the transaction is a new one. */
  hold(): boolean {
    if (this.#ending !== null) return false
    // LE53: a call into a module can be stopped between these two lines. In the other order, nothing would end the transaction.
    this.#ending = setImmediate(this.release)
    this.#database.exec('BEGIN')
    return true
  }

  /** The next read sees the newest tables. */
  readonly release = (): void => {
    if (this.#ending === null) return
    clearImmediate(this.#ending)
    this.#ending = null
    if (this.#database.isOpen && this.#database.isTransaction) this.#database.exec('ROLLBACK')
  }
}
