/** HI3: knows the stored blocks that were found damaged, and replaces each with the copy of a peer. */

import { messageOf } from '@baton/shared/base/errors'
import type { Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { Log } from '@baton/shared/base/log'
import type { LongWork } from '@baton/shared/base/long-work'
import { transactionId } from '@baton/shared/core/chain/codec/transaction'
import type { CheckedPast } from '@baton/shared/core/chain/state/history-pages'
import { type CheckedHeader, checkStoredBlock, damagedHeightIn } from '@baton/shared/core/chain/state/stored-block'
import type { LinkedPeer } from '@baton/shared/wire/peer-links'
import type { TimeSlices } from '../../../api/time-slices.ts'
import type { Metrics } from '../../../platform/metrics/metrics.ts'
import type { NoteObstacle } from '../../status/background-work.ts'
import type { SqliteStore } from '../../store/sqlite-store.ts'
import { fetchPastBlocks, PAST_BLOCK_PAUSES, type PastBlockPorts } from './past-blocks.ts'
import { Sources } from './sources.ts'

export interface BlockRepairPorts extends PastBlockPorts {
  readonly store: Pick<SqliteStore, 'block' | 'transaction' | 'stateValue' | 'replace'>
  /** Lets the API thread see what was written. */
  readonly commit: () => void
  readonly checkSignatures: (checked: CheckedHeader) => void
  readonly slices: Pick<TimeSlices, 'run'>
  readonly links: () => readonly LinkedPeer[]
  readonly note: NoteObstacle
  readonly metrics: Pick<Metrics, 'add'>
  readonly log: Pick<Log, 'info' | 'error'>
}

/** After a block was replaced, and after one was not. */
const PAUSE_MS = 20
const LOOK_MS = 1_000
/** Heights that the alert names. */
const NAMED = 5
/** All repairs together get the time slices of one client. */
const SOURCE = 'repair'

export class BlockRepair {
  readonly #ports: BlockRepairPorts
  /** In the order in which they are tried. Each has its own sources: a peer that lacks one block may have the next. */
  readonly #damaged = new Map<Height, Sources>()
  #timer: NodeJS.Timeout | null = null
  #stopped = false

  constructor(ports: BlockRepairPorts) {
    this.#ports = ports
  }

  /** In rising order. */
  get damaged(): readonly Height[] {
    return [...this.#damaged.keys()].sort((a, b) => a - b)
  }

  /** Takes any error of a read, and ignores those that name no damaged block. */
  readonly failed = (error: unknown): void => {
    const height = damagedHeightIn(error)
    if (height !== null) this.found(height, messageOf(error))
  }

  /** Beyond the limit, the scan finds the block again later. */
  found(height: Height, why: string): void {
    if (this.#damaged.has(height) || this.#damaged.size >= LIMITS.damagedBlocks) return
    const { links, metrics, log } = this.#ports
    this.#damaged.set(height, new Sources(links, PAST_BLOCK_PAUSES))
    metrics.add('baton_damaged_blocks_total', 1)
    log.error({ event: 'block-damaged', height }, why)
    if (this.#timer === null) this.#again(PAUSE_MS)
  }

  /** The reason of an alert, or null. */
  alert(): string | null {
    const { damaged } = this
    if (damaged.length === 0) return null
    const more = damaged.length > NAMED ? ` and ${damaged.length - NAMED} more` : ''
    return `stored blocks are damaged: ${damaged.slice(0, NAMED).join(', ')}${more}. This node does not serve them, and fetches them again: check its disk`
  }

  stop(): void {
    this.#stopped = true
    if (this.#timer !== null) clearTimeout(this.#timer)
  }

  #again(ms: number): void {
    const isDone = this.#stopped || this.#damaged.size === 0
    this.#timer = isDone ? null : setTimeout(() => void this.#advance(), ms).unref()
  }

  async #advance(): Promise<void> {
    const [height, sources] = this.#damaged.entries().next().value!
    const isWhole = (await this.#isWhole(height)) || (await this.#repair(height, sources))
    // A block that is still damaged goes to the end of the line.
    this.#damaged.delete(height)
    if (!isWhole) this.#damaged.set(height, sources)
    this.#ports.note(isWhole ? null : `block ${height}: ${sources.obstacle}`)
    this.#again(isWhole ? PAUSE_MS : LOOK_MS)
  }

  /** A read may have failed only once, or just before the block was replaced. */
  #isWhole(height: Height): Promise<boolean> {
    return this.#ports.slices.run(SOURCE, this.#check(height)).then(
      () => true,
      () => false,
    )
  }

  async #repair(height: Height, sources: Sources): Promise<boolean> {
    const { slices, log } = this.#ports
    const peer = sources.next()
    if (peer === undefined) return false
    try {
      const [past] = await fetchPastBlocks(this.#ports, peer, height)
      await slices.run(SOURCE, this.#replace(past!))
    } catch (error) {
      sources.failed(peer, messageOf(error))
      return false
    }
    log.info({ event: 'block-repaired', height, peer }, `the damaged block ${height} was replaced with that of ${peer}`)
    return true
  }

  *#check(height: Height): LongWork<void> {
    const { hash, store, checkSignatures } = this.#ports
    checkSignatures(yield* checkStoredBlock(hash, store, height))
  }

  /** @throws Error when the block stays damaged */
  *#replace({ block, writes }: CheckedPast): LongWork<void> {
    const { hash, store, commit } = this.#ports
    const { height } = block.header
    try {
      // A write to a page that SQLite cannot read would end the node. A read fails without harm.
      store.block(height)
      for (const bytes of block.transactions) {
        store.transaction(transactionId(hash, bytes))
        yield
      }
      if (this.#stopped) return
      store.replace(writes)
      commit()
      yield* this.#check(height)
    } catch (error) {
      throw new Error(`its copy does not help (${messageOf(error)}): check the disk, and run baton rebuild`)
    }
  }
}
