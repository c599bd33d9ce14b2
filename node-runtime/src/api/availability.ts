/** What a node tells about the last hour and day (`daemon/availability`), and how late votes appear in a block. */

import type { ClusterId, NodeId } from '@baton/shared/base/ids'
import type { ClusterVote } from '@baton/shared/core/chain/blocks/cluster-votes'
import type { VoteRun } from '@baton/shared/formats/peer-messages'

export type Period = 'hour' | 'day'

/** One member in some time. Blocks for which its vote is unknown count as neither `voted` nor `missed`. */
export interface MemberTally {
  readonly cluster: ClusterId
  readonly voted: number
  readonly missed: number
  /** The time that its missed blocks took, and the time in which the chain stalled without its vote. */
  readonly outageMs: number
  readonly switches: number
}

/** `median` and `p99` are up to 10% too high. */
export interface LatencyMs {
  readonly median: number
  readonly p99: number
  readonly longest: number
}

export interface AvailabilitySlot {
  /** Milliseconds since 1970. */
  readonly from: number
  /** These two add up to the length of the slot; in the last slot, to its length so far. */
  readonly knownMs: number
  readonly unknownMs: number
  readonly stalledMs: number
  readonly blocks: number
  readonly transactions: number
  /** From the date of a block until this node has executed it. Null: nothing was measured. */
  readonly blockLatency: LatencyMs | null
  /** How long the clients of this node have waited for a transaction. */
  readonly clientLatency: LatencyMs | null
  /** Those that had a vote in this slot. */
  readonly members: readonly MemberTally[]
}

export interface AvailabilityTotals {
  readonly knownMs: number
  /** Sorted by cluster. */
  readonly members: readonly MemberTally[]
}

/** `GET /v1/availability/PERIOD`. */
export interface Availability extends AvailabilityTotals {
  readonly node: NodeId
  readonly slotMs: number
  /** The oldest first. */
  readonly slots: readonly AvailabilitySlot[]
}

/** `late` is set for a vote that is not in the certificate, if this node knows whether it came. */
export type SeenVote = ClusterVote & { readonly late?: boolean }

export type VoteState = 'signed' | 'late' | 'missing' | 'unknown'

export function stateOfVote({ signed, late }: Pick<SeenVote, 'signed' | 'late'>): VoteState {
  if (signed) return 'signed'
  return late === undefined ? 'unknown' : late ? 'late' : 'missing'
}

export function withLateVotes(votes: readonly ClusterVote[], run: VoteRun | null): readonly SeenVote[] {
  return votes.map((vote) => {
    const late = vote.signed ? null : hasVoted(run, vote.cluster)
    return late === null ? vote : { ...vote, late }
  })
}

/** Null: unknown. */
export function hasVoted(run: VoteRun | null, cluster: ClusterId): boolean | null {
  if (run?.missing.includes(cluster)) return false
  return run?.complete ? true : null
}

/** `99.97%`; null without a counted block. Rounded down, so that 100% means every block. */
export function shareOfVotes({ voted, missed }: Pick<MemberTally, 'voted' | 'missed'>): string | null {
  return voted + missed === 0 ? null : `${Math.floor((voted * 10_000) / (voted + missed)) / 100}%`
}
