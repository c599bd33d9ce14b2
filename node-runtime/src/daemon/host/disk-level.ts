/** LM7: what the figures of a disk mean for a node. All amounts are bytes. */

import { LIMITS } from '@baton/shared/base/limits'

export interface DiskFigures {
  readonly size: number
  readonly free: number
  /** Of these files. */
  readonly reserve: number
  readonly journal: number
  /** Pages of the tables: with rows, without any, and those that only the journal has, so that the database file must still grow by them. */
  readonly used: number
  readonly reusable: number
  readonly unplaced: number
}

/** `full`: the node takes no new transactions. `stopped`: it stores no blocks either, and keeps what is left to drop old ones. */
export type DiskLevel = 'open' | 'full' | 'stopped'

/** Of the database. The journal holds each page that a write changes. */
export const PAGE_BYTES = 4_096
/** A node that was full begins again with so much more than the floor. */
const AGAIN = 1.25
/** Parts of the reserve: the room for new rows below which a node stops, and the room for its journal below which it is full, or stops. */
const LEAST = { forRows: 1 / 2, journalOpen: 1 / 4, journalRuns: 1 / 8 } as const

/** A flush changes more pages of a larger database. */
export function reserveFor({ size, used, reusable }: DiskFigures): number {
  const { diskReservePart: part, diskReserveBytes: bytes } = LIMITS
  return Math.floor(Math.min(size * part, bytes.most, bytes.least + (used + reusable) * part))
}

/** It is left for the blocks of an idle chain, and for those that other members fill. */
export function floorOf({ size }: Pick<DiskFigures, 'size'>): number {
  return Math.min(size * LIMITS.diskFloorPart, LIMITS.diskFloorBytes)
}

/** What the node can use for its journal and its redo files. */
export function workRoom({ free, reserve, journal, unplaced }: DiskFigures): number {
  return Math.max(0, free + reserve + journal - unplaced)
}

/** By how much the tables can grow until the node is full. Negative when it is. */
export function roomOf(disk: DiskFigures): number {
  return workRoom(disk) + disk.reusable - reserveFor(disk) - floorOf(disk)
}

/** What the node can spend on writes that may wait. They leave the reserve whole, and a second floor for transactions. */
export function spareRoom(disk: DiskFigures): number {
  return Math.min(roomOf(disk) - floorOf(disk), workRoom(disk) - reserveFor(disk))
}

/**
 * @param coming what two copies of the writes that the tables lack will take
 * @param step the part of that which no redo file has yet
 */
export function levelOf(disk: DiskFigures, coming: number, before: DiskLevel, step = 0): DiskLevel {
  const [work, reserve] = [workRoom(disk), reserveFor(disk)]
  const afterFull = (AGAIN - 1) * floorOf(disk)
  // A stop flushes what was coming, which often takes less than was feared. On a small disk, that alone would pass for new room.
  const margin = { open: 0, full: afterFull, stopped: Math.max(afterFull, reserve) }[before]
  // Free pages of the tables are no room for the journal or a redo file. Each takes one of the two copies.
  if (work - (coming + step) / 2 < reserve * LEAST.journalRuns) return 'stopped'
  if (roomOf(disk) - coming >= margin && work >= reserve * LEAST.journalOpen) return 'open'
  return before !== 'stopped' && work + disk.reusable - coming >= reserve * LEAST.forRows ? 'full' : 'stopped'
}

/** Whether the node would be open if its tables were empty. Otherwise only space of the file system helps. */
export function droppingHelps(disk: DiskFigures, step: number): boolean {
  return levelOf({ ...disk, used: 0, reusable: disk.used + disk.reusable }, step, 'open', step) === 'open'
}
