/**
 * The index that finds transactions by sender, account and key: a database of its own beside that of the node. It only repeats what the blocks have,
 * so it may be lost or deleted at any time, and no commit of the node waits for it.
 *
 * It is divided into parts of consecutive transactions. A search visits them from the newest to the oldest and sorts within one part only, so it never
 * has to sort a long chain. New rows all go into the last part, so that few pages change.
 */

import { existsSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { crc32 } from 'node:zlib'
import type { Hash, Height } from '@baton/shared/base/ids'
import { isDamaged } from '../../platform/files/storage-error.ts'

/** `next` is built beside an index that lacks the earlier blocks, and then takes its place. */
const FILES = { current: 'index.db', next: 'index-next.db' } as const
export type IndexName = keyof typeof FILES
/** Raise it when the rows get another meaning: an index of another format is made anew. */
const FORMAT = 5
const CACHE_KIB = 4_096

/** Primes, so that each bit of a number counts. */
const [PLACE_MODULUS, PART_MODULUS] = [251, 4_294_967_291]
const NO_TERM = new Uint8Array()

/** It must be made anew. */
export class UnusableIndex extends Error {}

/** How far the index reaches. */
export interface Indexed {
  /** The block with which it begins. */
  readonly first: Height
  /** The last block that is in it completely, and its hash. */
  readonly height: Height
  readonly hash: Hash | null
  /** The place at which the last part begins, and the number of transactions in it. */
  readonly part: number
  readonly size: number
  /** It has once had all blocks of the node. */
  readonly hasReachedTip: boolean
}

/** `term` names a sender, an account or a key; `at` is the place of the transaction. */
export interface IndexRow {
  readonly term: Uint8Array
  readonly at: number
}

/** Terms from `first` to before `end`, at places before `before`. */
export interface IndexRange {
  readonly first: Uint8Array
  readonly end: Uint8Array
  readonly before: number
}

export interface IndexFile {
  /** Null: it is new. */
  readonly indexed: Indexed | null
  /** Adds rows to a part. They can be found at once, and survive a crash after `commit`. */
  add(part: number, rows: readonly IndexRow[]): void
  commit(indexed: Indexed): void
  /** The newest part that begins before this place; null when there is none. */
  partBefore(at: number): number | null
  /** Removes the oldest part if it ends before this place. Returns whether it did. */
  dropPartBefore(at: number): boolean
  /** Places in this part, the highest first. */
  find(part: number, range: IndexRange, limit: number): readonly number[]
  /** The size of the file, and how much of that is free pages. */
  space(): { readonly bytes: number; readonly unused: number }
  /** Discards what is not committed. */
  close(): void
}

const TABLES = `
  CREATE TABLE IF NOT EXISTS indexed (
    only INTEGER PRIMARY KEY CHECK (only = 1), first INTEGER NOT NULL, height INTEGER NOT NULL, hash TEXT,
    part INTEGER NOT NULL, size INTEGER NOT NULL, has_reached_tip INTEGER NOT NULL, sum INTEGER NOT NULL
  ) STRICT;
  CREATE TABLE IF NOT EXISTS found (
    part INTEGER NOT NULL, term BLOB NOT NULL, at INTEGER NOT NULL, sum INTEGER NOT NULL, PRIMARY KEY (part, term, at)
  ) STRICT, WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS parts (part INTEGER PRIMARY KEY, total INTEGER NOT NULL) STRICT;
  PRAGMA user_version = ${FORMAT};
`

/**
 * Opens the index, or begins a new one in place of one that is damaged or has another format. Throws errors of SQLite.
 * @param pagesMax pages of 4 KiB that it may take; more is like a full disk
 */
export function openIndexFile(folder: string, name: IndexName, pagesMax?: number): IndexFile {
  const path = join(folder, FILES[name])
  try {
    const file = openAs(path, pagesMax)
    if (file !== null) return file
  } catch (error) {
    // SQLITE_ERROR: a statement does not fit the stored definition of a table.
    if (!isDamaged(error) && !(error instanceof UnusableIndex) && Object(error).errcode !== 1) throw error
  }
  deleteDatabase(path)
  return openAs(path, pagesMax)!
}

export function hasIndexFile(folder: string): boolean {
  return existsSync(join(folder, FILES.current))
}

export function deleteIndexFiles(folder: string): void {
  for (const file of Object.values(FILES)) deleteDatabase(join(folder, file))
}

/** Both must be closed. */
export function adoptNextIndex(folder: string): void {
  deleteDatabase(join(folder, FILES.current))
  renameSync(join(folder, FILES.next), join(folder, FILES.current))
  deleteDatabase(join(folder, FILES.next))
}

function deleteDatabase(path: string): void {
  for (const end of ['', '-wal', '-shm']) rmSync(`${path}${end}`, { force: true })
}

/** Null: the file has another format. */
function openAs(path: string, pagesMax?: number): IndexFile | null {
  const database = new DatabaseSync(path)
  try {
    // NORMAL: after a power failure the index is older, but whole. EXCLUSIVE: no memory is shared through a file, which could not grow on a full disk.
    database.exec('PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;')
    database.exec(`PRAGMA cache_size = -${CACHE_KIB};`)
    const format = Number(database.prepare('PRAGMA user_version').get()?.user_version)
    if (format !== FORMAT && format !== 0) {
      database.close()
      return null
    }
    if (pagesMax !== undefined) database.exec(`PRAGMA max_page_count = ${pagesMax}`)
    if (format === 0) database.exec(`BEGIN; ${TABLES} COMMIT;`)
    return fileOver(database)
  } catch (error) {
    database.close()
    throw error
  }
}

function fileOver(database: DatabaseSync): IndexFile {
  const select = database.prepare(
    'SELECT first, height, hash, part, size, has_reached_tip AS hasReachedTip, sum FROM indexed',
  )
  const replace = database.prepare(
    'REPLACE INTO indexed (only, first, height, hash, part, size, has_reached_tip, sum) VALUES (1, ?, ?, ?, ?, ?, ?, ?)',
  )
  const insert = database.prepare('INSERT OR IGNORE INTO found (part, term, at, sum) VALUES (?, ?, ?, ?)')
  const endsAt = database.prepare('SELECT min(part) AS part FROM found WHERE part > (SELECT min(part) FROM found)')
  const remove = ['found', 'parts'].map((table) => database.prepare(`DELETE FROM ${table} WHERE part < ?`))
  const addTotal = database.prepare(
    'INSERT INTO parts VALUES (?, ?) ON CONFLICT DO UPDATE SET total = total + excluded.total',
  )
  const listed = database.prepare('SELECT max(part) AS part FROM parts WHERE part < ?')
  const hasTotal = database.prepare(
    'SELECT 1 WHERE (SELECT total FROM parts WHERE part = ?1) IS (SELECT sum(sum) FROM found WHERE part = ?1)',
  )
  /** The checksums of new rows, added up by part, and the parts whose rows this process has added up. */
  const [added, whole] = [new Map<number, number>(), new Set<number>()]
  function storeTotals(): void {
    for (const [part, total] of added) addTotal.run(part, total)
    added.clear()
  }
  const row = (where: string) =>
    database.prepare(`SELECT part, term, at, sum FROM found WHERE ${where} LIMIT 1`, { returnArrays: true })
  const above = row('(part, term) >= (?, ?) ORDER BY part, term, at')
  const below = row('(part, term) < (?, ?) ORDER BY part DESC, term DESC, at DESC')
  // A damaged place and the last row of the range sort first.
  const search = database.prepare(
    `SELECT DISTINCT CASE
       WHEN at % ${PLACE_MODULUS} <> sum % 256 THEN 'wrong' WHEN at = :lastAt AND term = :lastTerm THEN 'last' WHEN at < :before THEN at
     END AS place FROM found WHERE part = :part AND term >= :first AND term < :end ORDER BY place DESC LIMIT :limit + 1`,
  )
  const space = database.prepare(
    'SELECT page_count * page_size AS bytes, freelist_count * page_size AS unused FROM pragma_page_count, pragma_freelist_count, pragma_page_size',
  )
  /** HI3: the last row before this term. A damaged row that misleads SQLite's binary search ends up beside its result, so both sides are checked. */
  function rowBefore(part: number, term: Uint8Array): Row | undefined {
    checked(above.get(part, term))
    return checked(below.get(part, term))
  }
  const stored = select.get() as (Indexed & { readonly sum: number }) | undefined
  if (stored !== undefined && stored.sum !== reachSum(stored)) throw new UnusableIndex('it is damaged')
  return {
    indexed: stored === undefined ? null : { ...stored, hasReachedTip: Boolean(stored.hasReachedTip) },
    add(part, rows) {
      if (!database.isTransaction) database.exec('BEGIN IMMEDIATE')
      for (const { term, at } of rows) {
        const sum = rowSum(part, term, at)
        if (insert.run(part, term, at, sum).changes > 0) added.set(part, (added.get(part) ?? 0) + sum)
      }
    },
    commit(indexed) {
      const { first, height, hash, part, size, hasReachedTip } = indexed
      if (!database.isTransaction) database.exec('BEGIN IMMEDIATE')
      replace.run(first, height, hash, part, size, Number(hasReachedTip), reachSum(indexed))
      storeTotals()
      database.exec('COMMIT')
    },
    partBefore(at) {
      storeTotals()
      const part = rowBefore(at, NO_TERM)?.[0] ?? null
      if (part !== listed.get(at)!.part) throw new UnusableIndex('it is damaged')
      return part
    },
    dropPartBefore(at) {
      const end = (endsAt.get()?.part ?? null) as number | null
      if (end === null || end > at) return false
      if (!database.isTransaction) database.exec('BEGIN IMMEDIATE')
      storeTotals()
      for (const statement of remove) statement.run(end)
      return true
    },
    find(part, { first, end, before }, limit) {
      // Damage to the header of a page hides whole rows, which no row can show. So the first search of a part adds up all of them.
      storeTotals()
      if (!whole.has(part) && hasTotal.get(part) === undefined) throw new UnusableIndex('it is damaged')
      whole.add(part)
      const [ofPart, lastTerm = NO_TERM, lastAt = 0] = rowBefore(part, end) ?? []
      if (ofPart !== part || Buffer.compare(lastTerm, first) < 0) return []
      rowBefore(part, first)
      const [mark, ...places] = search
        .all({ part, first, end, before, limit, lastTerm, lastAt })
        .map(({ place }) => place)
      // A damaged term ends the scan before the last row.
      if (mark !== 'last') throw new UnusableIndex('it is damaged')
      const all = new Set([...places, lastAt].filter((at): at is number => typeof at === 'number' && at < before))
      return [...all].sort((a, b) => b - a).slice(0, limit)
    },
    space: () => space.get() as ReturnType<IndexFile['space']>,
    close: () => database.close(),
  }
}

type Row = readonly [part: number, term: Uint8Array, at: number, sum: number]

function checked(row: unknown): Row | undefined {
  if (row === undefined) return undefined
  const [part, term, at, sum] = row as Row
  if (!(term instanceof Uint8Array) || sum !== rowSum(part, term, at)) throw new UnusableIndex('it is damaged')
  return row as Row
}

/** 23 bits, which SQLite stores in three bytes. The lowest byte checks the place, in a way that a query can repeat for each row. */
function rowSum(part: number, term: Uint8Array, at: number): number {
  return (crc32(term, (part % PART_MODULUS) >>> 0) >>> 17) * 256 + (at % PLACE_MODULUS)
}

function reachSum({ first, height, hash, part, size, hasReachedTip }: Indexed): number {
  return crc32(`${[first, height, hash, part, size, Number(hasReachedTip)]}`)
}
