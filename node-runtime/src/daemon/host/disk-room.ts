/** Watches the free space on the disk of the data folder, to raise an alert long before a commit fails. */

import { statfs } from 'node:fs/promises'
import { LIMITS } from '@baton/shared/base/limits'
import type { Node } from '../node.ts'
import { checkpointObstacle } from '../status/obstacles.ts'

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
  #room: DiskRoom | null = null

  /** @param everyMs interval between checks; the first one is immediate */
  constructor(node: Node, everyMs: number = LOOK_MS) {
    const folder = node.config.dataFolder
    this.#folder = folder
    void this.#look()
    node.job({ everyMs }, () => this.#look())
    node.alert('disk-fills', () => this.#room && roomAlert(folder, this.#room))
    node.work.watch('checkpoint', () => checkpointObstacle(folder))
    node.on('metrics', () => this.#room && node.metrics.set('baton_disk_free_bytes', this.#room.free))
  }

  /** Null: not known yet, or this file system does not report it. */
  get room(): DiskRoom | null {
    return this.#room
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
