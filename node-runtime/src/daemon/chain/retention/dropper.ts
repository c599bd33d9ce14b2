/**
 * RT1: drops old blocks in rounds. A round chooses blocks in the time slices of one client, and the next flush removes their rows. The round after it
 * waits for that flush. So no flush becomes long, and the size of the tables shows what is left to do.
 */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { messageOf } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import type { LongWork } from '@baton/shared/base/long-work'
import { isSelfContained } from '@baton/shared/core/chain/execution/earlier-records'
import { beginOf } from '@baton/shared/core/chain/execution/rules-votes'
import { firstUnarchived, readArchived } from '@baton/shared/core/chain/retention/copies'
import { type Dropped, droppedBlocks, dropStep } from '@baton/shared/core/chain/retention/dropping'
import { firstNeeded } from '@baton/shared/core/chain/retention/needed-blocks'
import { firstBlock } from '@baton/shared/core/chain/state/first-block'
import { setNow } from '@baton/shared/core/node/voters'
import type { Pause } from '../../../platform/jobs.ts'
import { sizeText } from '../../../platform/text/size.ts'
import type { NodeConfig } from '../../../setup/config/types.ts'
import { PAGE_BYTES } from '../../host/disk-level.ts'
import type { DiskRoom } from '../../host/disk-room.ts'
import type { Node } from '../../node.ts'
import type { Copies } from './copies.ts'

export interface DropperPorts {
  readonly copies: Pick<Copies, 'hasHeard' | 'firstWithoutCopy' | 'lastCopy'>
  /** Of the folder's disk; null while it is not known. */
  readonly room: () => DiskRoom | null
  /** The node warns of its disk, or takes no transactions for it. */
  readonly isDiskShort: () => boolean
  /** The first block that a peer needs after the state that it takes; infinite without one. On a disk that fills, it goes all the same. */
  readonly neededByPeers: () => number
}

type Retention = NonNullable<NodeConfig['retention']>

const POLL_MS = 1_000
const BACKLOG_MS = 50
const FLUSH_POLL_MS = 200
/** AR7: an older check of the archive lets no block go. */
const ARCHIVE_CHECK_MS = 15_000
const SOURCE = 'retention'
/** Dropping a transaction or a block changes up to two pages of the tables. */
const JOURNAL_BYTES = 2 * PAGE_BYTES
/** Of the free space, the journal of a round takes at most this part. */
const JOURNAL_PART = 1 / 8

/** The store still shows a dropped block until the next flush, and takes no second copy of it. */
export function hasUnflushedDrops(store: Node['store']): boolean {
  return droppedBlocks(store.space().chain) !== droppedBlocks(store)
}

export class Dropper {
  readonly #node: Node
  readonly #retention: Retention
  readonly #ports: DropperPorts
  #hasDropped = false

  constructor(node: Node, retention: Retention, ports: DropperPorts) {
    this.#node = node
    this.#retention = retention
    this.#ports = ports
    node.job({ everyMs: POLL_MS }, () => this.#dropIfDue())
  }

  async #dropIfDue(): Promise<Pause> {
    const { store, work } = this.#node
    const { copies } = this.#ports
    if (!copies.hasHeard || copies.lastCopy !== null) {
      work.note('retention', null)
      return POLL_MS
    }
    try {
      if (hasUnflushedDrops(store)) return FLUSH_POLL_MS
      const hasMore = await this.#round()
      work.note('retention', this.#obstacle())
      return hasMore ? BACKLOG_MS : POLL_MS
    } catch (error) {
      work.note('retention', messageOf(error))
      return POLL_MS
    }
  }

  /** Returns whether more is due. */
  async #round(): Promise<boolean> {
    const { store, slices, jobs } = this.#node
    const { usedBytes, chain: tables } = store.space()
    const excessBytes = usedBytes - (this.#retention.keepBytes ?? Number.POSITIVE_INFINITY)
    // The state that a peer takes is that of the tables.
    const flushed = tables.tip()
    const rows = ((this.#ports.room()?.free ?? Number.POSITIVE_INFINITY) * JOURNAL_PART) / JOURNAL_BYTES
    const most = Math.max(1, Math.min(rows, LIMITS.flushDropsTransactions))
    let [blocks, transactions, bytes] = [0, 0, 0]
    while (blocks + transactions < most && blocks < LIMITS.flushDropsBlocks && bytes < LIMITS.flushDropsBytes) {
      const left = Math.min(most - blocks - transactions, LIMITS.blockTransactions)
      const step = await slices.run(SOURCE, this.#step(excessBytes - bytes, left, flushed))
      if (!step.hasMore || jobs.isStopped) return false
      blocks += step.blocks
      transactions += step.transactions
      bytes += step.bytes
    }
    store.flush()
    return true
  }

  *#step(excessBytes: number, transactions: number, flushed: number): LongWork<Dropped> {
    const { store, state, driver, metrics, jobs } = this.#node
    const { copies, isDiskShort, neededByPeers } = this.#ports
    const needed = firstNeeded({
      flushed,
      unarchived: this.#unarchived(),
      neededByPeers: neededByPeers(),
      firstWithoutCopy: copies.firstWithoutCopy,
      isDiskShort: isDiskShort(),
    })
    const dropped = yield* dropStep(sha256, store, {
      keepMs: this.#retention.keepMs,
      excessBytes,
      needed,
      transactions,
      chain: state().chain,
      heartbeatBlockMs: setNow(state()).policy.heartbeatBlockMs,
    })
    if (jobs.isStopped) return dropped
    if (dropped.blocks > 0 && !this.#hasDropped) this.#announce()
    store.apply(dropped.writes)
    driver.commitExecuted()
    metrics.add('baton_dropped_blocks_total', dropped.blocks)
    return dropped
  }

  /** AR1. Infinite for a node without an archive. */
  #unarchived(): number {
    const { store, config, carried, clock } = this.#node
    if (config.archive === null) return Number.POSITIVE_INFINITY
    if (clock.now() - (carried.archiveCheckedAt ?? -Infinity) > ARCHIVE_CHECK_MS) return firstBlock(store)
    return firstUnarchived(firstBlock(store), readArchived(store, config.archive.folder))
  }

  #announce(): void {
    const { store, log } = this.#node
    const fields = { event: 'blocks-dropping', first: firstBlock(store), isLastCopy: false }
    this.#hasDropped = true
    log.info(fields, `this node begins to drop its old blocks, from block ${fields.first} on`)
  }

  #obstacle(): string | null {
    const { store, state } = this.#node
    const { keepBytes } = this.#retention
    if (state().chain.tip.height > LIMITS.blocksKept && !isSelfContained(state().chain, store)) {
      return beginOf(state().chain.votes, 2) === null
        ? 'under version 1 of the ledger rules, execution needs all blocks. Vote for a later version: baton rules vote'
        : 'execution needs all blocks until the state has taken in those of version 1 of the ledger rules. That goes on with each block'
    }
    const first = firstBlock(store)
    if (first === this.#ports.copies.firstWithoutCopy && store.tip() - first > LIMITS.blocksKept) {
      return `no node that keeps or archives the blocks has reached block ${first} yet. This node waits for it`
    }
    const { usedBytes } = store.space()
    const isLeast = store.tip() - first < 2 * LIMITS.blocksKept
    if (keepBytes === null || usedBytes <= keepBytes || !isLeast) return null
    return `the state, the log and the last ${LIMITS.blocksKept} blocks take ${sizeText(usedBytes)}, which is more than keepSize. Raise it`
  }
}
