/** Counts the votes of one round and type. Each cluster has one vote, and its first one counts (NW3). */
import { compareTokens, type Hash } from '../../../base/ids.ts'
import type { Vote } from '../../../formats/votes/messages.ts'

interface Slot {
  readonly vote: Vote
  /** Conflicting votes of the same cluster that count for their own blocks (`countBesides`). */
  readonly others: readonly Vote[]
  /** Whether a conflict of the cluster's votes was reported (NW4). */
  readonly reported: boolean
}

export interface Tally {
  /** By position in the roster; undefined where no vote has arrived. */
  readonly slots: readonly (Slot | undefined)[]
  /** How many clusters have voted. */
  readonly total: number
  readonly counts: readonly { readonly block: Hash | null; readonly count: number }[]
  /** The value for which more than two thirds have voted: a block, or null for nil. Undefined if there is none. */
  readonly quorum: Hash | null | undefined
}

export const EMPTY_TALLY: Tally = { slots: [], total: 0, counts: [], quorum: undefined }

export type TallyOutcome =
  | { readonly kind: 'counted' }
  /** The vote replaces the same vote under a lower token. */
  | { readonly kind: 'renewed' }
  | { readonly kind: 'known' }
  /** The vote conflicts with an earlier one and was not counted. `fresh`: this is the first conflict of the cluster in this tally. */
  | { readonly kind: 'conflict'; readonly first: Vote; readonly fresh: boolean }

export interface Tallied {
  readonly tally: Tally
  readonly outcome: TallyOutcome
}

const COUNTED: TallyOutcome = { kind: 'counted' }
const RENEWED: TallyOutcome = { kind: 'renewed' }
const KNOWN: TallyOutcome = { kind: 'known' }

export function addToTally(tally: Tally, position: number, vote: Vote, quorum: number): Tallied {
  const slot = tally.slots[position]
  if (slot === undefined) {
    const kept = withSlot(tally, position, { vote, others: [], reported: false })
    return { tally: counted({ ...kept, total: tally.total + 1 }, vote.block, quorum), outcome: COUNTED }
  }
  const same = slot.vote.block === vote.block ? slot.vote : slot.others.find((other) => other.block === vote.block)
  if (same === undefined) {
    const kept = slot.reported ? tally : withSlot(tally, position, { ...slot, reported: true })
    return { tally: kept, outcome: { kind: 'conflict', first: slot.vote, fresh: !slot.reported } }
  }
  if (compareTokens(vote, same) <= 0) return { tally, outcome: KNOWN }
  const renewed =
    same === slot.vote
      ? { ...slot, vote }
      : { ...slot, others: slot.others.map((other) => (other === same ? vote : other)) }
  return { tally: withSlot(tally, position, renewed), outcome: RENEWED }
}

/**
 * Counts a conflicting vote for its own block as well, because the paper counts every message. This is safe: two quorums share a correct cluster,
 * which never votes twice. It is also needed: otherwise a faulty cluster that votes differently to each peer could make one correct cluster lock a
 * block whose polka no other cluster can see, and the height would never end.
 */
export function countBesides(tally: Tally, position: number, vote: Vote, quorum: number): Tally {
  const slot = tally.slots[position]
  if (slot === undefined) return tally
  return counted(withSlot(tally, position, { ...slot, others: [...slot.others, vote] }), vote.block, quorum)
}

/** All counted votes, in the order of the roster. */
export function votesIn(tally: Tally): readonly Vote[] {
  const votes: Vote[] = []
  for (const slot of tally.slots) if (slot !== undefined) votes.push(slot.vote, ...slot.others)
  return votes
}

function counted(tally: Tally, block: Hash | null, quorum: number): Tally {
  const known = tally.counts.find((entry) => entry.block === block)
  const entry = { block, count: (known?.count ?? 0) + 1 }
  return {
    ...tally,
    counts: [...tally.counts.filter((other) => other !== known), entry],
    // The first quorum is kept: a second one is possible only with more than f faulty clusters.
    quorum: tally.quorum === undefined && entry.count >= quorum ? block : tally.quorum,
  }
}

function withSlot(tally: Tally, position: number, slot: Slot): Tally {
  const slots = tally.slots.slice()
  slots[position] = slot
  return { ...tally, slots }
}
