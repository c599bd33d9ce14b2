/**
 * BK2: reads the pages of a database that another process writes, and learns which of them change.
 *
 * SQLite's own backup needs one read transaction for the whole copy, and no checkpoint gets past a reader. Here two connections take turns instead: at
 * each `follow` one begins to read, the new frames of the journal are noted, and the other ends. So a checkpoint lags by one turn at most. SQLite begins
 * the journal anew only if every reader has begun after its last frame was checkpointed, so no frame passes unseen.
 *
 * The formats: https://sqlite.org/walformat.html
 */
import { closeSync, fstatSync, openSync, readSync, realpathSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'
import { LOCKED_MS } from './open-database.ts'

/** The index of the journal begins with two copies of its header, which differ while it is written. */
const INDEX_HEADER_BYTES = 48
const JOURNAL_HEADER_BYTES = 32
const FRAME_HEADER_BYTES = 24

interface JournalState {
  /** Changes when the journal begins anew. */
  readonly salt: string
  /** Committed frames. */
  readonly frames: number
  /** Of the database after the last of them; 0 when there was none. */
  readonly pages: number
}

export class FollowedDatabase {
  readonly pageBytes: number
  /** Closed after the connections: POSIX ends all locks of a process on a file when any descriptor of it is closed. */
  readonly #opened = new DisposableStack()
  readonly #connections = new DisposableStack()
  readonly #readers: [reading: DatabaseSync, idle: DatabaseSync]
  readonly #files: { readonly database: number; readonly journal: number; readonly index: number }
  readonly #onChange: (page: number) => void
  #seen: JournalState = { salt: '', frames: 0, pages: 0 }
  /** The newest frame of each page that is in the journal. */
  readonly #frames = new Map<number, number>()

  /** @param onChange called by `follow` for each page that a commit has written. Pages count from 1. */
  constructor(path: string, onChange: (page: number) => void) {
    this.#onChange = onChange
    try {
      // SQLite keeps the journal beside the file that a link leads to.
      const file = realpathSync(path)
      const connect = () => this.#connections.use(new DatabaseSync(file, { readOnly: true, timeout: LOCKED_MS }))
      const open = (end: string) => this.#opened.adopt(openSync(file + end, 'r'), closeSync)
      this.#readers = [connect(), connect()]
      beginReading(this.#readers[0])
      this.pageBytes = Number(this.#readers[0].prepare('PRAGMA page_size').get()!.page_size)
      this.#files = { database: open(''), journal: open('-wal'), index: open('-shm') }
    } catch (error) {
      this.close()
      throw error
    }
  }

  /** As of the last `follow`. */
  get pages(): number {
    return this.#seen.pages || Math.floor(fstatSync(this.#files.database).size / this.pageBytes)
  }

  get journalBytes(): number {
    return this.#seen.frames * this.pageBytes
  }

  /** Moves on to the last commit. False when the writer was in the way: call it again. */
  follow(): boolean {
    beginReading(this.#readers[1])
    const now = this.#journalState()
    if (now !== null) {
      this.#noteFrames(now)
      this.#readers.reverse()
    }
    this.#readers[1].exec('COMMIT')
    return now !== null
  }

  /** A run of pages as of the last `follow`. Null when the journal has begun anew since: follow, and read again. */
  read(first: number, count: number): Buffer | null {
    const { pageBytes } = this
    const run = Buffer.alloc(count * pageBytes)
    readSync(this.#files.database, run, 0, run.length, (first - 1) * pageBytes)
    let isFromJournal = false
    for (let at = 0; at < count; at++) {
      const frame = this.#frames.get(first + at)
      if (frame === undefined) continue
      readSync(this.#files.journal, run, at * pageBytes, pageBytes, this.#startOf(frame) + FRAME_HEADER_BYTES)
      isFromJournal = true
    }
    // SQLite changes the salt before it overwrites a frame.
    return isFromJournal && this.#journalState()?.salt !== this.#seen.salt ? null : run
  }

  close(): void {
    this.#connections.dispose()
    this.#opened.dispose()
  }

  #noteFrames(now: JournalState): void {
    const isSameJournal = now.salt === this.#seen.salt
    if (!isSameJournal) this.#frames.clear()
    const number = Buffer.alloc(4)
    for (let frame = isSameJournal ? this.#seen.frames : 0; frame < now.frames; frame++) {
      readSync(this.#files.journal, number, 0, number.length, this.#startOf(frame))
      this.#frames.set(number.readUInt32BE(), frame)
      this.#onChange(number.readUInt32BE())
    }
    this.#seen = now
  }

  #startOf(frame: number): number {
    return JOURNAL_HEADER_BYTES + frame * (FRAME_HEADER_BYTES + this.pageBytes)
  }

  #journalState(): JournalState | null {
    // In the byte order of the host.
    const words = new Uint32Array((2 * INDEX_HEADER_BYTES) / 4)
    const bytes = Buffer.from(words.buffer)
    readSync(this.#files.index, bytes, 0, bytes.length, 0)
    if (!bytes.subarray(0, INDEX_HEADER_BYTES).equals(bytes.subarray(INDEX_HEADER_BYTES))) return null
    return { frames: words[4]!, pages: words[5]!, salt: bytes.toString('hex', 32, 40) }
  }
}

function beginReading(database: DatabaseSync): void {
  database.exec('BEGIN; SELECT 1 FROM sqlite_schema LIMIT 1')
}
