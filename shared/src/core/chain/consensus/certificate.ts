/** Selects the precommits of a commit certificate. */
import { compareTokens, type Hash, type Round } from '../../../base/ids.ts'
import type { Vote } from '../../../formats/votes/messages.ts'
import type { TokenEntry } from '../types.ts'
import { proposalOf } from './proposal-book.ts'
import { votesIn } from './tally.ts'
import type { DecidedState, RunningState } from './types.ts'
import { votesOfRound } from './vote-keeper.ts'

/**
 * The valid precommits for `block` in `round`, sorted by cluster. A precommit is void if its token is lower than the one in the block's token table
 * (NW3). So none is returned while that table is unknown.
 */
export function precommitsFor(state: RunningState | DecidedState, round: Round, block: Hash): readonly Vote[] {
  const tokens = proposalOf(state.proposals, round, block)?.tokens ?? null
  if (tokens === null) return []
  const votes = votesIn(votesOfRound(state.votes, round).precommit)
  return votes.filter((vote) => vote.block === block && !isVoid(vote, tokens))
}

function isVoid(vote: Vote, tokens: readonly TokenEntry[]): boolean {
  const entry = tokens.find(({ cluster }) => cluster === vote.cluster)
  return entry !== undefined && compareTokens(vote, entry) < 0
}
