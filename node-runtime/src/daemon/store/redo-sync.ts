/** Puts a redo file on stable storage. Of two syncs at once, only one is told of a failure, so the caller begins one at a time. */
import { closeSync, fdatasync, fdatasyncSync, openSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { LIMITS } from '@baton/shared/base/limits'
import { waitForDisk } from '../../platform/disk-wait.ts'

export class RedoSync {
  readonly #file: number
  readonly #injectMs: number
  #isRunning = false
  #isClosed = false

  /** @param injectMs added to every sync, to imitate a slower disk (bench only) */
  constructor(path: string, injectMs: number) {
    this.#file = openSync(path, 'r+')
    this.#injectMs = injectMs
  }

  blocking(): void {
    waitForDisk(() => fdatasyncSync(this.#file), this.#injectMs)
  }

  /**
   * If the disk hangs, this thread joins the wait. The node then stalls as a whole: it does not look healthy to clients and peers, its queues do not
   * grow, and it notices the stall afterwards (EL2).
   */
  async inBackground(): Promise<void> {
    const failures: unknown[] = []
    const joining = setTimeout(() => {
      try {
        waitForDisk(() => fdatasyncSync(this.#file))
      } catch (error) {
        failures.push(error)
      }
    }, LIMITS.backgroundSyncMs)
    this.#isRunning = true
    const failure = await new Promise((resolve) => fdatasync(this.#file, resolve))
    clearTimeout(joining)
    this.#isRunning = false
    if (this.#isClosed) closeSync(this.#file)
    if (failure !== null || failures.length > 0) throw failure ?? failures[0]
    if (this.#injectMs > 0) await sleep(this.#injectMs)
  }

  close(): void {
    this.#isClosed = true
    if (!this.#isRunning) closeSync(this.#file)
  }
}
