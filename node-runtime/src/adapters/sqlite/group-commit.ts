/** One open transaction that collects writes until one commit, with one fsync, makes them all durable. */
import { join } from 'node:path'
import type { DatabaseSync } from 'node:sqlite'
import { AssertionFailure, assert } from '@baton/shared/assert'
import { Checkpoints } from './checkpoints.ts'
import { filesInPlace } from './files-in-place.ts'
import { closeWithJournal } from './journal.ts'
import { JournalSync } from './journal-sync.ts'
import { storageError } from './storage-error.ts'

export interface GroupCommit {
  /**
   * Call it before a read. It opens a transaction if there is none, and the writes that follow use it too. Outside a transaction, each read locks and
   * unlocks the file, which takes twice as long as the read. No other process writes here, so the data is never outdated.
   */
  read(): void
  /** Runs `work` inside the open transaction, opening one if there is none. */
  write(work: () => void): void
  /** Does nothing, not even an fsync, when everything is durable. */
  commit(): void
  /** `commit` that leaves the thread free while the disk works. No other sync may begin before it has ended. */
  commitInBackground(): Promise<void>
  /** The writes then survive the process, and after the next sync also the host. */
  commitWithoutSync(): void
  /** Writes and commits at once. */
  durably(work: () => void): void
  /** Discards what is not committed, and closes the database. */
  close(): void
}

export interface GroupCommitOptions {
  readonly folder: string
  /** Name of the database in that folder. */
  readonly file: string
  /** Added to every fsync, to imitate a slower disk (bench only). */
  readonly injectFsyncMs: number
  /** Called with the duration in ms of every commit with an fsync. */
  readonly onCommit: (durationMs: number) => void
}

export function groupCommit(database: DatabaseSync, options: GroupCommitOptions): GroupCommit {
  const { folder, file, injectFsyncMs, onCommit } = options
  const checkFiles = filesInPlace(folder, file)
  const beginReading = database.prepare('BEGIN')
  const begin = database.prepare('BEGIN IMMEDIATE')
  const commit = database.prepare('COMMIT')
  let failed: unknown = null
  let written = false
  let isSynced = true
  const journal = new JournalSync(join(folder, file), injectFsyncMs)
  const checkpoints = new Checkpoints(database, join(folder, file))
  // SQLite still syncs around its checkpoints, which keeps the database whole.
  database.exec('PRAGMA synchronous = NORMAL')

  /**
   * After an error, SQLite may have rolled back by itself, so the stored state may differ from what the machines assume. After a failed fsync, a
   * later one that succeeds proves nothing. So nothing is written after the first failure until the node is started again.
   */
  function fail(error: unknown, action: string): never {
    failed = storageError(error, folder, action)
    rollback(database)
    throw failed
  }

  function write(work: () => void): void {
    if (failed !== null) throw failed
    try {
      if (!database.isTransaction) begin.run()
      written = true
      work()
    } catch (error) {
      fail(error, 'write')
    }
  }

  /** False when nothing was written. */
  function commitWrites(): boolean {
    if (failed !== null) throw failed
    if (!written) return false
    try {
      commit.run()
    } catch (error) {
      fail(error, 'commit')
    }
    written = false
    isSynced = false
    return true
  }

  /** Throws like a commit. During a sync in the background, a transaction may have been opened again, or the store closed. */
  function afterCommit(): void {
    const journalBytes = checkFiles()
    if (written || failed !== null) return
    if (database.isTransaction) commit.run()
    checkpoints.advance(journalBytes)
  }

  function commitWithoutSync(): void {
    if (!commitWrites() || journal.isRunning) return
    try {
      afterCommit()
    } catch (error) {
      fail(error, 'commit')
    }
  }

  /** Returns whether the journal must be synced now. */
  function commitForSync(): boolean {
    assert(!journal.isRunning, 'one sync at a time')
    commitWrites()
    const isNeeded = !isSynced
    isSynced = true
    return isNeeded
  }

  function commitAll(): void {
    const started = performance.now()
    if (!commitForSync()) return
    try {
      journal.blocking()
      afterCommit()
    } catch (error) {
      fail(error, 'commit')
    }
    onCommit(performance.now() - started)
  }

  async function commitInBackground(): Promise<void> {
    const started = performance.now()
    if (!commitForSync()) return
    try {
      await journal.inBackground()
      afterCommit()
    } catch (error) {
      fail(error, 'commit')
    }
    onCommit(performance.now() - started)
  }

  return {
    read() {
      if (!database.isTransaction) beginReading.run()
    },
    write,
    commit: commitAll,
    commitInBackground,
    commitWithoutSync,
    durably(work) {
      write(work)
      commitAll()
    },
    close() {
      // A sync that still runs may fail.
      const hasFailed = failed !== null || journal.isRunning || checkpoints.hasFailed
      journal.close()
      failed ??= new AssertionFailure('the store is closed')
      rollback(database)
      checkpoints.close(() => (hasFailed ? closeWithJournal(database, join(folder, file)) : database.close()))
    },
  }
}

function rollback(database: DatabaseSync): void {
  if (!database.isOpen || !database.isTransaction) return
  try {
    database.exec('ROLLBACK')
  } catch {
    // The connection is unusable. Closing it rolls back, and so does the next start.
  }
}
