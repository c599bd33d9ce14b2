/** HO1: writes to a file descriptor that may be full, gone or never read. It never throws and never makes its caller wait. */
import { constants, fstatSync, openSync, writeSync, writev } from 'node:fs'
import { isatty } from 'node:tty'

/** Text that may wait for a slow reader. */
const WAITING_BYTES_MAX = 1024 * 1024
const SLOW_RETRY_MS = 10
const BROKEN_RETRY_MS = 500
/** For the write in the thread pool, whose end cannot be seen while the process ends. */
const LAST_WRITE_MS = 50
const NEWLINE = 0x0a

export class Outlet {
  /** Called when everything is written again, with the number of lines that were dropped before, and the cause. */
  onRecovered: (lines: number, why: string) => void = () => undefined
  readonly #fd: number
  /** Then the thread pool writes: a disk or a terminal can stand still. */
  readonly #mayBlock: boolean
  readonly #waiting: Buffer[] = []
  #waitingBytes = 0
  /** The write in the thread pool: when it began, and how many of the waiting pieces it has. */
  #inPool: { readonly since: number; readonly pieces: number } | null = null
  #retry: NodeJS.Timeout | undefined
  #isBroken = false
  #dropped = 0
  #told = 0
  #why = ''

  /** @param fd a pipe or socket must be in non-blocking mode, as it is once Node has a stream for it */
  constructor(fd: number) {
    const stats = fstatSync(fd)
    const own = stats.isFIFO() || isatty(fd) ? openAgain(fd) : null
    this.#fd = own ?? fd
    this.#mayBlock = process.platform === 'win32' || !(own !== null || stats.isFIFO() || stats.isSocket())
  }

  get droppedLines(): number {
    return this.#dropped
  }

  /** Whether text waits that can still be written. */
  get isBusy(): boolean {
    return this.#waiting.length > 0 && !this.#isBroken
  }

  write(text: string | Uint8Array): void {
    const bytes = Buffer.from(text)
    if (bytes.length === 0) return
    if (this.#waitingBytes >= WAITING_BYTES_MAX) {
      this.#drop([bytes], 'it was not read in time')
      return
    }
    this.#waiting.push(bytes)
    this.#waitingBytes += bytes.length
    if (this.#retry === undefined || this.#isBroken) this.#advance()
  }

  /** For the end of the process, when no callback runs any more. @param hungMs a write that has lasted this long will not end */
  flushSync(hungMs: number): void {
    if (this.#inPool !== null) {
      if (performance.now() - this.#inPool.since >= hungMs) return
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, LAST_WRITE_MS)
      this.#waiting.splice(0, this.#inPool.pieces)
    }
    this.#writeSync()
  }

  #advance(): void {
    clearTimeout(this.#retry)
    this.#retry = undefined
    if (this.#mayBlock) this.#writeInPool()
    else this.#after(this.#writeSync())
  }

  /** Piece by piece: a pipe mixes a short write with no other, so lines stay whole beside those of another writer. */
  #writeSync(): NodeJS.ErrnoException | null {
    try {
      while (this.#waiting.length > 0) this.#remove(writeSync(this.#fd, this.#waiting[0]!))
      return null
    } catch (error) {
      return error as NodeJS.ErrnoException
    }
  }

  #writeInPool(): void {
    if (this.#inPool !== null) return
    this.#inPool = { since: performance.now(), pieces: this.#waiting.length }
    writev(this.#fd, [...this.#waiting], (error, bytes) => {
      this.#inPool = null
      if (error === null) this.#remove(bytes)
      this.#after(error)
    })
  }

  #after(error: NodeJS.ErrnoException | null): void {
    this.#isBroken = error !== null && error.code !== 'EAGAIN'
    if (error !== null) {
      // The first piece stays: it may be half written, and its write shows when the output works again.
      if (this.#isBroken) this.#dropAllButFirst(error.code ?? error.message)
      this.#retry = setTimeout(() => this.#advance(), this.#isBroken ? BROKEN_RETRY_MS : SLOW_RETRY_MS).unref()
    } else if (this.#waiting.length > 0) this.#advance()
    else if (this.#dropped > this.#told) {
      const lines = this.#dropped - this.#told
      this.#told = this.#dropped
      this.onRecovered(lines, this.#why)
    }
  }

  /** Removes what was written. */
  #remove(bytes: number): void {
    this.#waitingBytes -= bytes
    let left = bytes
    let end = 0
    for (; left > 0 && left >= this.#waiting[end]!.length; end += 1) left -= this.#waiting[end]!.length
    if (left > 0) this.#waiting[end] = this.#waiting[end]!.subarray(left)
    this.#waiting.splice(0, end)
  }

  #dropAllButFirst(why: string): void {
    this.#drop(this.#waiting.splice(1), why)
    this.#waitingBytes = this.#waiting[0]!.length
  }

  #drop(pieces: readonly Buffer[], why: string): void {
    this.#why = why
    for (const piece of pieces) {
      for (let at = piece.indexOf(NEWLINE); at !== -1; at = piece.indexOf(NEWLINE, at + 1)) this.#dropped += 1
    }
  }
}

/**
 * Another descriptor of the same pipe or terminal, which never blocks. The mode of an inherited one is shared with other processes, which may change it.
 * Null where the system has no such way.
 */
function openAgain(fd: number): number | null {
  try {
    return openSync(`/proc/self/fd/${fd}`, constants.O_WRONLY | constants.O_NONBLOCK | constants.O_NOCTTY)
  } catch {
    return null
  }
}
