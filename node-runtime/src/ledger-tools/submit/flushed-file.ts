import { close, closeSync, fdatasync, openSync, readSync, writeFileSync } from 'node:fs'
import { promisify } from 'node:util'

const [sync, closed] = [promisify(fdatasync), promisify(close)]
const PIECE_BYTES = 1024 * 1024

/** A file to append to. Writers that wait for the disk at the same time share one flush. */
export class FlushedFile {
  readonly #descriptor: number
  #running: Promise<void> = Promise.resolve()
  /** Begins after the running one, so that it covers everything written until then. */
  #next: Promise<void> | null = null
  /** A write has failed, and may have left a part of its text. Nothing may follow that. */
  #failure: { readonly cause: unknown } | null = null

  constructor(descriptor: number) {
    this.#descriptor = descriptor
  }

  write(text: string): void {
    if (this.#failure !== null) throw this.#failure.cause
    try {
      writeFileSync(this.#descriptor, text)
    } catch (cause) {
      this.#failure = { cause }
      throw cause
    }
  }

  /** Resolves when everything that was written is on disk. After one failure, it always fails. */
  flushed(): Promise<void> {
    this.#next ??= this.#running.then(() => {
      this.#running = this.#next!
      this.#next = null
      return sync(this.#descriptor)
    })
    return this.#next
  }

  async close(): Promise<void> {
    await Promise.allSettled([this.#next, this.#running])
    await closed(this.#descriptor)
  }
}

/** The lines of such a file that have an end, with one character for each byte. */
export function* wholeLines(file: string): Generator<string> {
  const descriptor = openSync(file, 'r')
  try {
    const piece = Buffer.alloc(PIECE_BYTES)
    let rest = ''
    for (let length = readSync(descriptor, piece); length > 0; length = readSync(descriptor, piece)) {
      const lines = (rest + piece.toString('latin1', 0, length)).split('\n')
      rest = lines.pop()!
      yield* lines
    }
  } finally {
    closeSync(descriptor)
  }
}
