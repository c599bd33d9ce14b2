/** LM7: how fast a disk fills, on average over the last day that the process has run. */

import { type DiskFigures, roomOf } from './disk-level.ts'

export const DAY_MS = 86_400_000
const SAMPLE_MS = 60_000
/** The tables grow in steps of up to ten seconds. */
const OWN_AFTER_MS = 30_000
/** Other programs write and delete in bursts. */
const OTHERS_AFTER_MS = 3_600_000

export interface Growth {
  /** 0: the disk does not fill. */
  readonly bytesPerDay: number
  /** Infinite then. */
  readonly daysLeft: number
  readonly measuredMs: number
}

interface Sample {
  readonly at: number
  readonly used: number
  readonly room: number
}

export class DiskGrowth {
  readonly #samples: Sample[] = []
  #present: Growth | null = null

  /** Null: not known yet. */
  get present(): Growth | null {
    return this.#present
  }

  note(at: number, disk: DiskFigures): void {
    const samples = this.#samples
    const now = { at, used: disk.used, room: roomOf(disk) }
    if (at - (samples.at(-1)?.at ?? Number.NEGATIVE_INFINITY) >= SAMPLE_MS) samples.push(now)
    while (samples.length > 1 && at - samples[1]!.at >= DAY_MS) samples.shift()
    const first = samples[0]!
    const measuredMs = at - first.at
    if (measuredMs < OWN_AFTER_MS) return
    // Space that an operator has freed does not hide that the tables grow.
    const bytes = Math.max(0, now.used - first.used, measuredMs < OTHERS_AFTER_MS ? 0 : first.room - now.room)
    const bytesPerDay = Math.ceil((bytes * DAY_MS) / measuredMs)
    this.#present = { bytesPerDay, daysLeft: now.room <= 0 ? 0 : now.room / bytesPerDay, measuredMs }
  }
}
