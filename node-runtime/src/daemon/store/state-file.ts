/**
 * A database for a state that a node takes from a peer (LE20). While it is filled, the node goes on with its own database. Then this one takes its place,
 * with what the node has promised so far.
 */
import { closeSync, existsSync, fsyncSync, openSync, renameSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { AssertionFailure } from '@baton/shared/base/assert'
import type { ChainReader, LedgerWrite } from '@baton/shared/core/chain/store'
import { lockFolder, whileLocked } from '../../platform/files/folder-lock.ts'
import { storageError } from '../../platform/files/storage-error.ts'
import { syncFolder } from '../../platform/files/whole-output.ts'
import { type ChainTables, chainTables, rowOf } from './chain-tables.ts'
import { DATABASE_FILE, migrate } from './schema.ts'

export const STATE_FILE = 'state.db'
/** The folder of the copies that peers take, in the data folder. */
export const SERVED_STATES = 'served-states'
const JOURNALS = ['-wal', '-shm', '-journal', '-redo', '-redo2']
/** What a node keeps when it takes over another state. */
const KEPT = ['promises', 'log', 'owner']

export class StateFile {
  readonly #folder: string
  readonly #database: DatabaseSync
  readonly #tables: ChainTables

  /** Begins anew. @throws BatonError STORAGE_FULL, STORAGE_FAILED */
  constructor(folder: string) {
    this.#folder = folder
    deleteStateFile(folder)
    this.#database = new DatabaseSync(join(folder, STATE_FILE))
    // Nothing depends on this file before it is complete and synced.
    this.#database.exec('PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; PRAGMA cache_size = -32768')
    migrate(this.#database, folder)
    this.#tables = chainTables(this.#database)
  }

  get reader(): ChainReader {
    return this.#tables
  }

  write(writes: Iterable<LedgerWrite>): void {
    try {
      this.#database.exec('BEGIN')
      for (const write of writes) {
        const row = rowOf(write, this.#tables)
        if (row !== null && row.kind !== 'compact') this.#tables.replace(row)
      }
      this.#database.exec('COMMIT')
    } catch (error) {
      throw storageError(error, this.#folder, 'store the state')
    }
  }

  close(): void {
    this.#database.close()
  }
}

export function deleteStateFile(folder: string): void {
  for (const end of ['', ...JOURNALS]) rmSync(join(folder, STATE_FILE + end), { force: true })
}

/** LM7: the copies of a state that a crash has left may fill the disk. They go before the store is opened, because that is a write. */
export function deleteStateCopies(folder: string): void {
  if (![STATE_FILE, SERVED_STATES].some((name) => existsSync(join(folder, name)))) return
  try {
    whileLocked(folder, () => {
      deleteStateFile(folder)
      rmSync(join(folder, SERVED_STATES), { recursive: true, force: true })
    })
  } catch (error) {
    throw storageError(error, folder, 'delete the copies of a state')
  }
}

/** To be called when the node's own database is closed. Either the old database stays as it is, or the new one is complete. */
export function adoptStateFile(folder: string): void {
  const lock = lockFolder(folder)
  const [file, current] = [join(folder, STATE_FILE), join(folder, DATABASE_FILE)]
  try {
    const database = new DatabaseSync(file)
    try {
      database.prepare('ATTACH ? AS old').run(current)
      const known = new Set(
        database
          .prepare("SELECT name FROM old.sqlite_schema WHERE type = 'table'")
          .all()
          .map(({ name }) => name),
      )
      for (const table of KEPT) {
        if (!known.has(table)) continue
        if (table === 'owner') copyDefinition(database, table)
        database.exec(`DELETE FROM main.${table}; INSERT INTO main.${table} SELECT * FROM old.${table}`)
      }
      database.exec('DETACH old')
    } finally {
      database.close()
    }
    // A journal that stays behind would be applied to the new database.
    const left = JOURNALS.find((end) => existsSync(current + end) && statSync(current + end).size > 0)
    if (left !== undefined) throw new AssertionFailure(`${DATABASE_FILE}${left} is still in use`)
    for (const end of JOURNALS) rmSync(current + end, { force: true })
    syncFile(file)
    renameSync(file, current)
    syncFolder(folder)
  } catch (error) {
    throw storageError(error, folder, 'take over the state')
  } finally {
    lock.release()
  }
}

/** The table is not part of the schema, but made when a folder is bound to its node. */
function copyDefinition(database: DatabaseSync, table: string): void {
  const row = database.prepare('SELECT sql FROM old.sqlite_schema WHERE name = ?').get(table)
  database.exec(String(row?.sql).replace('CREATE TABLE', 'CREATE TABLE IF NOT EXISTS'))
}

/** Windows syncs only what is open for writing. */
export function syncFile(path: string): void {
  const descriptor = openSync(path, 'r+')
  fsyncSync(descriptor)
  closeSync(descriptor)
}
