/** All votes of one height, for a limited window of rounds. Immutable: adding a vote copies one tally and the map of rounds. */
import { assert } from '../../../base/assert.ts'
import type { ClusterId, Hash, Round } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import type { PolkaContent } from '../../../formats/log/entry-content.ts'
import type { Vote } from '../../../formats/votes/messages.ts'
import type { Roster } from './roster.ts'
import { addToTally, countBesides, EMPTY_TALLY, type Tally, type TallyOutcome, votesIn } from './tally.ts'

export interface RoundVotes {
  readonly prevote: Tally
  readonly precommit: Tally
}

export interface VoteKeeper {
  readonly roster: Roster
  readonly rounds: ReadonlyMap<Round, RoundVotes>
  /** The highest round in which each cluster was heard, by position in the roster; undefined: never. Includes rounds outside the window. */
  readonly heard: readonly (Round | undefined)[]
}

const NO_VOTES: RoundVotes = { prevote: EMPTY_TALLY, precommit: EMPTY_TALLY }

export function emptyKeeper(roster: Roster): VoteKeeper {
  return { roster, rounds: new Map(), heard: [] }
}

export function votesOfRound(keeper: VoteKeeper, round: Round): RoundVotes {
  return keeper.rounds.get(round) ?? NO_VOTES
}

/** Whether more than two thirds have prevoted `block` in `round`. The paper calls this a polka. */
export function hasPolka(keeper: VoteKeeper, round: Round, block: Hash): boolean {
  return keeper.rounds.get(round)?.prevote.quorum === block
}

/** The prevotes for `block` in `round`. */
export function prevotesFor(keeper: VoteKeeper, round: Round, block: Hash): readonly Vote[] {
  return votesIn(votesOfRound(keeper, round).prevote).filter((vote) => vote.block === block)
}

/** Adds the prevotes that justify a lock (GU7). They were checked before they were written to the log. */
export function withPolka(keeper: VoteKeeper, { height, round, block, votes }: PolkaContent): VoteKeeper {
  const known = votes.filter(({ cluster }) => keeper.roster.positions.has(cluster))
  return known.reduce((kept, vote) => addVote(kept, { ...vote, height, round, type: 'prevote', block }).keeper, keeper)
}

/** Whether f + 1 clusters, so at least one correct one, have voted for `block` in `round`. */
export function isBacked(keeper: VoteKeeper, round: Round, block: Hash): boolean {
  const { prevote, precommit } = votesOfRound(keeper, round)
  return [prevote, precommit].some(({ counts }) =>
    counts.some((entry) => entry.block === block && entry.count >= keeper.roster.oneCorrect),
  )
}

/** Whether votes of `round` are kept while this node is in round `current`. */
export function inWindow(round: Round, current: Round): boolean {
  return round < current + LIMITS.roundsKept && round > current - LIMITS.roundsKept
}

export interface Kept {
  readonly keeper: VoteKeeper
  readonly outcome: TallyOutcome
}

/** Adds a vote. Its cluster must be in the roster. */
export function addVote(keeper: VoteKeeper, vote: Vote): Kept {
  const tally = votesOfRound(keeper, vote.round)[vote.type]
  const added = addToTally(tally, positionOf(keeper, vote.cluster), vote, keeper.roster.quorum)
  return { keeper: withTally(keeper, vote, added.tally), outcome: added.outcome }
}

/** Counts a conflicting vote for its own block. Callers do this only for proposed blocks, which limits the number of such votes. */
export function addConflicting(keeper: VoteKeeper, vote: Vote): VoteKeeper {
  const tally = votesOfRound(keeper, vote.round)[vote.type]
  return withTally(keeper, vote, countBesides(tally, positionOf(keeper, vote.cluster), vote, keeper.roster.quorum))
}

function withTally(keeper: VoteKeeper, { round, type }: Vote, tally: Tally): VoteKeeper {
  const votes = votesOfRound(keeper, round)
  if (votes[type] === tally) return keeper
  return { ...keeper, rounds: new Map(keeper.rounds).set(round, { ...votes, [type]: tally }) }
}

/** Clusters that have sent no message at this height. */
export function silentClusters({ roster, heard }: VoteKeeper): readonly ClusterId[] {
  return roster.clusters.filter((_, position) => heard[position] === undefined)
}

/** Notes that `cluster` has sent a message of `round`. */
export function hear(keeper: VoteKeeper, cluster: ClusterId, round: Round): VoteKeeper {
  const position = positionOf(keeper, cluster)
  const before = keeper.heard[position]
  if (before !== undefined && before >= round) return keeper
  const heard = keeper.heard.slice()
  heard[position] = round
  return { ...keeper, heard }
}

/**
 * L55: the highest round above `current` that f + 1 clusters have reached, or null. The paper requires f + 1 messages of the same round. Here
 * messages of higher rounds count too: they also prove that a correct cluster has reached the round, and no votes outside the window are needed.
 */
export function roundToSkipTo(keeper: VoteKeeper, current: Round): Round | null {
  const above = keeper.heard.filter((round): round is Round => round !== undefined && round > current)
  if (above.length < keeper.roster.oneCorrect) return null
  above.sort((a, b) => b - a)
  return above[keeper.roster.oneCorrect - 1]!
}

/**
 * Removes rounds that are outside the window. The newest polka below the window is kept, because a proposal may still refer to it (L28).
 */
export function pruneRounds(keeper: VoteKeeper, current: Round): VoteKeeper {
  const old = [...keeper.rounds.keys()].filter((round) => round < current && !inWindow(round, current))
  if (old.length === 0) return keeper
  const polkas = old.filter((round) => typeof votesOfRound(keeper, round).prevote.quorum === 'string')
  const newestPolka = Math.max(...polkas)
  const rounds = new Map(keeper.rounds)
  for (const round of old) if (round !== newestPolka) rounds.delete(round)
  return { ...keeper, rounds }
}

/**
 * All counted votes, for a peer that may have missed some. Send it the proposals first: it counts a conflicting vote only if it knows a proposal for
 * the vote's block.
 */
export function allVotes(keeper: VoteKeeper): readonly Vote[] {
  return [...keeper.rounds.values()].flatMap((votes) => [...votesIn(votes.prevote), ...votesIn(votes.precommit)])
}

function positionOf(keeper: VoteKeeper, cluster: ClusterId): number {
  const position = keeper.roster.positions.get(cluster)
  assert(position !== undefined, 'a vote of an unknown cluster was not screened')
  return position
}
