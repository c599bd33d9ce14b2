/**
 * The only writes to the tables of a node. A flush stores whole segments in one transaction, with the salt of the next segment. So the tables alone
 * are always a state that the node has had, and no segment is applied twice. It is on stable storage when it returns.
 */
import { rmSync, statfsSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { DatabaseSync } from 'node:sqlite'
import { assert } from '@baton/shared/base/assert'
import type { LogIndex } from '@baton/shared/base/ids'
import { withReserve } from '../../platform/files/reserve.ts'
import { storageDamaged } from '../../platform/files/storage-error.ts'
import { chainTables } from './chain-tables.ts'
import { logTable } from './log-table.ts'
import { LOCKED_MS } from './open-database.ts'
import { promiseTable } from './promise-table.ts'
import { lastSalt, redoWrites, requireLatestCommits, saltOf } from './redo.ts'
import {
  fileOf,
  prepareRedoFiles,
  RedoReader,
  type RedoWriter,
  readRedoFiles,
  type Salt,
  saltAfter,
  saltBytes,
  usingRecords,
} from './redo-file.ts'
import { leavesAfter, type RedoWrite, writesIn } from './rows.ts'
import { DATABASE_FILE, markForRedo, REDO_FILES } from './schema.ts'

/** A longer journal is moved into the database. More means fewer copies of pages that change often. */
export const JOURNAL_BYTES = 32 * 1024 * 1024
/** More than that and any one flush: a reader holds the checkpoints up. */
export const JOURNAL_BYTES_MAX = 8 * JOURNAL_BYTES
/** LM7: so is one that is longer than this part of the free space. */
const JOURNAL_PART = 1 / 8
/** How long a checkpoint waits for readers of earlier tables. Only a new attempt sees that a reader has moved on. */
const READERS = { attempts: 20, ms: 25 } as const

const TABLE = 'CREATE TABLE IF NOT EXISTS redo (only INTEGER PRIMARY KEY CHECK (only = 1), salt BLOB NOT NULL) STRICT'

export interface FlushSettings {
  readonly folder: string
  /** Descriptors of `REDO_FILES`. */
  readonly files: readonly number[]
  /** As `JOURNAL_BYTES`. */
  readonly journalBytes: number
}

/** Flushes the segment with this salt, which has ended. It is read from its file, as it would be after a crash. */
export function flushSegment(database: DatabaseSync, { folder, files, journalBytes }: FlushSettings, salt: Salt): void {
  let hasDropped = false
  inTransaction(database, folder, () => {
    const reader = new RedoReader(files, salt)
    assert(saltOf(database) === salt, 'a segment continues the tables')
    hasDropped = store(database, folder, writesOf(reader))
    if (reader.next === null) throw changed(folder, salt)
    storeSalt(database, reader.next)
  })
  const { bavail, bsize } = statfsSync(folder)
  const mostBytes = Math.min(journalBytes, bavail * bsize * JOURNAL_PART)
  // RT1: the disk may have room for the journal of only one round.
  if (hasDropped || statSync(join(folder, `${DATABASE_FILE}-wal`)).size > mostBytes)
    withReserve(folder, () => checkpoint(database))
  database.exec('PRAGMA shrink_memory')
}

/**
 * Flushes what a crash has left, and marks the tables as those of a running node. Returns the salt of its first segment.
 * @throws BatonError STORAGE_DAMAGED; errors of SQLite and of the file system
 */
export function beginRedo(database: DatabaseSync, folder: string): Salt {
  const files = readRedoFiles(folder)
  requireLatestCommits(database, folder, files)
  const first = saltAfter(lastSalt(database, files))
  prepareRedoFiles(folder, false)
  inTransaction(database, folder, () => {
    database.exec(TABLE)
    usingRecords(folder, () => store(database, folder, redoWrites(database, folder, files)))
    storeSalt(database, first)
    markForRedo(database, true)
  })
  // The mark goes into the database file itself. Otherwise a copy of that file alone would pass for the data of a stopped node.
  checkpoint(database)
  // The folder of a log that is marked as incomplete may have segments of later tables.
  prepareRedoFiles(folder, true)
  return first
}

/** Flushes the last segment, marks the tables as those that need no redo files, and removes these. */
export function endRedo(database: DatabaseSync, { folder, files }: FlushSettings, last: RedoWriter): void {
  inTransaction(database, folder, () => {
    const reader = new RedoReader(files, last.salt)
    store(database, folder, writesOf(reader))
    if (reader.end !== last.written) throw changed(folder, last.salt)
    storeSalt(database, saltAfter(last.salt))
    markForRedo(database, false)
  })
  for (const name of REDO_FILES) rmSync(join(folder, name))
}

function* writesOf(reader: RedoReader): Iterable<RedoWrite> {
  for (const rows of reader.newRows()) yield* writesIn(rows)
}

function changed(folder: string, salt: Salt): Error {
  const file = REDO_FILES[fileOf(salt)]
  return storageDamaged(folder, `${file} does not have what this node has written`, { file })
}

/** SQLite syncs the database before it gives up the journal. If a reader is in the way, the next flush tries again. */
export function checkpoint(database: DatabaseSync): void {
  database.exec(`PRAGMA busy_timeout = ${READERS.ms}`)
  for (let attempt = 0; attempt < READERS.attempts; attempt++) {
    if (database.prepare('PRAGMA wal_checkpoint(TRUNCATE)').get()!.busy === 0) break
  }
  database.exec(`PRAGMA busy_timeout = ${LOCKED_MS}`)
}

/** In the order in which they were made, so the memory of a flush does not grow with its segment. SQLite's cache collects the changes of a page. @returns whether blocks were dropped */
function store(database: DatabaseSync, folder: string, writes: Iterable<RedoWrite>): boolean {
  const [log, chain, promises] = [logTable(database), chainTables(database), promiseTable(database, folder)]
  let hasDropped = false
  for (const write of writes) {
    hasDropped ||= write.kind === 'dropBlock'
    switch (write.kind) {
      case 'bucketChange': {
        const { bucket, hash } = write
        chain.replace({ kind: 'bucket', bucket, hash, leaves: leavesAfter(write, () => chain.bucketLeaves(bucket)) })
        break
      }
      case 'block':
      case 'transaction':
      case 'state':
      case 'bucket':
      case 'dropBlock':
      case 'dropReceipts':
        chain.replace(write)
        break
      case 'entry':
        log.insert(write.entry)
        break
      case 'truncate':
        log.deleteAbove(write.after)
        break
      case 'resetLog':
        log.deleteAbove(-1 as LogIndex)
        promises.set(write)
        break
      case 'compact':
        log.deleteUpTo(write.base.index)
        promises.set(write)
        break
      default:
        promises.set(write)
    }
  }
  return hasDropped
}

function storeSalt(database: DatabaseSync, salt: Salt): void {
  database.prepare('REPLACE INTO redo (only, salt) VALUES (1, ?)').run(saltBytes(salt))
}

/** On a full disk, `work` runs again. */
function inTransaction(database: DatabaseSync, folder: string, work: () => void): void {
  withReserve(folder, () => {
    database.exec('BEGIN IMMEDIATE')
    try {
      work()
      database.exec('COMMIT')
    } catch (error) {
      rollback(database)
      throw error
    }
  })
}

function rollback(database: DatabaseSync): void {
  try {
    if (database.isTransaction) database.exec('ROLLBACK')
  } catch {
    // The connection is unusable. Closing it rolls back, and so does the next start.
  }
}
