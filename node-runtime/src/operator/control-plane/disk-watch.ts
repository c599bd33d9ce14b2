/** RG14: the disk of an own control plane. Its own space and a reserve let it store decisions after another program has filled that disk. */

import { rm, stat, statfs, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { messageOf } from '@baton/shared/base/errors'
import type { Log } from '@baton/shared/base/log'
import { addToReserve, freeOnePiece, RESERVE_FILE } from '../../platform/files/reserve.ts'
import { lacksSpace } from '../../platform/files/storage-error.ts'
import { DATABASES } from './copies.ts'
import { OwnSpace } from './own-space.ts'

const MIB = 2 ** 20
/** On a small volume, each of the two is a quarter of it. */
const BYTES = { reserve: 32 * MIB, low: 256 * MIB }
/** With less, a new database does not fit. */
const FULL_BYTES = MIB / 4
const PROBE = { file: 'write.probe', bytes: 65_536 }
const REFUSES_WRITES = ['EROFS', 'EIO', 'EACCES', 'EPERM']
const LOOK_MS = 2_000

export class DiskWatch {
  /** The free bytes, while they are few. */
  low: number | null = null
  /** The disk refuses writes. Or it is full, no reserve is left, and a decision has no space of its own or has already failed. */
  cannotStore = false
  #hasFailed = false
  readonly #own: OwnSpace
  readonly #folder: string
  readonly #log: Log
  #isStopped = false

  constructor(folder: string, log: Log) {
    this.#folder = folder
    this.#log = log
    this.#own = new OwnSpace(join(folder, DATABASES))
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
      const fits = await this.#tryWrite()
      const { bavail, blocks, bsize } = await statfs(this.#folder)
      // The free blocks do not show a user's quota, under which no piece of the reserve is freed.
      const isOverQuota = !fits && bavail * bsize >= 2 * MIB
      const [free, quarter] = [isOverQuota ? 0 : bavail * bsize, (blocks * bsize) / 4]
      const spare = free - Math.min(BYTES.low, quarter)
      if (spare < 0 && this.low === null)
        this.#log.warn({ event: 'disk-fills', free }, `the disk of ${this.#folder} is nearly full: make room`)
      this.low = spare < 0 ? free : null
      const hasSpace = await this.#own.keep(blocks * bsize, free)
      const { size } = await stat(join(this.#folder, RESERVE_FILE)).catch(() => ({ size: 0 }))
      // A freed piece is no room yet: the other program may take it. Each failure frees another, until none is left.
      this.#hasFailed &&= free < 2 * MIB
      const isFull = free < (this.cannotStore ? 2 * MIB : FULL_BYTES) && (size === 0 || isOverQuota)
      this.cannotStore = isFull && (this.#hasFailed || !hasSpace)
      const lacking = Math.min(BYTES.reserve, quarter) - size
      if (lacking > 0 && lacking < spare) await addToReserve(this.#folder, lacking)
    } catch (error) {
      this.#failed(error)
    }
    setTimeout(() => this.#isStopped || this.#look(), LOOK_MS).unref()
  }

  /** Resolves to whether a small file fits. It is deleted before it reaches the disk. @throws any other error, as on a read-only disk */
  async #tryWrite(): Promise<boolean> {
    const file = join(this.#folder, PROBE.file)
    try {
      await writeFile(file, Buffer.alloc(PROBE.bytes, 1)).finally(() => rm(file, { force: true }))
      return true
    } catch (error) {
      if (lacksSpace(error)) return false
      // A process that is out of files or memory still has a working disk.
      this.cannotStore ||= REFUSES_WRITES.includes((error as NodeJS.ErrnoException).code ?? '')
      throw error
    }
  }

  #failed(error: unknown): void {
    this.#log.warn({ event: 'disk-watch-failed' }, `the disk of ${this.#folder} cannot be checked: ${messageOf(error)}`)
  }
}
