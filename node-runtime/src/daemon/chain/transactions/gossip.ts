/**
 * FL6: sends the transactions of this cluster's clients to other masters. Only the next proposer gets them, and no more than its block has room for: the
 * others see them for the first time in that block. All masters get a transaction that is overdue.
 */

import type { Hash, Height, NodeId, PublicKey, Round } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { proposer } from '@baton/shared/core/chain/consensus/proposer'
import type { SignedTransaction } from '@baton/shared/core/chain/types'
import { WINDOWS_PER_BLOCK } from '@baton/shared/core/node/peers/traffic'
import { type NodeState, tipHeight } from '@baton/shared/core/node/state'
import { votersOf } from '@baton/shared/core/node/voters'
import { type FramePorts, type Gossiped, GossipFrames } from './gossip-frames.ts'
import type { Mempool } from './mempool.ts'

/** Transactions that follow another one within this time share a frame. */
const GATHER_MS = 3
const NO_KEYS: ReadonlySet<PublicKey> = new Set()

export interface GossipPorts extends FramePorts {
  /** See `nextProposer`. */
  readonly proposer: () => NodeId | null
  /** False for an observer, and during a recovery. */
  readonly hasTurns: () => boolean
  readonly mempool: Pick<Mempool, 'get' | 'isProposed' | 'workOf' | 'inTurn'>
  /** FL4: the size of a full block. */
  readonly blockBytes: () => number
  /** FL5: how long the next block may take under the present load; 0 under a light load. */
  readonly blockMs: () => number
}

/** A transaction of a client of this cluster. */
interface Own extends Gossiped {
  /** In actions. */
  readonly work: number
  readonly since: number
  /** The count of blocks when it came. */
  readonly block: number
}

/** Amounts are parts of a full block. */
interface Turn {
  readonly proposer: NodeId | null
  readonly blockBytes: number
  room: number
  hasBegun: boolean
}

export class Gossip {
  readonly #ports: GossipPorts
  readonly #frames: GossipFrames
  /** What waits, the oldest first; of that, what has come since the last flush, and what all masters have not been sent. */
  readonly #own = new Map<Hash, Own>()
  #fresh: Own[] = []
  readonly #unspread = new Set<Own>()
  /** Those that FL7 would send to a site once. */
  readonly #large = new Set<Own>()
  /** Null: the next flush looks at everything that waits. */
  #turn: Turn | null = null
  /** How much has gone to all masters since the last block. */
  #spread = 0
  /** Counts of executed blocks: now, and with the last one that this cluster has proposed. */
  #blocks = 0
  #ownBlock = 0
  #executedAt = Number.NEGATIVE_INFINITY
  /** What the last block of another proposer had that this master had not sent. */
  #others = { bytes: 0, transactions: 0 }
  #flushedAt = Number.NEGATIVE_INFINITY
  #timer: NodeJS.Timeout | undefined
  /** Masters that have had their `offer`. */
  readonly #offered = new Set<NodeId>()

  constructor(ports: GossipPorts) {
    this.#ports = ports
    this.#frames = new GossipFrames(ports)
  }

  /** MB21: a transaction that is spread again counts as sent to nobody, and as taking no room at the proposer. */
  spread(...transactions: readonly SignedTransaction[]): void {
    const since = performance.now()
    for (const signed of transactions) {
      const work = this.#ports.mempool.workOf(signed.id)
      const own = { signed, work, since, block: this.#blocks, sentTo: new Set<NodeId>() }
      if (this.#own.has(signed.id)) this.#turn = null
      this.#drop(signed.id)
      this.#own.set(signed.id, own)
      this.#unspread.add(own)
      this.#fresh.push(own)
      if (signed.bytes.length > LIMITS.unnamedBlockBytes) this.#large.add(own)
    }
    if (since - this.#flushedAt >= GATHER_MS) this.flush()
    else if (this.#fresh.length === transactions.length) this.#flushIn(GATHER_MS)
  }

  /** Sends what is due. Call it when the next proposer may have changed. */
  flush(): void {
    clearTimeout(this.#timer)
    const fresh = this.#fresh
    this.#fresh = []
    if (this.#own.size === 0) return
    const now = performance.now()
    const next = this.#ports.proposer()
    const isNewTurn = this.#turn?.proposer !== next
    if (this.#turn === null || isNewTurn) this.#turn = this.#newTurn(next)
    if (fresh.length > 0) this.#flushedAt = now
    const burst = this.#burstKeys(this.#turn)
    this.#sendToProposer(this.#turn, isNewTurn ? this.#inTurn(this.#turn) : fresh, burst)
    // The small transaction may leave the mempool without a block.
    if (burst.size > 0) this.#flushIn(LIMITS.spreadAfterMs)
    this.#spreadOverdue(this.#turn, now, burst)
  }

  /** @param isOwn this cluster has proposed the block */
  executed(transactions: readonly Uint8Array[], receipts: readonly { readonly id: Hash }[], isOwn: boolean): void {
    const others = transactions.filter((_, at) => !this.#own.get(receipts[at]!.id)?.sentTo.size)
    this.#blocks++
    if (isOwn) this.#ownBlock = this.#blocks
    else this.#others = { bytes: others.reduce((sum, { length }) => sum + length, 0), transactions: others.length }
    for (const { id } of receipts) this.#drop(id)
    this.#executedAt = performance.now()
    this.#spread = 0
    this.#turn = null
  }

  /** A new master has missed what was spread before, and proposes nothing while it has no transaction. So it gets the oldest ones that wait, once. */
  offer(master: NodeId, waiting: Iterable<SignedTransaction>): void {
    if (this.#offered.has(master) || !this.#ports.masters().includes(master)) return
    this.#offered.add(master)
    const oldest: Gossiped[] = []
    let size = 0
    for (const signed of waiting) {
      oldest.push({ signed, sentTo: new Set() })
      size += signed.bytes.length
      if (size >= LIMITS.offeredBytes) break
    }
    this.#frames.send(master, oldest)
  }

  /** The link with this node has closed, or the node has a new mastership: it may lack what it was sent. */
  forget(node: NodeId): void {
    this.#offered.delete(node)
    this.#frames.forget(node)
    for (const { sentTo } of this.#own.values()) sentTo.delete(node)
    this.#turn = null
  }

  /** Forgets all transactions. */
  stop(): void {
    clearTimeout(this.#timer)
    this.#turn = null
    this.#frames.stop()
    this.#own.clear()
    this.#unspread.clear()
    this.#large.clear()
    this.#fresh = []
  }

  /** The proposer's block has room for what the clients of others have left in the last one, and for this member's equal part at least. */
  #newTurn(next: NodeId | null): Turn {
    const { mempool, masters } = this.#ports
    for (const id of this.#own.keys()) if (mempool.get(id) === undefined) this.#drop(id)
    const blockBytes = this.#ports.blockBytes()
    const left = 1 - partOf(this.#others.bytes, this.#others.transactions, blockBytes)
    return { proposer: next, blockBytes, room: Math.max(left, 1 / (masters().length + 1)), hasBegun: false }
  }

  /** In order of arrival if all fit. Otherwise the shares take turns, as in a block (LE32). */
  *#inTurn({ room, blockBytes }: Turn): Iterable<Own> {
    const { mempool } = this.#ports
    let part = 0
    for (const { signed, work } of this.#own.values()) {
      if (!mempool.isProposed(signed.id)) part += partOf(signed.bytes.length, work, blockBytes)
      if (part > room) break
    }
    if (part <= room) return yield* this.#own.values()
    for (const { id } of mempool.inTurn()) {
      const own = this.#own.get(id)
      if (own !== undefined) yield own
    }
  }

  /**
   * A narrow link would carry a burst twice, as gossip and in a block, while small writes wait behind it. So the burst waits for the turns of this
   * cluster, as long as a small transaction makes the other proposers take theirs.
   */
  #burstKeys({ blockBytes }: Turn): ReadonlySet<PublicKey> {
    const { mempool, hasTurns } = this.#ports
    const narrowBytes = blockBytes / WINDOWS_PER_BLOCK
    if (this.#large.size < 2 || narrowBytes >= LIMITS.transactionBytes || !hasTurns()) return NO_KEYS
    const bulky = [...this.#large].filter(({ signed }) => signed.bytes.length > narrowBytes)
    const keys = new Set(bulky.map(keyOf))
    if (bulky.length < 2) return NO_KEYS
    for (const own of this.#own.values()) {
      if (!keys.has(keyOf(own)) && mempool.get(own.signed.id) !== undefined) return keys
    }
    return NO_KEYS
  }

  /** What the proposer has from earlier turns takes room too. */
  #sendToProposer(turn: Turn, waiting: Iterable<Own>, burst: ReadonlySet<PublicKey>): void {
    const { mempool, masters } = this.#ports
    if (turn.proposer === null || turn.room <= 0 || !masters().includes(turn.proposer)) return
    const chosen: Own[] = []
    for (const own of waiting) {
      const { id, bytes } = own.signed
      if (mempool.get(id) === undefined || mempool.isProposed(id) || burst.has(keyOf(own))) continue
      chosen.push(own)
      const part = partOf(bytes.length, own.work, turn.blockBytes)
      // As in a block, a first transaction that is too large leaves the room to the others.
      if (turn.hasBegun || part <= turn.room) turn.room -= part
      turn.hasBegun = true
      if (turn.room <= 0) break
    }
    this.#frames.send(turn.proposer, chosen)
  }

  #spreadOverdue(turn: Turn, now: number, burst: ReadonlySet<PublicKey>): void {
    const { mempool, masters, blockMs } = this.#ports
    const rotation = masters().length + 1
    const stalledAt = this.#executedAt + blockMs()
    const overdue: Own[] = []
    for (const own of this.#unspread) {
      // On overloaded hosts everything is overdue at every member. Together they then send each master one block, and no more.
      if (this.#spread >= 1 / rotation) break
      // Behind this cluster's own blocks, a transaction only waits for its place: other masters would not be faster.
      const hasNoTurn = turn.proposer === null || this.#blocks - Math.max(own.block, this.#ownBlock) > rotation
      const leftMs = hasNoTurn ? 0 : Math.max(own.since + LIMITS.spreadAfterMs, stalledAt) - now
      if (leftMs > 0) {
        this.#flushIn(leftMs)
        break
      }
      if (!hasNoTurn && burst.has(keyOf(own))) continue
      this.#unspread.delete(own)
      if (mempool.get(own.signed.id) === undefined) continue
      overdue.push(own)
      this.#spread += partOf(own.signed.bytes.length, own.work, turn.blockBytes)
    }
    if (overdue.length > 0) for (const master of masters()) this.#frames.send(master, overdue)
  }

  #drop(id: Hash): void {
    const own = this.#own.get(id)
    if (own === undefined) return
    this.#unspread.delete(own)
    this.#large.delete(own)
    this.#own.delete(id)
  }

  #flushIn(ms: number): void {
    clearTimeout(this.#timer)
    this.#timer = setTimeout(() => this.flush(), Math.ceil(ms))
  }
}

function keyOf({ signed }: Own): PublicKey {
  return signed.transaction.sender
}

function partOf(bytes: number, actions: number, blockBytes: number): number {
  return Math.max(bytes / blockBytes, actions / LIMITS.proposedTransactions)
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
