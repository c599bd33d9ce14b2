/**
 * LM4: the state of one height, for readers that take their time. SQLite cannot reuse its journal while a read transaction is open. So the transaction
 * lasts only until the state is in a file of its own. Rows come from the transaction until then, and from that file afterwards.
 * On a disk without room for the file, they come from the transaction for as long as the journal may grow.
 */
import { statfsSync, statSync, truncateSync } from 'node:fs'
import { dirname } from 'node:path'
import { DatabaseSync, type StatementSync } from 'node:sqlite'
import { setImmediate as nextIteration, setTimeout as sleep } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import type { Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { FIRST_LOWER_ROW } from '@baton/shared/core/chain/state/branch'

/** The keys between two others. */
export type KeyRange = readonly [after: string, end: string]
export type Rows<Key> = readonly (readonly [Key, Uint8Array])[]

export interface CopySettings {
  /** The database of the node. */
  readonly database: string
  /** Must not exist. Nothing depends on it after a crash, and the caller deletes it. */
  readonly file: string
  /** Of the entries that belong to the state, in rising order. */
  readonly ranges: readonly KeyRange[]
  /** The copy is given up when the journal of the node has grown by more. */
  readonly journalGrowthMax: number
}

/** Rows that are copied between two looks at the journal, the disk and the questions of readers. */
const STEP_ROWS = 1_000
/** Counted for each row, so that a page of very small ones stays within the number of values that a message may have. */
const ROW_BYTES = 16

const JOURNAL_LOOK_MS = 100

const ALL_NUMBERS: readonly [number, number] = [-1, Number.MAX_SAFE_INTEGER]
const OF_NODE = { buckets: 'node.buckets', state: 'node.state' }
/** Keys and values are copied apart, each in the order in which the node has stored it: no row costs a search. */
const OF_COPY = { buckets: 'main.buckets', state: 'keys JOIN contents USING (id)' }

export class StateCopy {
  readonly height: Height
  readonly #settings: CopySettings
  readonly #database: DatabaseSync
  #journalBytesMax: number
  #tables = OF_NODE

  constructor(settings: CopySettings) {
    this.#settings = settings
    this.#database = new DatabaseSync(settings.file)
    this.#database.exec(`
      PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF;
      CREATE TABLE keys (key TEXT PRIMARY KEY, id INTEGER NOT NULL) STRICT, WITHOUT ROWID;
      CREATE TABLE contents (id INTEGER PRIMARY KEY, value BLOB NOT NULL) STRICT;
      CREATE TABLE buckets (bucket INTEGER PRIMARY KEY, hash BLOB NOT NULL, leaves BLOB NOT NULL) STRICT;
    `)
    this.#database.prepare('ATTACH ? AS node').run(`${pathToFileURL(settings.database)}?mode=ro`)
    this.#database.exec('BEGIN')
    this.height = Number(this.#database.prepare('SELECT max(height) AS tip FROM node.blocks').get()?.tip) as Height
    this.#journalBytesMax = this.#journalBytes() + settings.journalGrowthMax
  }

  /** Copies the state, and lets go of the node's database. Never returns on a disk without room for that. @throws Error when the journal has grown too long */
  async fill(): Promise<void> {
    const parts = [
      ['buckets', 'bucket', 'bucket, hash, leaves FROM node.buckets', ALL_NUMBERS] as const,
      ['contents', 'rowid', 'rowid, value FROM node.state', ALL_NUMBERS] as const,
      ...this.#settings.ranges.map((range) => ['keys', 'key', 'key, rowid FROM node.state', range] as const),
    ]
    for (const [table, key, rows, range] of parts) {
      if (!(await this.#copy(table, key, rows, range))) return await this.#doWithout()
    }
    this.#database.exec('COMMIT; DETACH node')
    this.#tables = OF_COPY
  }

  /** A page of the rows of the tree above `after`. Hashes are those of the fixed level: its branches have the others. */
  buckets(column: 'hash' | 'leaves', after: number): Rows<number> {
    const select = `SELECT bucket, ${column} FROM ${this.#tables.buckets} WHERE bucket > ? AND bucket < ? ORDER BY bucket`
    return pageOf(this.#database.prepare(select).iterate(after, column === 'hash' ? FIRST_LOWER_ROW : ALL_NUMBERS[1]))
  }

  /** A page of the entries in these ranges. */
  entries(ranges: readonly KeyRange[]): Rows<string> {
    const select = `SELECT key, value FROM ${this.#tables.state} WHERE key > ? AND key < ? ORDER BY key`
    return pageOf(rowsIn(this.#database.prepare(select), ranges))
  }

  /** False when the disk has no room. */
  async #copy(table: string, key: string, rows: string, [first, end]: KeyRange | typeof ALL_NUMBERS): Promise<boolean> {
    const insert = this.#database.prepare(`
      INSERT INTO main.${table} SELECT ${rows} WHERE ${key} > ? AND ${key} < ? ORDER BY ${key} LIMIT ${STEP_ROWS}
    `)
    const last = this.#database.prepare(`SELECT max(${key}) AS last FROM main.${table}`)
    for (let after = first; ; after = last.get()!.last as string | number) {
      this.#checkJournal()
      const { free, size } = this.#disk()
      if (free < Math.min(size * LIMITS.indexFreePart, LIMITS.indexFreeBytes)) return false
      if (insert.run(after, end).changes < STEP_ROWS) return true
      await nextIteration()
    }
  }

  async #doWithout(): Promise<never> {
    // No later statement touches the file.
    truncateSync(this.#settings.file)
    this.#journalBytesMax = Math.min(this.#journalBytesMax, this.#journalBytes() + this.#disk().free / 2)
    for (; ; await sleep(JOURNAL_LOOK_MS)) this.#checkJournal(', and the disk has no room for a copy')
  }

  #checkJournal(when = ' before the state was copied'): void {
    if (this.#journalBytes() > this.#journalBytesMax) {
      throw new Error(`the journal of the database has grown too long${when}`)
    }
  }

  #journalBytes(): number {
    return statSync(`${this.#settings.database}-wal`).size
  }

  #disk(): { readonly free: number; readonly size: number } {
    const { bavail, blocks, bsize } = statfsSync(dirname(this.#settings.file))
    return { free: bavail * bsize, size: blocks * bsize }
  }
}

function* rowsIn(select: StatementSync, ranges: readonly KeyRange[]): Iterable<object> {
  for (const range of ranges) yield* select.iterate(...range)
}

/** @param rows with two columns */
function pageOf<Key extends number | string>(rows: Iterable<object>): Rows<Key> {
  const page: (readonly [Key, Uint8Array])[] = []
  let bytes = 0
  for (const row of rows) {
    const [key, value] = Object.values(row) as [Key, Uint8Array]
    page.push([key, value])
    bytes += (typeof key === 'string' ? key.length : 0) + value.length + ROW_BYTES
    if (bytes >= LIMITS.statePageBytes) break
  }
  return page
}
