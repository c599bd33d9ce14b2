import { close, fdatasync, writeSync } from 'node:fs'
import { promisify } from 'node:util'

const [sync, closed] = [promisify(fdatasync), promisify(close)]

/** A file to append to. Writers that wait for the disk at the same time share one flush. */
export class FlushedFile {
  readonly #descriptor: number
  #running: Promise<void> = Promise.resolve()
  /** Begins after the running one, so that it covers everything written until then. */
  #next: Promise<void> | null = null

  constructor(descriptor: number) {
    this.#descriptor = descriptor
  }

  write(text: string): void {
    writeSync(this.#descriptor, text)
  }

  /** Resolves when everything that was written is on disk. */
  flushed(): Promise<void> {
    this.#next ??= this.#running.then(() => {
      this.#running = this.#next!
      this.#next = null
      return sync(this.#descriptor)
    })
    return this.#next
  }

  async close(): Promise<void> {
    await this.#next
    await this.#running
    await closed(this.#descriptor)
  }
}
