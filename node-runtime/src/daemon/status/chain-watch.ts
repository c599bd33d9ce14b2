/** Notices when the chain has stalled: a block is due and does not come. An idle chain makes a block every `heartbeatBlockMs`. */

import type { ClusterId, Epoch, Height, Instant, NodeId, UnixMs } from '@baton/shared/base/ids'
import { isoDate } from '@baton/shared/base/iso-date'
import type { NodeEvent } from '@baton/shared/core/node/io'
import { type NodeState, tipHeight } from '@baton/shared/core/node/state'
import { hasLeft, membersNow, setNow, votersNow } from '@baton/shared/core/node/voters'
import type { ChainProgress } from '../../api/node-service.ts'
import { isValidatorOnly } from '../engines/validator-only.ts'
import { whyNoQuorum } from './cut-off.ts'
import { explainMissing, missingVotes } from './missing-votes.ts'

export interface ChainWatchPorts {
  readonly state: () => NodeState
  /** The control plane says that the chain continues beyond a cut. */
  readonly continuesBeyond: () => boolean
  readonly now: () => Instant
  readonly wallNow: () => UnixMs
}

/** A block may be this late: longer than a switch of several masters takes, and a few rounds over slow lines. */
export const LATE_MS = 5_000

export class ChainWatch {
  readonly #ports: ChainWatchPorts
  readonly #startedAt: Instant
  /** The mastership of this cluster, and since when. */
  #mastership: { readonly epoch: Epoch; readonly at: Instant }
  #block: { readonly at: Instant; readonly wall: UnixMs; readonly hadQuorum: boolean } | null = null
  /** The height that this master votes on, and since when. */
  #voting: { readonly height: Height; readonly since: Instant } | null = null
  /** The heights of the peers at the last look, and when one of them last rose. */
  #others = { heights: new Map<NodeId, number>(), roseAt: Number.NEGATIVE_INFINITY }
  /** The masters that have proposed a block on top of another result than that of this node, since its last block. */
  readonly #otherResults = new Map<ClusterId, NodeId>()

  constructor(ports: ChainWatchPorts) {
    this.#ports = ports
    this.#startedAt = ports.now()
    this.#mastership = { epoch: ports.state().guard.token.epoch, at: this.#startedAt }
  }

  observe(event: NodeEvent): void {
    const { now, wallNow, state } = this.#ports
    if (event.kind === 'executed') {
      const hadQuorum = whyNoQuorum(state(), { isHeard: (node) => state().peers.links.has(node) }) === null
      this.#block = { at: now(), wall: wallNow(), hadQuorum }
      this.#otherResults.clear()
    }
    if (event.kind === 'invalid-proposal' && event.fault === 'result') {
      const master = state().peers.masterships.get(event.cluster)
      if (master?.epoch === event.token.epoch) this.#otherResults.set(event.cluster, master.node)
    }
    const { epoch } = state().guard.token
    if (epoch !== this.#mastership.epoch) this.#mastership = { epoch, at: now() }
    if (event.kind === 'roundEntered' && this.#voting?.height !== event.height) {
      this.#voting = { height: event.height, since: now() }
    }
  }

  progress(): ChainProgress {
    const { state, now, wallNow } = this.#ports
    const { chain } = state()
    const { length: clusters } = votersNow(state())
    // Before the first block of this process, the date in the block has to do: it comes from another host's clock.
    const last = this.#block?.wall ?? (chain.tip.height === 0 ? null : Math.min(chain.tip.time, wallNow()))
    const lastBlockMsAgo = last === null ? null : wallNow() - last
    for (const [node, height] of state().peers.heights) {
      if (height > (this.#others.heights.get(node) ?? 0)) this.#others.roseAt = now()
      this.#others.heights.set(node, height)
    }
    const movesElsewhere = isBehind(state()) || this.#ports.continuesBeyond()
    if (now() - this.#dueSince() < LATE_MS || movesElsewhere) return { lastBlockMsAgo, stands: null }
    const since = (last ?? wallNow() - (now() - this.#startedAt)) as UnixMs
    const missing = missingVotes(state())
    const others = this.otherResults()
    const whys = [
      ...(others.length === 0
        ? []
        : [`the result of ${others.join(', ')} differs from that of ${state().config.election.node}`]),
      ...(others.length > 0 && missing.length === 0 ? [] : [explainMissing(clusters, missing)]),
    ]
    const why = isAlone(state()) ? ALONE : whys.join('; ')
    return { lastBlockMsAgo, stands: { since, missing, why } }
  }

  /** Whether even an idle chain would have made a block by now. */
  isBlockDue(): boolean {
    const state = this.#ports.state()
    const ageMs = this.progress().lastBlockMsAgo ?? Number.POSITIVE_INFINITY
    return !isValidatorOnly(state) && ageMs >= setNow(state).policy.heartbeatBlockMs + LATE_MS
  }

  /**
   * Whether this node cannot tell if the chain moves, although a block is overdue. That is so while it votes and the time for a stall has not passed,
   * which begins anew at a restart. It is also so while the node is behind peers whose heights have stopped rising.
   */
  isInDoubt(): boolean {
    if (!this.isBlockDue()) return false
    const [state, restMs] = [this.#ports.state(), this.#ports.now() - this.#others.roseAt]
    const rests = isBehind(state) && restMs >= setNow(state).policy.heartbeatBlockMs + LATE_MS
    return state.consensus.kind === 'running' || rests
  }

  /** Blocks come although this node has links with too few masters: the others are there, and it does not reach them. */
  movesUnreached(): boolean {
    return this.#block?.hadQuorum === false && !this.isBlockDue()
  }

  /** Only those that are still master. */
  otherResults(): readonly NodeId[] {
    const { masterships } = this.#ports.state().peers
    return [...this.#otherResults]
      .flatMap(([cluster, node]) => (masterships.get(cluster)?.node === node ? node : []))
      .sort()
  }

  /** False if this node has a sign that the chain moves without it, or may be cut off from all others. */
  isInTouch(): boolean {
    const { state, now, continuesBeyond } = this.#ports
    const hasNewBlock = this.#block !== null && now() - this.#block.at < LATE_MS
    return !isAlone(state()) && !continuesBeyond() && (hasNewBlock || !isBehind(state()))
  }

  /** The reason of an alert, or null. */
  alert(): string | null {
    const { stands } = this.progress()
    return stands === null ? null : `no block since ${isoDate(stands.since)}: ${stands.why}`
  }

  #dueSince(): number {
    const state = this.#ports.state()
    const { consensus } = state
    if (consensus.kind === 'waiting' || hasLeft(state)) return Number.POSITIVE_INFINITY
    if (consensus.kind === 'running' && consensus.height === this.#voting?.height) return this.#voting.since
    const last = this.#block?.at ?? this.#startedAt
    // In a network of one cluster, no other master makes the next block, and a new one waits for its whole time again.
    const { voters, policy } = setNow(state)
    return Math.max(last, voters.length === 1 ? this.#mastership.at : last) + policy.heartbeatBlockMs
  }
}

const ALONE = 'this node has no link with any other member. Either it is cut off, or none of them runs'

function isAlone(state: NodeState): boolean {
  const { cluster } = state.config.election
  return membersNow(state).length > 1 && [...state.peers.links.values()].every((other) => other === cluster)
}

/** A node in reach has decided a later block: the chain moves, and only this node lags. */
function isBehind(state: NodeState): boolean {
  return [...state.peers.heights].some(([node, height]) => height > tipHeight(state) && state.peers.links.has(node))
}
