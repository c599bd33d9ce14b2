/** RG14: the disk of an own control plane. A reserve lets it store decisions after another program has filled that disk. */

import { stat, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { messageOf } from '@baton/shared/base/errors'
import type { Log } from '@baton/shared/base/log'
import { addToReserve, freeOnePiece, RESERVE_FILE } from '../../platform/files/reserve.ts'

const MIB = 2 ** 20
/** On a small volume, each of the two is a quarter of it. */
const BYTES = { reserve: 32 * MIB, low: 256 * MIB }
const LOOK_MS = 5_000

export class DiskWatch {
  /** The free bytes, while they are few. */
  low: number | null = null
  readonly #folder: string
  readonly #log: Log
  #isStopped = false

  constructor(folder: string, log: Log) {
    this.#folder = folder
    this.#log = log
    this.makeRoom()
    void this.#look()
  }

  /** For a start, and after each error of workerd: the nodes repeat what has failed. Room that is made earlier would go to the other program. */
  makeRoom(): void {
    try {
      freeOnePiece(this.#folder)
    } catch (error) {
      this.#failed(error)
    }
  }

  stop(): void {
    this.#isStopped = true
  }

  async #look(): Promise<void> {
    try {
      const { bavail, blocks, bsize } = await statfs(this.#folder)
      const [free, quarter] = [bavail * bsize, (blocks * bsize) / 4]
      const spare = free - Math.min(BYTES.low, quarter)
      if (spare < 0 && this.low === null)
        this.#log.warn({ event: 'disk-fills', free }, `the disk of ${this.#folder} is nearly full: make room`)
      this.low = spare < 0 ? free : null
      const { size } = await stat(join(this.#folder, RESERVE_FILE)).catch(() => ({ size: 0 }))
      const lacking = Math.min(BYTES.reserve, quarter) - size
      if (lacking > 0 && lacking < spare) await addToReserve(this.#folder, lacking)
    } catch (error) {
      this.#failed(error)
    }
    setTimeout(() => this.#isStopped || this.#look(), LOOK_MS).unref()
  }

  #failed(error: unknown): void {
    this.#log.warn({ event: 'disk-watch-failed' }, `the disk of ${this.#folder} cannot be checked: ${messageOf(error)}`)
  }
}
