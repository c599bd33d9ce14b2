/** LM7: watches the disk of the data folder. It announces a disk that fills, says when the node must take less, and keeps the reserve. */

import { statfsSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { BatonError, messageOf } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import type { LedgerWrite } from '@baton/shared/core/chain/store'
import type { DiskStatus } from '../../api/node-service.ts'
import { addToReserve, RESERVE_FILE } from '../../platform/files/reserve.ts'
import { daysText } from '../../platform/text/days.ts'
import { sizeText } from '../../platform/text/size.ts'
import type { Node } from '../node.ts'
import { checkpointObstacle } from '../status/obstacles.ts'
import { DATABASE_FILE } from '../store/schema.ts'
import { DAY_MS, DiskGrowth } from './disk-growth.ts'
import {
  type DiskFigures,
  type DiskLevel,
  droppingHelps,
  floorOf,
  levelOf,
  PAGE_BYTES,
  reserveFor,
  roomOf,
  spareRoom,
  workRoom,
} from './disk-level.ts'

/** In bytes. */
export interface DiskRoom {
  readonly free: number
  readonly size: number
  /** In the node's database, where dropped blocks were. */
  readonly reusable?: number
}

/** When a node could use up its room within seconds, it looks more often, and before it stores more than a few bytes. */
const LOOK = { ms: 1_000, nearMs: 100, nearBytes: 1e9, afterBytes: 64 * 1024 } as const
/** The reserve grows by so much after each look. A full node leaves a little for its small files. */
const RESERVE_STEP = { least: 64 * 1024, most: 8 * 2 ** 20, leftFree: 2 ** 20 } as const
/** A write is in the journal and in the database for a while. A transaction is written as a log entry, in its block, and into the state. A fetched block is also in a redo file. */
const COPIES = { ofWrite: 2, ofTransaction: 3, ofFetched: 3 } as const
/** A forecast raises the alert only if it reaches at most so many times as far as was measured. */
const FORESIGHT = 100
const REMEDY = 'Free space, use a larger disk, or let the node drop old blocks: keep or keepSize under [history]'
const REMEDY_OUTSIDE = 'Free space, or use a larger disk: dropping old blocks would not be enough'

export class DiskRoomWatch {
  readonly #node: Node
  readonly #folder: string
  readonly #growth = new DiskGrowth()
  #disk: DiskFigures | null = null
  #level: DiskLevel
  #stoppedUntil = Number.NEGATIVE_INFINITY
  #hasStarted = false
  #writtenAtLook = 0

  /** @param restart called when a node that has stopped for its disk has room again */
  constructor(node: Node, restart: () => void) {
    const folder = node.config.dataFolder
    this.#node = node
    this.#folder = folder
    this.#level = node.carried.diskStop ? 'stopped' : 'open'
    /** Returns whether the node has stopped for its disk, or goes on, by this look. */
    const act = (step?: number): boolean => {
      const wasStopped = this.isStopped
      this.look(step)
      if (this.isStopped === wasStopped) return false
      if (wasStopped) restart()
      else node.fail(new BatonError('STORAGE_FULL', `the disk of ${folder} has no room for more blocks`))
      return true
    }
    node.job({ everyMs: () => (this.#isNear ? LOOK.nearMs : LOOK.ms), firstMs: 0 }, async () => {
      this.#hasStarted = true
      // EL11: a disk that is slow to commit must not block the heartbeats here.
      await node.driver.committed
      if (node.jobs.isStopped) return
      return act() ? 'rest' : await this.#tend()
    })
    // A node that catches up writes many blocks before any timer fires. If it stops here, the disk does not get the last of them.
    node.on('stepped', () => {
      const step = COPIES.ofWrite * (node.store.writtenBytes() - this.#writtenAtLook)
      if (this.#hasStarted && this.#isNear && step >= LOOK.afterBytes) act(step)
    })
    node.alerts.watchAll(() => this.#reasons())
    node.work.watch('checkpoint', () => checkpointObstacle(folder))
    node.status('disk', () => this.#status())
    node.on('metrics', () => this.#measure())
  }

  /** Null: not known yet, or this file system does not report it. */
  get room(): DiskRoom | null {
    return this.#disk
  }

  /** The same for work that makes room: it may use the reserve. */
  get roomToShrink(): DiskRoom | null {
    return this.#disk && { size: this.#disk.size, free: workRoom(this.#disk) }
  }

  get isFull(): boolean {
    return this.#level !== 'open'
  }

  get isShort(): boolean {
    return this.isFull || (this.#disk !== null && isShort(withFreePages(this.#disk)))
  }

  get isStopped(): boolean {
    return this.#level === 'stopped'
  }

  /** A node that has stopped does not go on within this time, even if it gets room. */
  stayStopped(ms: number): void {
    this.#stoppedUntil = this.#node.clock.now() + ms
  }

  /** Why the node takes no new transaction; null if it does. @param waitingBytes of those that it has taken, and that are in no block yet */
  refusal(waitingBytes: number): string | null {
    const disk = this.#disk
    if (!this.isFull && (disk === null || roomOf(disk) >= this.#coming + COPIES.ofTransaction * waitingBytes))
      return null
    return `the disk of node ${this.#node.config.node} is nearly full, so it takes no new transactions`
  }

  /** Whether the node may store earlier blocks now. Their writes are no step of the machine, so no look comes before them. */
  fits(writes: readonly LedgerWrite[]): boolean {
    const parts = writes.flatMap((write) => Object.values(write).filter((part) => part instanceof Uint8Array))
    const bytes = parts.reduce((sum, { length }) => sum + length, 0)
    const disk = this.#disk
    if (disk === null) return !this.isFull
    // The id of each transaction changes a page of an index.
    const indexBytes = Math.min(disk.used, PAGE_BYTES * writes.filter(({ kind }) => kind === 'transaction').length)
    return !this.isFull && spareRoom(disk) >= this.#coming + COPIES.ofFetched * bytes + indexBytes
  }

  /** Without figures, the level stays what it was. @param newStep as `step` of `levelOf` */
  look(newStep = 0): void {
    const { store, clock, work, carried } = this.#node
    const step = carried.diskStop?.step ?? newStep
    this.#writtenAtLook = store.writtenBytes()
    const sizeOf = (name: string) => statSync(join(this.#folder, name), { throwIfNoEntry: false })?.size ?? 0
    try {
      const { bavail, blocks, bsize } = statfsSync(this.#folder)
      const [reserve, journal, file] = [sizeOf(RESERVE_FILE), sizeOf(`${DATABASE_FILE}-wal`), sizeOf(DATABASE_FILE)]
      if (blocks === 0) throw new Error('its file system reports no size')
      const { usedBytes: used, reusableBytes: reusable } = store.space()
      const unplaced = Math.max(0, used + reusable - file)
      this.#disk = { size: blocks * bsize, free: bavail * bsize, reserve, journal, used, reusable, unplaced }
      const coming = Math.max(this.#coming, step)
      if (clock.now() >= this.#stoppedUntil) this.#level = levelOf(this.#disk, coming, this.#level, step)
      carried.diskStop = this.isStopped ? { step } : null
      this.#growth.note(clock.now(), this.#disk)
      store.fitInto(workRoom(this.#disk))
      work.note('disk-watch', null)
    } catch (error) {
      this.#disk = null
      work.note('disk-watch', messageOf(error))
    }
  }

  get #isNear(): boolean {
    return this.#disk !== null && Math.min(roomOf(this.#disk), workRoom(this.#disk)) < LOOK.nearBytes
  }

  get #coming(): number {
    return COPIES.ofWrite * this.#node.store.unflushedBytes()
  }

  async #tend(): Promise<void> {
    // The driver rests, and retention still writes.
    if (this.isStopped) this.#node.store.commit()
    const disk = this.#disk
    if (disk === null) return
    // What a full node has freed, such as its redo files at a stop, must not be left to another program.
    const leftFree = this.isFull ? RESERVE_STEP.leftFree : floorOf(disk)
    const bytes = Math.floor(Math.min(RESERVE_STEP.most, reserveFor(disk) - disk.reserve, disk.free - leftFree))
    // The next look shows a disk that has filled meanwhile.
    if (bytes >= RESERVE_STEP.least) await addToReserve(this.#folder, bytes).catch(() => undefined)
  }

  #reasons() {
    const disk = `the disk of ${this.#folder}`
    if (this.isStopped) {
      const why = `${disk} is full. This node neither votes nor stores blocks, and goes on by itself when it has room. ${this.#remedy}`
      return [{ code: 'disk-stopped', why } as const]
    }
    if (this.isFull) {
      const why = `${disk} is nearly full. This node still votes, but takes no new transactions. ${this.#remedy}`
      return [{ code: 'disk-full', why } as const]
    }
    const little = this.#whyFills()
    if (little === null) return []
    return [
      { code: 'disk-fills', why: `${disk} ${little}. Then this node takes no new transactions. ${REMEDY}` } as const,
    ]
  }

  get #remedy(): string {
    const [disk, step] = [this.#disk, this.#node.carried.diskStop?.step ?? 0]
    return disk === null || droppingHelps(disk, step) ? REMEDY : REMEDY_OUTSIDE
  }

  #whyFills(): string | null {
    const [disk, growth] = [this.#disk, this.#growth.present]
    if (disk === null) return null
    const { free } = withFreePages(disk)
    const isSoon =
      growth !== null && growth.daysLeft < Math.min(LIMITS.diskDays, (FORESIGHT * growth.measuredMs) / DAY_MS)
    if (!isSoon && !isShort(withFreePages(disk))) return null
    const has = `has ${sizeText(free)} (${Math.floor((100 * free) / disk.size)} %) left`
    if (growth === null || growth.bytesPerDay === 0) return `${has}, and can be full soon`
    return `${has}, and is full in ${daysText(growth.daysLeft)} at ${sizeText(growth.bytesPerDay)} a day`
  }

  #status(): DiskStatus {
    const [disk, growth] = [this.#disk, this.#disk && this.#growth.present]
    const open = this.#whyFills() !== null ? 'fills' : growth === null ? 'unknown' : 'ok'
    const days = this.#daysLeft
    return {
      state: this.#level === 'open' ? open : this.#level,
      sizeBytes: disk?.size ?? null,
      freeBytes: disk?.free ?? null,
      roomBytes: disk && Math.max(0, Math.floor(roomOf(disk))),
      bytesPerDay: growth?.bytesPerDay ?? null,
      daysLeft: days === null || !Number.isFinite(days) ? null : Number(days.toPrecision(3)),
    }
  }

  get #daysLeft(): number | null {
    return this.isFull ? 0 : ((this.#disk && this.#growth.present?.daysLeft) ?? null)
  }

  /** A figure that is not known is absent. */
  #measure(): void {
    const { metrics } = this.#node
    const { freeBytes, roomBytes } = this.#status()
    for (const [name, value] of [
      ['baton_disk_free_bytes', freeBytes],
      ['baton_disk_room_bytes', roomBytes],
      ['baton_disk_days_left', this.#daysLeft],
    ] as const) {
      if (value === null) metrics.clear(name)
      else metrics.set(name, value)
    }
  }
}

function withFreePages({ size, free, reusable }: DiskFigures): DiskRoom {
  return { size, free: free + reusable }
}

export function isShort({ free, size }: DiskRoom): boolean {
  return free < Math.min(size * LIMITS.diskFreePart, LIMITS.diskFreeBytes)
}
