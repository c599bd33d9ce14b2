/** Watches the free space on the disk of the data folder, to raise an alert long before a commit fails. */
import { statfs } from 'node:fs/promises'
import { LIMITS } from '@baton/shared/base/limits'

/** In bytes. */
export interface DiskRoom {
  readonly free: number
  readonly size: number
}

const LOOK_MS = 10_000
const MB = 1e6
const GB = 1e9

export class DiskRoomWatch {
  readonly #folder: string
  readonly #timer: NodeJS.Timeout
  #room: DiskRoom | null = null

  /** @param everyMs interval between checks; the first one is immediate */
  constructor(folder: string, everyMs: number = LOOK_MS) {
    this.#folder = folder
    this.#timer = setInterval(() => void this.#look(), everyMs)
    this.#timer.unref()
    void this.#look()
  }

  /** Null: not known yet, or this file system does not report it. */
  get room(): DiskRoom | null {
    return this.#room
  }

  alert(): string | null {
    return this.#room === null ? null : roomAlert(this.#folder, this.#room)
  }

  stop(): void {
    clearInterval(this.#timer)
  }

  async #look(): Promise<void> {
    try {
      const { bavail, blocks, bsize } = await statfs(this.#folder)
      this.#room = blocks === 0 ? null : { free: bavail * bsize, size: blocks * bsize }
    } catch {
      // If the folder is gone, the node ends at its next commit, with its own error.
      this.#room = null
    }
  }
}

export function roomAlert(folder: string, { free, size }: DiskRoom): string | null {
  if (free >= Math.min(size * LIMITS.diskFreePart, LIMITS.diskFreeBytes)) return null
  const room = free < GB ? `${Math.floor(free / MB)} MB` : `${(free / GB).toFixed(0)} GB`
  const left = `${room} (${Math.floor((100 * free) / size)} %)`
  return `the disk of ${folder} has only ${left} free. When it is full, this node stops, and its cluster can survive one failure less: free space, or use a larger disk`
}
