/**
 * Sends clients' transactions to the other masters. Under a light load only the next proposer gets them at once: the others then see them for the
 * first time in its block. All get a transaction that has waited for a moment, and all get many at once, so that they can verify them ahead of the block.
 */

import type { Height, NodeId, Round } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { proposer } from '@baton/shared/core/chain/consensus/proposer'
import type { SignedTransaction } from '@baton/shared/core/chain/types'
import { type NodeState, tipHeight } from '@baton/shared/core/node/state'
import { votersOf } from '@baton/shared/core/node/voters'
import type { PeerMessage } from '@baton/shared/formats/peer-messages'
import type { Mempool } from './mempool.ts'

/** Transactions that follow another one within this time share a frame. */
const GATHER_MS = 3
/** A frame ends after the transaction that reaches this many bytes. A link without room is looked at again after this time. */
const FRAME_BYTES = 16 * 1024
const ROOM_MS = 10

export interface GossipPorts {
  /** The masters of the other voters. */
  readonly masters: () => readonly NodeId[]
  /** See `nextProposer`. */
  readonly proposer: () => NodeId | null
  readonly mempool: Pick<Mempool, 'get' | 'isProposed'>
  readonly send: (to: NodeId, message: PeerMessage) => void
  readonly hasRoom: (to: NodeId) => boolean
}

interface Waiting {
  readonly signed: SignedTransaction
  readonly since: number
}

interface Unspread extends Waiting {
  readonly sentTo: NodeId[]
}

export class Gossip {
  readonly #ports: GossipPorts
  /** Not sent to all masters yet, oldest first. */
  #unspread: Unspread[] = []
  #bytes = 0
  #flushedAt = Number.NEGATIVE_INFINITY
  #isGathering = false
  #timer: NodeJS.Timeout | undefined
  /** FL2: what waits for room on the link to each master. */
  readonly #backlogs = new Map<NodeId, readonly Waiting[]>()
  #backlogTimer: NodeJS.Timeout | undefined
  /** Masters that have had their `offer`. */
  readonly #offered = new Set<NodeId>()

  constructor(ports: GossipPorts) {
    this.#ports = ports
  }

  spread(signed: SignedTransaction): void {
    const since = performance.now()
    this.#unspread.push({ signed, since, sentTo: [] })
    this.#bytes += signed.bytes.length
    const isFull = this.#unspread.length >= LIMITS.blockTransactions || this.#bytes >= LIMITS.appendBytes / 4
    if (isFull || since - this.#flushedAt >= GATHER_MS) this.flush()
    else if (!this.#isGathering) {
      this.#isGathering = true
      this.#flushIn(GATHER_MS)
    }
  }

  /** Sends what is due. Call it when the next proposer may have changed. */
  flush(): void {
    if (this.#unspread.length === 0) return
    const { masters, proposer, mempool } = this.#ports
    const now = performance.now()
    const waiting = this.#unspread.filter(({ signed }) => mempool.get(signed.id) !== undefined)
    this.#clear()
    this.#flushedAt = now
    if (waiting.length === 0) return
    const next = proposer()
    const leftMs = waiting[0]!.since + LIMITS.spreadAfterMs - now
    const bytes = waiting.reduce((sum, { signed }) => sum + signed.bytes.length, 0)
    if (next === null || leftMs <= 0 || bytes >= LIMITS.spreadBytes) {
      for (const master of masters()) this.#sendNew(master, waiting)
      return
    }
    const unproposed = waiting.filter(({ signed }) => !mempool.isProposed(signed.id))
    if (masters().includes(next)) this.#sendNew(next, unproposed)
    this.#unspread = waiting
    this.#bytes = bytes
    this.#flushIn(leftMs)
  }

  /** A new master has missed what was spread before, and proposes nothing while it has no transaction. So it gets the oldest ones that wait, once. */
  offer(master: NodeId, waiting: Iterable<SignedTransaction>): void {
    if (this.#offered.has(master) || !this.#ports.masters().includes(master)) return
    this.#offered.add(master)
    const oldest: Waiting[] = []
    let size = 0
    for (const signed of waiting) {
      oldest.push({ signed, since: performance.now() })
      size += signed.bytes.length
      if (size >= LIMITS.offeredBytes) break
    }
    this.#send(master, oldest)
  }

  /** The link with this node has closed, or the node has a new mastership: it may lack what it was sent. */
  forget(node: NodeId): void {
    this.#offered.delete(node)
    this.#backlogs.delete(node)
  }

  stop(): void {
    clearTimeout(this.#backlogTimer)
    this.#backlogTimer = undefined
    this.#backlogs.clear()
    this.#clear()
  }

  #clear(): void {
    clearTimeout(this.#timer)
    this.#isGathering = false
    this.#unspread = []
    this.#bytes = 0
  }

  #flushIn(ms: number): void {
    clearTimeout(this.#timer)
    this.#timer = setTimeout(() => this.flush(), Math.ceil(ms))
  }

  #sendNew(master: NodeId, waiting: readonly Unspread[]): void {
    const unsent = waiting.filter(({ sentTo }) => !sentTo.includes(master))
    if (unsent.length === 0) return
    for (const { sentTo } of unsent) sentTo.push(master)
    this.#send(master, unsent)
  }

  #send(master: NodeId, transactions: readonly Waiting[]): void {
    const { send, hasRoom } = this.#ports
    const backlog = this.#backlogs.get(master)
    let next = 0
    while (backlog === undefined && next < transactions.length && hasRoom(master)) {
      const frame: Uint8Array[] = []
      for (let size = 0; size < FRAME_BYTES && next < transactions.length; next++) {
        frame.push(transactions[next]!.signed.bytes)
        size += frame.at(-1)!.length
      }
      send(master, { t: 'transactions', transactions: frame })
    }
    if (next === transactions.length) return
    this.#backlogs.set(master, (backlog ?? []).concat(transactions.slice(next)).slice(0, LIMITS.blockTransactions))
    this.#backlogTimer ??= setTimeout(() => this.#sendBacklogs(), ROOM_MS)
  }

  #sendBacklogs(): void {
    const { masters, mempool } = this.#ports
    const backlogs = [...this.#backlogs].filter(([master]) => masters().includes(master))
    const oldest = performance.now() - LIMITS.gossipWaitMs
    const waits = ({ signed: { id }, since }: Waiting) =>
      since > oldest && mempool.get(id) !== undefined && !mempool.isProposed(id)
    this.#backlogTimer = undefined
    this.#backlogs.clear()
    for (const [master, backlog] of backlogs) this.#send(master, backlog.filter(waits))
  }
}

/** The master that builds the next block, which may be this node. Null if there is no link to it, or its turn is not awaited. */
export function nextProposer(state: NodeState): NodeId | null {
  const { consensus, config, peers, heights } = state
  let [height, round] = [tipHeight(state) + 1, 0]
  if (
    consensus.kind === 'running' &&
    consensus.progress.step === 'propose' &&
    !consensus.acts.proposal.has(consensus.round)
  ) {
    round = consensus.round
  } else if (consensus.kind === 'running' || consensus.kind === 'decided') height = consensus.height + 1
  const cluster = proposer(votersOf(state, height as Height), height as Height, round as Round)
  const node = heights.leaderless.has(cluster) ? undefined : peers.masterships.get(cluster)?.node
  return node !== undefined && (node === config.election.node || peers.links.has(node)) ? node : null
}
