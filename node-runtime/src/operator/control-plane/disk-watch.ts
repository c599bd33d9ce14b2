/** RG14: the disk of an own control plane. Its own space and a reserve let it store decisions after another program has filled that disk. */

import { stat, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { messageOf } from '@baton/shared/base/errors'
import type { Log } from '@baton/shared/base/log'
import { addToReserve, freeOnePiece, RESERVE_FILE } from '../../platform/files/reserve.ts'
import { OwnSpace } from './own-space.ts'

const MIB = 2 ** 20
/** On a small volume, each of the two is a quarter of it. */
const BYTES = { reserve: 32 * MIB, low: 256 * MIB }
/** With less, a new database does not fit. */
const FULL_BYTES = MIB / 4
const LOOK_MS = 2_000

export class DiskWatch {
  /** The free bytes, while they are few. */
  low: number | null = null
  /** The disk is full, and a decision has no space left, or has already failed. */
  cannotStore = false
  #hasFailed = false
  readonly #own: OwnSpace
  readonly #folder: string
  readonly #log: Log
  #isStopped = false

  constructor(folder: string, log: Log) {
    this.#folder = folder
    this.#log = log
    this.#own = new OwnSpace(folder)
    this.#makeRoom()
    void this.#look()
  }

  /** For each line that workerd logs. */
  noteLine(line: string): void {
    this.#hasFailed ||= this.low !== null && /SQLITE_(FULL|IOERR|CANTOPEN)|disk is full|no space/i.test(line)
    this.#makeRoom()
  }

  /** For a start, and after each error of workerd: the nodes repeat what has failed. Room that is made earlier would go to the other program. */
  #makeRoom(): void {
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
      const hasSpace = await this.#own.keep(blocks * bsize, free)
      // A piece of the reserve is no room yet: the other program may take it.
      this.#hasFailed &&= free < 2 * MIB
      this.cannotStore = (this.cannotStore || free < FULL_BYTES) && free < 2 * MIB && (this.#hasFailed || !hasSpace)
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
