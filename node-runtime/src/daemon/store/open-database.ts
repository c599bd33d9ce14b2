/** The database of one data folder, opened so that a commit is on stable storage when it returns. */
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { pathToFileURL } from 'node:url'
import { BatonError, messageOf } from '@baton/shared/base/errors'
import { type FolderLock, lockFolder } from '../../platform/files/folder-lock.ts'
import { makeFolder } from '../../platform/files/make-folder.ts'
import { storageError } from '../../platform/files/storage-error.ts'
import { syncFolder } from '../../platform/files/whole-output.ts'
import { DEFAULT_LIMITS } from '../../platform/memory-budget.ts'
import { refuseForeignJournal, rewriteJournal } from './journal.ts'
import { DATABASE_FILE, migrate } from './schema.ts'

/** How long to wait for another program that has locked the database, such as a backup or `sqlite3`. After a crash, every reader locks it for a moment. */
export const LOCKED_MS = 5_000
/** fullfsync: macOS's plain fsync leaves data in the drive's cache. */
const DURABLE = 'PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA fullfsync = ON;'
/** A flush makes the checkpoints. Of the page cache, SQLite allocates only what it uses. */
const forNode = (cacheKiB = DEFAULT_LIMITS.cacheKiB) =>
  `PRAGMA cache_size = -${cacheKiB}; PRAGMA wal_autocheckpoint = 0;`

export interface OpenDatabase {
  readonly database: DatabaseSync
  readonly lock: FolderLock
}

/** @throws BatonError DATA_FOLDER_IN_USE, STORAGE_FULL, STORAGE_FAILED, STORAGE_DAMAGED */
export function openDatabase(folder: string, cacheKiB?: number): OpenDatabase {
  createFolder(folder)
  const lock = lockFolder(folder)
  try {
    const database = openDurable(folder, DATABASE_FILE, (opened) => {
      opened.exec(forNode(cacheKiB))
      migrate(opened, folder)
    })
    return { database, lock }
  } catch (error) {
    lock.release()
    throw storageError(error, folder, 'open the database')
  }
}

/**
 * Opens a database whose commits are on stable storage when they return, and so is its name. `prepare` creates its tables. If it throws, the database
 * is closed and the error is thrown on.
 */
export function openDurable(folder: string, file: string, prepare: (database: DatabaseSync) => void): DatabaseSync {
  const path = join(folder, file)
  refuseForeignJournal(path)
  rewriteJournal(path)
  const database = new DatabaseSync(path, { timeout: LOCKED_MS })
  try {
    database.exec(DURABLE)
    prepare(database)
    // SQLite syncs the folder for its journals, but not for a database that it has just created.
    syncFolder(folder)
    return database
  } catch (error) {
    database.close()
    throw error
  }
}

/** A second connection to a database that `openDatabase` has opened. It makes no file in place of one that is gone. */
export function openForFlushes(path: string, cacheKiB?: number): DatabaseSync {
  const database = new DatabaseSync(`${pathToFileURL(path).href}?mode=rw`, { timeout: LOCKED_MS })
  try {
    database.exec(DURABLE + forNode(cacheKiB))
    return database
  } catch (error) {
    database.close()
    throw error
  }
}

function createFolder(folder: string): void {
  try {
    makeFolder(folder, 0o700)
  } catch (error) {
    const reason = messageOf(error)
    throw new BatonError('STORAGE_FAILED', `cannot create the data folder ${folder}: ${reason}`, {
      remedy: 'create it by hand and make this user its owner, or configure another one',
      details: { folder },
      cause: error,
    })
  }
}
