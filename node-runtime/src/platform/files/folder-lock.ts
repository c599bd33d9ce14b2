/**
 * One process per data folder. The lock is SQLite's own, on a small file beside the database: an open write transaction, which is a POSIX record
 * lock. So the kernel releases it with the process, even after SIGKILL. The same file names the process that holds the lock, and stays readable. The
 * database itself is not locked, so that checkers can read it.
 *
 * Somebody may delete or replace the file while its holder runs. So a file that no holder has marked as its own proves nothing: the lock then also needs
 * that no process has the database open. The holder stops at its next commit (`files-in-place.ts`).
 *
 * POSIX releases such a lock as soon as *any* descriptor of the file is closed in the process, so nothing else may open it.
 */
import { accessSync, constants, existsSync, linkSync, readdirSync, rmSync, statSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { BatonError } from '@baton/shared/base/errors'
import { type Holder, inWords, readHolder, writeHolder } from './lock-holder.ts'
import { isBusy, isDamaged, isUnwritable, storageError } from './storage-error.ts'

export const LOCK_FILE = 'node.lock'
/** `whileLocked` takes the lock for a moment, which must not keep a node from starting. */
const WAIT_MS = 100

type Attempt = 'done' | 'in-use' | 'damaged' | 'unknown'

export interface FolderLock {
  release(): void
}

/** @throws BatonError DATA_FOLDER_IN_USE naming the process that has the folder, STORAGE_FULL, STORAGE_FAILED */
export function lockFolder(folder: string): FolderLock {
  try {
    return lock(folder)
  } catch (error) {
    if (!needsRepair(error)) throw failure(error, folder)
  }
  try {
    repair(folder)
    return lock(folder)
  } catch (error) {
    throw failure(error, folder)
  }
}

/** Writes nothing. A damaged lock may have a holder. False when this process may not write the lock, and so cannot tell. */
export function isFolderLocked(folder: string): boolean {
  return ['in-use', 'damaged'].includes(tryLocked(folder, () => undefined))
}

/** Does `work` only if no process holds the lock, and keeps others out meanwhile. It does not enter this process as the holder, so it works on a full disk. */
export function whileLocked(folder: string, work: () => void): Attempt {
  if (hasOpenDatabase(folder)) return 'in-use'
  const attempt = tryLocked(folder, work)
  if (attempt !== 'damaged') return attempt
  repair(folder)
  return tryLocked(folder, work)
}

/** A damaged header can make the file unwritable. If its permissions do, the repair fails with their error. */
function needsRepair(error: unknown): boolean {
  return isDamaged(error) || isUnwritable(error)
}

/** The file has no data worth keeping. It is emptied, not replaced, because the kernel's lock belongs to this file: a process that holds the lock keeps it. */
function repair(folder: string): void {
  truncateSync(join(folder, LOCK_FILE))
}

function tryLocked(folder: string, work: () => void): Attempt {
  const file = join(folder, LOCK_FILE)
  let database: DatabaseSync | undefined
  try {
    // For a file that it cannot write, SQLite would begin a transaction without the lock.
    accessSync(file, constants.W_OK)
    database = new DatabaseSync(file, { timeout: WAIT_MS })
    takeLock(database)
  } catch (error) {
    // A file that is missing has no holder. Nor has an empty one whose journal finds no space: SQLite asks for the lock first.
    const isFree = database === undefined ? !existsSync(file) : !isBusy(error) && !needsRepair(error)
    if (!isFree) {
      database?.close()
      if (needsRepair(error)) return 'damaged'
      return isBusy(error) ? 'in-use' : 'unknown'
    }
  }
  try {
    work()
    return 'done'
  } finally {
    database?.close()
  }
}

function takeLock(database: DatabaseSync): void {
  database.exec('BEGIN IMMEDIATE')
  // A damaged header can ask for a WAL. SQLite has then locked another file, and missed a process that holds this one.
  if (database.prepare('PRAGMA journal_mode').get()?.journal_mode === 'wal')
    database.exec('ROLLBACK; PRAGMA journal_mode = DELETE; BEGIN IMMEDIATE')
}

function lock(folder: string): FolderLock {
  const file = join(folder, LOCK_FILE)
  const mark = (database: DatabaseSync) => {
    const own = Number(statSync(file, { bigint: true }).ino % 0x7fff_ffffn) + 1
    if (database.prepare('PRAGMA user_version').get()?.user_version === own) return
    if (hasOpenDatabase(folder)) throw inUse(folder, null)
    database.exec(`PRAGMA user_version = ${own}`)
  }
  return lockFile(file, (holder) => inUse(folder, holder), mark)
}

/** An open database has a journal, and a shared lock on its file. The lock is tried under a second name, so that SQLite leaves the journal as it is. */
function hasOpenDatabase(folder: string): boolean {
  const probe = join(folder, `${LOCK_FILE}-probe`)
  const clear = () => ['', '-wal'].map((end) => rmSync(probe + end, { force: true }))
  const names = readdirSync(folder)
  return names
    .filter((name) => name.endsWith('.db') && names.includes(`${name}-wal`))
    .some((name) => {
      clear()
      linkSync(join(folder, name), probe)
      try {
        using database = new DatabaseSync(probe, { timeout: WAIT_MS })
        database.exec('PRAGMA locking_mode = EXCLUSIVE; PRAGMA schema_version')
        return false
      } catch (error) {
        return isBusy(error)
      } finally {
        clear()
      }
    })
}

/** The same lock on a file of another name. @throws what `whenHeld` returns, and errors of SQLite */
export function lockFile(
  file: string,
  whenHeld: (holder: Holder | null) => BatonError,
  check?: (database: DatabaseSync) => void,
): FolderLock {
  const database = new DatabaseSync(file, { timeout: WAIT_MS })
  try {
    takeLock(database)
    check?.(database)
    writeHolder(database)
    database.exec('COMMIT')
    // Between the two, another process may win; then this one fails with SQLITE_BUSY, as it should.
    takeLock(database)
    return { release: () => database.close() }
  } catch (error) {
    const reason = isBusy(error) ? whenHeld(readHolder(database)) : error
    database.close()
    throw reason
  }
}

function inUse(folder: string, holder: Holder | null): BatonError {
  const { who, stop } = inWords(holder)
  return new BatonError('DATA_FOLDER_IN_USE', `${who} is using the data folder ${folder}`, {
    why: 'two processes with one data folder could sign conflicting votes',
    remedy: `${stop}, or give this node its own data folder`,
    details: { folder, pid: holder?.pid ?? null },
  })
}

function failure(error: unknown, folder: string): unknown {
  if (!isDamaged(error)) return storageError(error, folder, 'lock the data folder')
  const file = join(folder, LOCK_FILE)
  return new BatonError('STORAGE_FAILED', `the lock of the data folder (${file}) cannot be read: ${String(error)}`, {
    remedy: `make sure that no node uses ${folder}, delete ${file}, then start the node again; the file holds no data of the node`,
    details: { folder, file },
    cause: error,
  })
}
