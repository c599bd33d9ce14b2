/**
 * Moves the journal into the database without waiting for the disk to take megabytes. SQLite syncs the database only in a checkpoint that reaches the
 * end of the journal. So a reader holds the checkpoint back by one commit, the copied pages are synced in the background, and the checkpoint that
 * ends the journal has only a few pages left to sync.
 *
 * SQLite reuses the journal only after that last checkpoint and its own sync, so a crash at any point loses nothing. All checkpoints run on the
 * connection that writes.
 */
import { closeSync, fdatasync, openSync } from 'node:fs'
import { DatabaseSync, type StatementSync } from 'node:sqlite'

/** A longer journal is moved. More means fewer copies of pages that change often, but a longer copy, which the thread makes itself. */
export const JOURNAL_BYTES = 8 * 1024 * 1024
/** Pages of 4 KiB that the last checkpoint may have to sync. */
const LAST_PAGES = 256
/** After so many syncs in the background, the last checkpoint takes whatever is left. */
const ROUNDS_MAX = 4
/** The writer has outrun the disk, and waits for it. */
export const JOURNAL_BYTES_MAX = 8 * JOURNAL_BYTES

export class Checkpoints {
  readonly #path: string
  readonly #checkpoint: StatementSync
  #stage: 'idle' | 'held' | 'copied' = 'idle'
  #isSyncing = false
  #rounds = 0
  #failure: unknown = null
  #reader: DatabaseSync | null = null
  #file: number | null = null

  constructor(database: DatabaseSync, path: string) {
    this.#path = path
    // With this limit, the file is longer only if the journal in it is.
    database.exec(`PRAGMA wal_autocheckpoint = 0; PRAGMA journal_size_limit = ${JOURNAL_BYTES}`)
    this.#checkpoint = database.prepare('PRAGMA wal_checkpoint(PASSIVE)')
  }

  /** Call it after each commit, outside a transaction. Throws errors of SQLite, and that of a failed sync. */
  advance(journalBytes: number): void {
    if (this.#failure !== null) throw this.#failure
    if (journalBytes > JOURNAL_BYTES_MAX) {
      this.#release()
      this.#copy()
    } else if (this.#isSyncing) return
    else if (this.#stage === 'idle' && journalBytes > JOURNAL_BYTES) {
      this.#rounds = 0
      this.#hold()
    } else if (this.#stage === 'held') {
      this.#copy()
      this.#sync()
    } else if (this.#stage === 'copied') {
      // The reader still holds its place, so this only counts.
      const isShort = this.#copy() <= LAST_PAGES
      this.#release()
      if (isShort || this.#rounds >= ROUNDS_MAX) this.#copy()
      else this.#hold()
    }
  }

  /** Only further commits end it, and the last checkpoint is short only if they are small. */
  get isUnderWay(): boolean {
    return this.#stage !== 'idle'
  }

  /**
   * The journal must then stay, so that the next start copies it again. A sync that still runs does not matter: SQLite syncs the database before it
   * gives up the journal, and Linux reports a failed write to every descriptor.
   */
  get hasFailed(): boolean {
    return this.#failure !== null
  }

  /** POSIX ends all locks of a process on a file when any descriptor of it is closed. So the one for syncs outlives the connections. */
  close(closeDatabase: () => void): void {
    this.#reader?.close()
    closeDatabase()
    // While a sync uses it, it stays open for good: later, this process may have opened the database again.
    if (this.#file !== null && !this.#isSyncing) closeSync(this.#file)
  }

  #hold(): void {
    this.#reader ??= new DatabaseSync(this.#path, { readOnly: true })
    this.#reader.exec('BEGIN; SELECT 1 FROM sqlite_schema LIMIT 1')
    this.#stage = 'held'
  }

  #release(): void {
    if (this.#stage !== 'idle') this.#reader!.exec('COMMIT')
    this.#stage = 'idle'
  }

  /** Returns the number of pages that are left. */
  #copy(): number {
    const { log, checkpointed } = this.#checkpoint.get()!
    return Number(log) - Number(checkpointed)
  }

  #sync(): void {
    this.#file ??= openSync(this.#path, 'r+')
    this.#stage = 'copied'
    this.#isSyncing = true
    this.#rounds++
    fdatasync(this.#file, (failure) => {
      this.#failure = failure
      this.#isSyncing = false
    })
  }
}
