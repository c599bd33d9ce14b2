/**
 * Repairs the journal after a failed fsync. The kernel reports such a failure once. From then on it treats the lost pages as written: they can be
 * read, and the next fsync succeeds. A node that trusted them after a restart would append behind them. A power failure would then lose these pages
 * and, as each frame of SQLite's journal continues the checksum of the one before, everything committed after them.
 *
 * No mark could record the failure reliably, because it would be on the same disk. But SQLite deletes the journal when the last connection closes
 * without an error, so a journal that exists at a start may have lost pages. It is then written again in place, every byte, so that the kernel treats
 * its pages as unwritten, and synced before SQLite reads it. If the power fails meanwhile, each sector has either its old content or the content that
 * was read here. If the kernel has already dropped a lost page, the readable part of the journal ends before it: that commit had failed, and nothing
 * was sent that depended on it.
 *
 * The database itself needs no repair. SQLite removes pages from the journal only when they are in the database and its fsync has succeeded, and a
 * new process copies the whole journal again.
 */
import { closeSync, existsSync, fsyncSync, openSync, readSync, statSync, writeSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'
import { BatonError, messageOf } from '@baton/shared/base/errors'
import { isDiskFull } from '../../platform/files/storage-error.ts'

/** Bytes read and written at once. */
const CHUNK_BYTES = 1024 * 1024

/** The byte in the header of a database that says which kind of journal it has. */
const FORMAT = { at: 18, withoutWal: 1 }

/**
 * SQLite applies any journal that lies beside a database, also that of another one, and the result can look valid. A backup is written in the format
 * without such a journal, and a node changes that before it creates one. So a journal beside that format is foreign.
 * @throws BatonError STORAGE_DAMAGED
 */
export function refuseForeignJournal(database: string): void {
  if (!statSync(`${database}-wal`, { throwIfNoEntry: false })?.size || !existsSync(database)) return
  const format = Buffer.alloc(1)
  const file = openSync(database, 'r')
  try {
    readSync(file, format, 0, 1, FORMAT.at)
  } finally {
    closeSync(file)
  }
  if (format[0] !== FORMAT.withoutWal) return
  throw new BatonError(
    'STORAGE_DAMAGED',
    `${database} is a backup, but the journal beside it belongs to another database`,
    {
      why: 'the two together would give a wrong state',
      remedy: 'restore the backup with `baton rebuild --from BACKUP`, which puts these files aside',
    },
  )
}

/**
 * Call it before SQLite opens the database at this path. After a failure it may be called again.
 * @throws BatonError STORAGE_FAILED when the disk still fails; the error of the system when it is full
 */
export function rewriteJournal(database: string): void {
  const path = `${database}-wal`
  if (!existsSync(path)) return
  try {
    const file = openSync(path, 'r+')
    try {
      const chunk = new Uint8Array(CHUNK_BYTES)
      for (let at = 0; ;) {
        const length = readSync(file, chunk, 0, CHUNK_BYTES, at)
        if (length === 0) break
        for (let done = 0; done < length;) done += writeSync(file, chunk, done, length - done, at + done)
        at += length
      }
      fsyncSync(file)
    } finally {
      closeSync(file)
    }
  } catch (error) {
    // LM7: btrfs and ZFS need space also to overwrite, and the reserve has that.
    if (isDiskFull(error)) throw error
    const reason = messageOf(error)
    throw new BatonError('STORAGE_FAILED', `the journal ${path} cannot be written to disk again: ${reason}`, {
      remedy: `check the disk and the permissions of ${path}, then start the node again; keep the file: it holds the latest log entries of this node`,
      details: { path },
      cause: error,
    })
  }
}

/**
 * Closes a database after a failed commit, and leaves its journal for `rewriteJournal`. Otherwise SQLite would copy the journal into the database and
 * delete it, and a power failure at that moment would bring back a damaged journal beside a newer database. SQLite does this only when the last
 * connection closes, and never for a read-only one. So a read-only connection is closed last.
 */
export function closeWithJournal(database: DatabaseSync, path: string): void {
  let last: DatabaseSync | null = null
  try {
    last = new DatabaseSync(path, { readOnly: true })
    last.prepare('SELECT 1 FROM sqlite_schema').get()
  } catch {
    // The files are missing or cannot be read: SQLite then leaves them alone too.
  }
  database.close()
  last?.close()
}
