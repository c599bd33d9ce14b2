/**
 * The write path of a node. A transaction changes pages all over the database, and SQLite writes each changed page twice. So no commit touches the
 * tables. All writes go, in their order, into the current segment: in memory for reads, and at the end of its redo file, where one fsync makes them
 * durable. A full segment is flushed to the tables while the next one fills.
 *
 * After a power cut, the folder has all writes up to some point, and at least those of the last commit. Three rules keep that true:
 *
 * 1. A segment ends on stable storage before the next one is written, and before its flush begins.
 * 2. A flush is on stable storage before its segment leaves the memory, and before its file is written again.
 * 3. After the first failure nothing is written: after a failed fsync, a later one that succeeds proves nothing.
 */
import { closeSync, openSync } from 'node:fs'
import { join } from 'node:path'
import { performance } from 'node:perf_hooks'
import type { DatabaseSync } from 'node:sqlite'
import { AssertionFailure, assert } from '@baton/shared/base/assert'
import { diskWaitMs } from '../../platform/disk-wait.ts'
import { withReserve } from '../../platform/files/reserve.ts'
import { storageError } from '../../platform/files/storage-error.ts'
import { DEFAULT_LIMITS } from '../../platform/memory-budget.ts'
import { filesInPlace } from './files-in-place.ts'
import { beginRedo, endRedo, type FlushSettings, flushSegment, JOURNAL_BYTES } from './flush.ts'
import { type Flusher, FlushThread } from './flusher.ts'
import { fileOf, RedoWriter } from './redo-file.ts'
import { RedoSync } from './redo-sync.ts'
import { DATABASE_FILE, REDO_FILES } from './schema.ts'
import { Segment } from './segment.ts'
import { Snapshot, type StoredView, tablesView, viewOver } from './stored-view.ts'

/** A segment of this size ends. More means fewer pages written, but more memory and a longer start after a crash. */
const SEGMENT_BYTES = DEFAULT_LIMITS.segmentBytes
/** While the flush before it runs, a segment grows to this multiple. Then the node has outrun its disk, and stands still like a frozen process. */
const OVERRUN = 1.5
/** LM7: on a disk with little room, a segment ends at this part of it. */
const OF_ROOM = { part: 1 / 16, leastBytes: 128 * 1024 } as const
/** A segment of a running node ends at this age, so that its tables alone are never much older. */
const SEGMENT_MS = 10_000

export interface GroupCommitOptions {
  readonly folder: string
  /** Added to every commit, to imitate a slower disk (bench only). Default 0. */
  readonly injectFsyncMs?: number
  /** Called for every commit with an fsync. `waitedMs` leaves out the time in which this thread had other work. */
  readonly onCommit?: (durationMs: number, waitedMs: number) => void
  /** A thread makes the flushes, and the next commit throws its error. Otherwise a flush is part of the commit that fills a segment. */
  readonly hasThread?: boolean
  /** Defaults: `SEGMENT_BYTES`, `JOURNAL_BYTES`. */
  readonly segmentBytes?: number
  readonly journalBytes?: number
  /** SQLite's page cache in each thread. */
  readonly cacheKiB?: number
}

export class GroupCommit {
  readonly #database: DatabaseSync
  readonly #options: GroupCommitOptions
  readonly #snapshot: Snapshot
  readonly #tables: StoredView
  readonly #settings: FlushSettings
  readonly #syncs: readonly RedoSync[]
  readonly #checkFiles: () => void
  readonly #flusher: Flusher
  #view: StoredView
  #writer: RedoWriter
  #current = new Segment()
  #segmentBytes = 0
  /** Sum of the sizes of the segments that have ended. */
  #ended = 0
  /** Bytes of the current segment that its file has. */
  #appended = 0
  /** From its end until its flush has ended. */
  #flushing: Segment | null = null
  /** The file that a commit is syncing. It is not that of `#writer` if the commit ends a segment. */
  #syncing: RedoWriter | null = null
  /** The current segment is to end, however small it is. */
  #isDue = false
  #age: NodeJS.Timeout | undefined
  #failed: unknown = null

  /** Flushes what a crash has left. @throws as `beginRedo` */
  constructor(database: DatabaseSync, options: GroupCommitOptions) {
    const { folder, injectFsyncMs = 0, hasThread = false, journalBytes = JOURNAL_BYTES } = options
    const salt = beginRedo(database, folder)
    this.#database = database
    this.#options = options
    this.fitInto(Number.POSITIVE_INFINITY)
    this.#snapshot = new Snapshot(database)
    this.#tables = tablesView(database, folder)
    this.#view = viewOver(this.#tables, [this.#current])
    this.#settings = { folder, files: REDO_FILES.map((name) => openSync(join(folder, name), 'r+')), journalBytes }
    this.#syncs = REDO_FILES.map((name) => new RedoSync(join(folder, name), injectFsyncMs))
    this.#checkFiles = filesInPlace(folder, DATABASE_FILE, REDO_FILES)
    this.#writer = new RedoWriter(this.#settings.files, salt)
    this.#flusher = hasThread ? new FlushThread(this.#settings, this.#flushed, options.cacheKiB) : this.#ownFlusher()
  }

  /** Has all writes, committed or not. Do not keep it. */
  view(): StoredView {
    this.#snapshot.hold()
    return this.#view
  }

  write(work: (segment: Segment) => void): void {
    this.#guarded('write', () => work(this.#current))
    if (this.#options.hasThread !== true || this.#current.length === 0) return
    this.#age ??= setTimeout(() => this.flush(), SEGMENT_MS).unref()
  }

  /** For a table that is in no segment. On stable storage when it returns. */
  writeTable(work: () => void): void {
    this.#snapshot.release()
    this.#guarded('write', () => {
      work()
      this.#checkFiles()
    })
  }

  /** The writes then survive the process, and other readers of the folder find them. After the next sync they also survive the host. */
  commitWithoutSync(): void {
    this.#guarded('commit', () => this.#append())
    if (this.#syncing === null && this.#isOverrun) this.commit()
  }

  /** Does nothing, not even an fsync, when everything is durable and no flush is due. */
  commit(): void {
    const [started, begun] = [performance.now(), this.#beginCommit()]
    if (begun === null) return
    this.#guarded('commit', () => begun.sync.blocking())
    const ms = performance.now() - started
    begun.end()
    this.#options.onCommit?.(ms, ms)
  }

  /** `commit` that leaves the thread free while the disk works. No other commit may begin before it has ended. */
  async commitInBackground(): Promise<void> {
    const waitedMs = () => performance.nodeTiming.idleTime + diskWaitMs()
    const [started, waitedBefore, begun] = [performance.now(), waitedMs(), this.#beginCommit()]
    if (begun === null) return
    await begun.sync.inBackground().catch((error: unknown) => this.#fail(error, 'commit'))
    if (!this.#database.isOpen) return
    begun.end()
    this.#options.onCommit?.(performance.now() - started, waitedMs() - waitedBefore)
  }

  /** A commit would end the current segment. So one is wanted, also if nothing waits for it. */
  isFlushDue(): boolean {
    const isFull = this.#current.size >= this.#segmentBytes
    return this.#isOverrun || ((isFull || this.#isDue) && this.#flushing === null)
  }

  /** @param roomBytes what the disk has for the redo files and the journal */
  fitInto(roomBytes: number): void {
    const fitting = Math.max(OF_ROOM.leastBytes, roomBytes * OF_ROOM.part)
    this.#segmentBytes = Math.min(this.#options.segmentBytes ?? SEGMENT_BYTES, fitting)
  }

  /** Of the writes that the tables lack. */
  unflushedBytes(): number {
    return this.#current.size + (this.#flushing?.size ?? 0)
  }

  /** The same measure for all writes since the store was opened. */
  writtenBytes(): number {
    return this.#ended + this.#current.size
  }

  /** Makes a flush due. Without a thread, it commits and flushes at once. */
  flush(): void {
    this.#isDue = this.#current.length > 0
    if (this.#options.hasThread !== true) this.commit()
  }

  /**
   * Discards what is not committed. Returns whether the tables have all the rest; otherwise journal and redo files must stay for the next start.
   * @throws as `Flusher.close`; the files then stay open
   */
  close(): boolean {
    clearTimeout(this.#age)
    this.#snapshot.release()
    this.#flusher.close()
    // A sync that still runs may fail.
    const isWhole = this.#failed === null && this.#syncing === null && this.#end()
    this.#failed ??= new AssertionFailure('the store is closed')
    for (const sync of this.#syncs) sync.close()
    for (const file of this.#settings.files) closeSync(file)
    for (const segment of [this.#flushing, this.#current]) segment?.free()
    this.#view = this.#tables
    return isWhole
  }

  /** A failure loses nothing. */
  #end(): boolean {
    try {
      this.#checkFiles()
      endRedo(this.#database, this.#settings, this.#writer)
      return true
    } catch {
      return false
    }
  }

  get #isOverrun(): boolean {
    return this.#current.size >= OVERRUN * this.#segmentBytes
  }

  #append(): void {
    const isEndSyncing = this.#syncing !== null && this.#syncing !== this.#writer
    if (isEndSyncing || this.#appended === this.#current.length) return
    withReserve(this.#options.folder, () => this.#writer.append(this.#current.bytesFrom(this.#appended)))
    this.#appended = this.#current.length
  }

  /** Returns the file to sync, and what to call after that. Null when there is nothing to sync. */
  #beginCommit(): { readonly sync: RedoSync; readonly end: () => void } | null {
    const writer = this.#writer
    this.#guarded('commit', () => {
      assert(this.#syncing === null, 'one sync at a time')
      this.#append()
      if (this.isFlushDue()) this.#endSegment()
    })
    const { written, salt } = writer
    if (writer.synced === written) return null
    this.#syncing = writer
    const end = () => {
      this.#syncing = null
      writer.synced = written
      this.#checkFiles()
      if (writer === this.#writer) return
      this.#snapshot.release()
      this.#flusher.start(salt)
    }
    return { sync: this.#syncs[fileOf(salt)]!, end: () => this.#guarded('commit', end) }
  }

  #endSegment(): void {
    // The flush before may be waiting for this reader.
    this.#snapshot.release()
    this.#flusher.wait()
    if (this.#failed !== null) throw this.#failed
    this.#writer = new RedoWriter(
      this.#settings.files,
      withReserve(this.#options.folder, () => this.#writer.end()),
    )
    this.#ended += this.#current.size
    this.#flushing = this.#current
    this.#current = new Segment()
    this.#view = viewOver(this.#tables, [this.#flushing, this.#current])
    this.#appended = 0
    this.#isDue = false
    clearTimeout(this.#age)
    this.#age = undefined
  }

  readonly #flushed = (failure: unknown): void => {
    this.#failed ??= failure
    if (failure !== null) return
    // An open snapshot has the tables without the segment.
    this.#snapshot.release()
    this.#view = viewOver(this.#tables, [this.#current])
    this.#flushing?.free()
    this.#flushing = null
  }

  #ownFlusher(): Flusher {
    const start: Flusher['start'] = (salt) => {
      flushSegment(this.#database, this.#settings, salt)
      this.#flushed(null)
    }
    return { start, wait() {}, close() {} }
  }

  #guarded(action: string, work: () => void): void {
    if (this.#failed !== null) throw this.#failed
    try {
      work()
    } catch (error) {
      this.#fail(error, action)
    }
  }

  #fail(error: unknown, action: string): never {
    this.#failed ??= storageError(error, this.#options.folder, action)
    throw this.#failed
  }
}
