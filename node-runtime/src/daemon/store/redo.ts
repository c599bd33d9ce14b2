/**
 * Makes the frequent writes of a node durable without a commit of its tables. Such a commit writes every changed page twice, to the journal and to the
 * database, and a transaction changes pages all over the file. So log entries and executed blocks are appended to the redo file, while SQLite's
 * transaction stays open and collects their pages in memory. After a crash, the next start applies the redo file to the tables.
 *
 * The tables alone are always a state that the node has had. Each of their commits stores a new salt, which outdates all records in the file.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { DatabaseSync } from 'node:sqlite'
import { BatonError } from '@baton/shared/base/errors'
import type { NodeWrite } from '@baton/shared/core/node/store'
import { storageDamaged } from '../../platform/files/storage-error.ts'
import { JournalSync } from './journal-sync.ts'
import { promiseTable } from './promise-table.ts'
import { clearRedoFile, isLaterThan, RedoWriter, readRedoFile, recordsOf, saltAfter } from './redo-file.ts'
import { decodeRecord, encodeRecord, type PackedWrite, packed, type RedoWrite } from './redo-record.ts'
import { DATABASE_FILE, isMarkedForRedo, isRedoNeverEmpty, markForRedo, REDO_FILE } from './schema.ts'

/** The tables are committed when they lack more. This bounds the changed pages in memory, the pause of their commit, and the work of a start. */
export const REDO_WRITES_MAX = 4_096
export const REDO_BYTES_MAX = 4 * 1024 * 1024

/** The other writes are rare. They go to the tables at once, where other programs find them. */
const FREQUENT: ReadonlySet<NodeWrite['kind']> = new Set([
  'entry',
  'compact',
  'block',
  'transaction',
  'state',
  'bucket',
])

const TABLE = 'CREATE TABLE IF NOT EXISTS redo (only INTEGER PRIMARY KEY CHECK (only = 1), salt BLOB NOT NULL) STRICT'

export class Redo {
  readonly sync: JournalSync
  readonly #database: DatabaseSync
  readonly #writer: RedoWriter
  readonly #storeSalt: (salt: Uint8Array) => void
  #salt: Uint8Array | null
  /** The writes since the last record. Null: the tables must take the next commit, as they must take the first. */
  #noted: PackedWrite[] | null = null
  /** Writes since the last commit of the tables. */
  #count = 0
  #isEnding = false

  constructor(database: DatabaseSync, folder: string, injectFsyncMs: number) {
    database.exec(TABLE)
    const replace = database.prepare('REPLACE INTO redo (only, salt) VALUES (1, ?)')
    this.#storeSalt = (salt) => void replace.run(salt)
    this.#database = database
    const isMarked = isMarkedForRedo(database)
    if (!isMarked || readRedoFile(folder).length === 0) clearRedoFile(folder)
    this.#writer = new RedoWriter(folder)
    this.#salt = isMarked ? saltOf(database) : null
    try {
      if (!isMarked) this.#mark()
    } catch (error) {
      this.#writer.close()
      throw error
    }
    this.sync = new JournalSync(join(folder, REDO_FILE), injectFsyncMs)
  }

  /** The mark goes into the database file itself. Otherwise a copy of that file alone would pass for the data of a stopped node. */
  #mark(): void {
    this.#salt = saltAfter(null)
    this.#database.exec('BEGIN IMMEDIATE')
    this.#storeSalt(this.#salt)
    markForRedo(this.#database, true)
    this.#database.exec('COMMIT; PRAGMA wal_checkpoint(TRUNCATE)')
  }

  /** @param writes what has just changed the tables; null for a change that cannot be repeated from the file */
  note(writes: readonly NodeWrite[] | null): void {
    this.#count += writes?.length ?? 0
    if (this.#count > REDO_WRITES_MAX || !writes?.every(({ kind }) => FREQUENT.has(kind))) this.#noted = null
    else this.#noted?.push(...writes.map(packed))
  }

  /** Appends the noted writes, which are durable after `sync`. False: the tables must be committed instead. */
  append(): boolean {
    if (this.#noted === null) return false
    const content = encodeRecord(this.#noted)
    if (this.#writer.bytes + content.length > REDO_BYTES_MAX) return false
    this.#writer.append(content)
    this.#noted = []
    return true
  }

  /** Call it as the last write of each transaction. */
  beforeCommit(): void {
    this.#salt = saltAfter(this.#salt)
    this.#storeSalt(this.#salt)
    if (this.#isEnding) markForRedo(this.#database, false)
    this.#writer.restart(this.#salt)
    this.#noted = []
    this.#count = 0
  }

  /** The next commit of the tables is the last one, and says that they need no redo file. */
  end(): void {
    this.#isEnding = true
  }

  /** @param isNeeded whether the tables on the disk may lack something of the file */
  close(isNeeded: boolean): void {
    this.sync.close()
    this.#writer.close()
    if (!isNeeded) this.#writer.remove()
  }
}

/**
 * The committed writes that the tables lack, in order.
 * @param file the redo file. If the node runs, read it before the transaction of `database` begins: newer tables then have all of it.
 * @throws BatonError STORAGE_DAMAGED
 */
export function redoWrites(
  database: DatabaseSync,
  folder: string,
  file: Buffer = readRedoFile(folder),
): readonly RedoWrite[] {
  if (!isMarkedForRedo(database)) return []
  const { contents, hasGap } = recordsOf(file, saltOf(database))
  const damaged = (record: number) =>
    storageDamaged(folder, `record ${record + 1} of ${REDO_FILE} is damaged`, { file: REDO_FILE, record })
  if (hasGap) throw damaged(contents.length)
  return contents.flatMap((content, record) => {
    const writes = decodeRecord(content)
    if (writes === null) throw damaged(record)
    return writes
  })
}

/**
 * BK7: refuses the tables of a running or crashed node if a file with later commits is missing. A log that is marked as incomplete promises nothing.
 * @param file as for `redoWrites`; null: there is none
 * @throws BatonError STORAGE_DAMAGED
 */
export function requireLatestCommits(
  database: DatabaseSync,
  folder: string,
  file: Buffer | null = existsSync(join(folder, REDO_FILE)) ? readRedoFile(folder) : null,
): void {
  const lack = isMarkedForRedo(database) ? lackOf(database, file) : null
  if (lack === null || promiseTable(database, folder).readAll().promises.resync?.needed === true) return
  const why = 'The node was not stopped in order, so acknowledged transactions and votes may be missing here'
  throw new BatonError('STORAGE_DAMAGED', `${folder} is incomplete: ${lack}. ${why}`, {
    remedy:
      'copy the whole folder again, while its node does not run. If the file is lost, run `baton rebuild`; if no other node has the chain, restore what `baton backup --incomplete` saves',
    details: { folder, isIncomplete: true },
  })
}

function lackOf(database: DatabaseSync, file: Buffer | null): string | null {
  if (file === null) return `${REDO_FILE} is missing`
  if (file.length === 0 && isRedoNeverEmpty(database)) return `${REDO_FILE} is empty`
  return isLaterThan(file, saltOf(database)) ? `${DATABASE_FILE}-wal is missing, or older than ${REDO_FILE}` : null
}

function saltOf(database: DatabaseSync): Uint8Array {
  return database.prepare('SELECT salt FROM redo').get()!.salt as Uint8Array
}
