/** One open transaction that collects writes until one commit, with one fsync, makes them all durable: in the tables, or in the redo file. */
import { join } from 'node:path'
import { performance } from 'node:perf_hooks'
import type { DatabaseSync } from 'node:sqlite'
import { AssertionFailure, assert } from '@baton/shared/base/assert'
import type { NodeWrite } from '@baton/shared/core/node/store'
import { storageError } from '../../platform/files/storage-error.ts'
import { Checkpoints } from './checkpoints.ts'
import { filesInPlace } from './files-in-place.ts'
import { closeWithJournal } from './journal.ts'
import { JournalSync } from './journal-sync.ts'
import type { Redo } from './redo.ts'
import { REDO_FILE } from './schema.ts'

export interface GroupCommit {
  /**
   * Call it before a read. It opens a transaction if there is none, and the writes that follow use it too. Outside a transaction, each read locks and
   * unlocks the file, which takes twice as long as the read. No other process writes here, so the data is never outdated.
   */
  read(): void
  /**
   * Runs `work` inside the open transaction, opening one if there is none.
   * @param writes all that `work` does. Without them, the next commit is one of the tables.
   */
  write(work: () => void, writes?: readonly NodeWrite[]): void
  /** Does nothing, not even an fsync, when everything is durable. */
  commit(): void
  /** `commit` that leaves the thread free while the disk works. No other sync may begin before it has ended. */
  commitInBackground(): Promise<void>
  /** Commits the tables, so that other connections see all writes. They then survive the process, and after the next sync also the host. */
  commitWithoutSync(): void
  /** Writes and commits at once. */
  durably(work: () => void): void
  /**
   * Discards what is not committed, and closes the database.
   * @param repeat applies the redo file to the tables, which can then be used without it
   */
  close(repeat?: () => void): void
}

export interface GroupCommitOptions {
  readonly folder: string
  /** Name of the database in that folder. */
  readonly file: string
  /** Added to every fsync, to imitate a slower disk (bench only). */
  readonly injectFsyncMs: number
  /** Called for every commit with an fsync. `waitedMs` leaves out the time in which this thread had other work. */
  readonly onCommit: (durationMs: number, waitedMs: number) => void
  /** Without it, every commit is one of the tables. */
  readonly redo?: Redo
}

export function groupCommit(database: DatabaseSync, options: GroupCommitOptions): GroupCommit {
  const { folder, file, injectFsyncMs, onCommit, redo } = options
  const checkFiles = filesInPlace(folder, file, redo === undefined ? [] : [REDO_FILE])
  const beginReading = database.prepare('BEGIN')
  const begin = database.prepare('BEGIN IMMEDIATE')
  const commit = database.prepare('COMMIT')
  let failed: unknown = null
  /** The open transaction has writes. */
  let written = false
  /** All writes are on stable storage, or their sync has begun. */
  let isDurable = true
  /** The same for the last commit of the tables. Only then may the redo file continue it. */
  let isJournalSynced = true
  const journal = new JournalSync(join(folder, `${file}-wal`), injectFsyncMs)
  const isSyncing = () => journal.isRunning || redo?.sync.isRunning === true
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

  function write(work: () => void, writes?: readonly NodeWrite[]): void {
    if (failed !== null) throw failed
    try {
      if (!database.isTransaction) begin.run()
      written = true
      isDurable = false
      work()
      redo?.note(writes ?? null)
    } catch (error) {
      fail(error, 'write')
    }
  }

  function commitTables(): void {
    if (!written) return
    redo?.beforeCommit()
    commit.run()
    written = false
    isJournalSynced = false
  }

  /** Throws like a commit. During a sync in the background, a transaction may have been opened again, or the store closed. */
  function afterCommit(): void {
    const journalBytes = checkFiles()
    if (written || failed !== null) return
    if (database.isTransaction) commit.run()
    checkpoints.advance(journalBytes)
  }

  function commitWithoutSync(): void {
    if (failed !== null) throw failed
    if (!written) return
    try {
      commitTables()
      if (!isSyncing()) afterCommit()
    } catch (error) {
      fail(error, 'commit')
    }
  }

  /** Writes to one of the two files, and returns it for its sync. Null when everything is durable. */
  function commitForSync(): JournalSync | null {
    assert(!isSyncing(), 'one sync at a time')
    if (failed !== null) throw failed
    if (isDurable) return null
    isDurable = true
    try {
      if (isJournalSynced && !checkpoints.isUnderWay && redo?.append() === true) return redo.sync
      commitTables()
    } catch (error) {
      fail(error, 'commit')
    }
    isJournalSynced = true
    return journal
  }

  function commitAll(): void {
    const started = performance.now()
    const sync = commitForSync()
    if (sync === null) return
    try {
      sync.blocking()
      afterCommit()
    } catch (error) {
      fail(error, 'commit')
    }
    const ms = performance.now() - started
    onCommit(ms, ms)
  }

  async function commitInBackground(): Promise<void> {
    const [started, idleBefore] = [performance.now(), performance.nodeTiming.idleTime]
    const sync = commitForSync()
    if (sync === null) return
    try {
      await sync.inBackground()
      afterCommit()
    } catch (error) {
      fail(error, 'commit')
    }
    onCommit(performance.now() - started, performance.nodeTiming.idleTime - idleBefore)
  }

  function durably(work: () => void): void {
    write(work)
    commitAll()
  }

  /** A failure loses nothing: the redo file then stays for the next start. */
  function endRedo(repeat: () => void): void {
    if (redo === undefined) return
    try {
      rollback(database)
      redo.end()
      durably(repeat)
    } catch (error) {
      failed ??= error
    }
  }

  return {
    read() {
      if (!database.isTransaction) beginReading.run()
    },
    write,
    commit: commitAll,
    commitInBackground,
    commitWithoutSync,
    durably,
    close(repeat = () => {}) {
      // A sync that still runs may fail.
      const mayHaveFailed = () => failed !== null || isSyncing() || checkpoints.hasFailed
      if (!mayHaveFailed()) endRedo(repeat)
      const hasFailed = mayHaveFailed()
      journal.close()
      redo?.close(hasFailed)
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
