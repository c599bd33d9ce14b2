/**
 * Sends clients' transactions to the other masters. Under a light load only the next proposer gets them at once: the others then see them for the
 * first time in its block. All get a transaction that has waited for a moment, and all get many at once, so that they can verify them ahead of the block.
 */
import { proposer } from '@baton/shared/core/consensus/proposer'
import type { SignedTransaction } from '@baton/shared/core/ledger/types'
import { type NodeState, tipHeight } from '@baton/shared/core/node/state'
import type { Height, NodeId, Round } from '@baton/shared/ids'
import { LIMITS } from '@baton/shared/limits'
import type { PeerMessage } from '@baton/shared/protocol/peer'
import type { Mempool } from './mempool.ts'

/** Transactions that follow another one within this time share a frame. */
const GATHER_MS = 3

export interface GossipPorts {
  /** The masters of the other clusters. */
  readonly masters: () => readonly NodeId[]
  /** See `nextProposer`. */
  readonly proposer: () => NodeId | null
  readonly mempool: Pick<Mempool, 'get' | 'isProposed'>
  readonly send: (to: NodeId, message: PeerMessage) => void
}

interface Unspread {
  readonly signed: SignedTransaction
  readonly since: number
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
    this.stop()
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

  /** A new master has missed what was spread before, and proposes nothing while it has no transaction. So it gets the oldest ones that wait. */
  offer(master: NodeId, waiting: Iterable<SignedTransaction>): void {
    if (!this.#ports.masters().includes(master)) return
    const transactions: Uint8Array[] = []
    let size = 0
    for (const { bytes } of waiting) {
      transactions.push(bytes)
      size += bytes.length
      if (size >= LIMITS.offeredBytes) break
    }
    if (size > 0) this.#ports.send(master, { t: 'transactions', transactions })
  }

  stop(): void {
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
    this.#ports.send(master, { t: 'transactions', transactions: unsent.map(({ signed }) => signed.bytes) })
  }
}

/** The master that builds the next block, which may be this node. Null if there is no link to it, or its turn is not awaited. */
export function nextProposer(state: NodeState): NodeId | null {
  const { consensus, config, masterships, links, leaderless } = state
  let [height, round] = [tipHeight(state) + 1, 0]
  if (
    consensus.kind === 'running' &&
    consensus.progress.step === 'propose' &&
    !consensus.acts.proposal.has(consensus.round)
  ) {
    round = consensus.round
  } else if (consensus.kind === 'running' || consensus.kind === 'decided') height = consensus.height + 1
  const cluster = proposer(config.clusters, height as Height, round as Round)
  const node = leaderless.has(cluster) ? undefined : masterships.get(cluster)?.node
  return node !== undefined && (node === config.election.node || links.has(node)) ? node : null
}
