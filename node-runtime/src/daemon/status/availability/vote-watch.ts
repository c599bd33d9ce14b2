/**
 * AV1: which members have voted for each block, as a master hears it. A block is decided by the first quorum, so its certificate lacks the slowest
 * votes. Time is counted in ticks: a process that stood still reads its links before it has aged.
 */

import type { ClusterId, Hash, Height } from '@baton/shared/base/ids'
import type { VoteRun } from '@baton/shared/formats/peer-messages'
import type { Vote } from '@baton/shared/formats/votes/messages'
import { extendRuns } from './vote-runs.ts'

/** A vote counts for so many whole ticks after its block. Other masters get as long to learn of a new master. */
export const LATE_TICKS = 3
/** Votes further above the tip are dropped: this node is not watching those heights. */
const HEIGHTS_AHEAD = 256

export interface WatchedBlock {
  readonly height: Height
  readonly hash: Hash
  readonly voters: readonly ClusterId[]
  /** The clusters in its certificate. */
  readonly signers: readonly ClusterId[]
}

type HeardVote = Pick<Vote, 'cluster' | 'height' | 'round' | 'block'>

export interface Mastership {
  readonly cluster: ClusterId
  readonly tip: Height
  /** Up to this height, the master before may have voted. Null: that height is unknown. */
  readonly inherited: Height | null
}

/** Lasts for one mastership. */
export class VoteWatch {
  readonly #own: Mastership
  /** Of each cluster, its vote for a block in the highest round. */
  readonly #heard = new Map<Height, Map<ClusterId, HeardVote>>()
  /** Executed and not yet judged, the oldest first. */
  readonly #open: { readonly block: WatchedBlock; readonly tick: number }[] = []
  #ticks = 0
  #judged: number
  #tip: number
  #isFollowing = true

  constructor(own: Mastership) {
    this.#own = own
    this.#judged = own.tip
    this.#tip = own.tip
  }

  /** False while the blocks come from a catch-up. */
  get isFollowing(): boolean {
    return this.#isFollowing
  }

  /** @param vote verified, or signed by this node */
  heard(vote: HeardVote): void {
    const { cluster, height, round, block } = vote
    if (block === null || height <= this.#judged || height > this.#tip + HEIGHTS_AHEAD) return
    const votes = this.#heard.get(height) ?? new Map<ClusterId, HeardVote>()
    if (votes.size === 0) this.#heard.set(height, votes)
    if (round >= (votes.get(cluster)?.round ?? 0)) votes.set(cluster, vote)
  }

  executed(block: WatchedBlock): void {
    this.#tip = block.height
    this.#isFollowing = this.#hasHeardSigners(block)
    this.#open.push({ block, tick: this.#ticks })
  }

  /** Returns what has become certain. A block is judged when all have voted, or when its time is over. */
  tick(): readonly VoteRun[] {
    this.#ticks++
    const runs: VoteRun[] = []
    let judged = 0
    for (const { block, tick } of this.#open) {
      const unheard = block.voters.filter((one) => !block.signers.includes(one) && !this.#hasHeard(one, block))
      if (unheard.length > 0 && this.#ticks - tick <= LATE_TICKS) break
      const complete = unheard.length === 0 ? this.#hasHeardSigners(block) : this.#hasWatched(block, tick)
      const missing = complete ? unheard : unheard.filter((one) => this.#isOwnMiss(one, block))
      if (complete || missing.length > 0) extendRuns(runs, { from: block.height, to: block.height, complete, missing })
      this.#heard.delete(block.height)
      this.#judged = block.height
      judged++
    }
    this.#open.splice(0, judged)
    return runs
  }

  #hasHeard(cluster: ClusterId, { height, hash }: WatchedBlock): boolean {
    return this.#heard.get(height)?.get(cluster)?.block === hash
  }

  /** A master that has not heard a vote of the certificate may have failed to hear others too. */
  #hasHeardSigners(block: WatchedBlock): boolean {
    return block.signers.every((one) => one === this.#own.cluster || this.#hasHeard(one, block))
  }

  #hasWatched(block: WatchedBlock, tick: number): boolean {
    return tick >= LATE_TICKS && this.#hasHeardSigners(block)
  }

  /** A master knows the votes of its own cluster also for the blocks that it has fetched. */
  #isOwnMiss(cluster: ClusterId, { height }: WatchedBlock): boolean {
    const { cluster: own, inherited } = this.#own
    return cluster === own && inherited !== null && height > inherited
  }
}
