/** Adds a proposal or vote that has passed `screen.ts` to a running or decided height. */

import type { ClusterId, Round } from '../../../base/ids.ts'
import { reject } from '../../../base/step.ts'
import type { Proposal, Vote } from '../../../formats/votes/messages.ts'
import type { CurrentStep } from './current-step.ts'
import { decideIn, reportMissingBlock } from './decide.ts'
import { addProposal, isProposed, type JudgedProposal } from './proposal-book.ts'
import { skipToRound } from './round.ts'
import { settle } from './rules.ts'
import type { ConsensusState, DecidedState, RunningState } from './types.ts'
import { addConflicting, addVote, hear, inWindow, isBacked, roundToSkipTo, votesOfRound } from './vote-keeper.ts'

export function receiveVote(before: RunningState, vote: Vote, step: CurrentStep): ConsensusState {
  const { round, type, cluster } = vote
  const asked = isAskedFor(before, vote)
  if (!asked && isForgotten(round, before.round)) return refuseOld(before, round, step)
  const heard: RunningState = { ...before, votes: hear(before.votes, cluster, round) }
  const votes = asked || inWindow(round, before.round) ? keepVote(heard, vote, step) : heard.votes
  if (votes === before.votes) return before
  const state: RunningState = { ...before, votes }
  if (type === 'precommit') {
    const decision = decideIn(state, round, step)
    if (decision !== null) return decision
    if (votesOfRound(before.votes, round).precommit.quorum === undefined) reportMissingBlock(state, round, step)
  }
  return advance(state, round, step)
}

export function receiveProposal(before: RunningState, judged: JudgedProposal, step: CurrentStep): ConsensusState {
  const { round, cluster, block } = judged.proposal
  if (isForgotten(round, before.round)) return refuseOld(before, round, step)
  const heard: RunningState = { ...before, votes: hear(before.votes, cluster, round) }
  if (!inWindow(round, before.round)) return advance(heard, round, step)
  const proposals = keepProposal(heard, judged, step)
  if (proposals === before.proposals) return before
  const state: RunningState = { ...heard, proposals }
  const decision = decideIn(state, round, step)
  if (decision !== null) return decision
  if (votesOfRound(state.votes, round).precommit.quorum === block) reportMissingBlock(state, round, step)
  return advance(state, round, step)
}

/** L28: whether the vote is a prevote of the round that the current proposal names as its valid round. Such votes are accepted at any age. */
function isAskedFor({ proposals, round }: RunningState, vote: Vote): boolean {
  return vote.type === 'prevote' && proposals.get(round)?.first.proposal.validRound === vote.round
}

function isForgotten(round: Round, current: Round): boolean {
  return round < current && !inWindow(round, current)
}

function refuseOld(state: RunningState, round: Round, step: CurrentStep): RunningState {
  reject(step, { code: 'PEER_UNEXPECTED', why: `round ${round} is too old in round ${state.round}` })
  return state
}

/** Skips to a later round if enough clusters have reached it (L55–L56), then applies the rules of the round. */
function advance(state: RunningState, heard: Round, step: CurrentStep): RunningState {
  const skip = heard > state.round ? roundToSkipTo(state.votes, state.round) : null
  return settle(skip === null ? state : skipToRound(state, skip, step), step)
}

/** After the decision a vote can only complete the certificate or prove a fault. */
export function receiveLateVote(state: DecidedState, vote: Vote, step: CurrentStep): DecidedState {
  if (!inWindow(vote.round, state.round)) return state
  const votes = keepVote(state, vote, step)
  return votes === state.votes ? state : { ...state, votes }
}

export function receiveLateProposal(state: DecidedState, judged: JudgedProposal, step: CurrentStep): DecidedState {
  if (!inWindow(judged.proposal.round, state.round)) return state
  const proposals = keepProposal(state, judged, step)
  return proposals === state.proposals ? state : { ...state, proposals }
}

function keepVote(state: RunningState | DecidedState, vote: Vote, step: CurrentStep): RunningState['votes'] {
  const { keeper, outcome } = addVote(state.votes, vote)
  if (outcome.kind !== 'conflict') return keeper
  reportConflict(vote.cluster, outcome.first, vote, outcome.fresh, step)
  const counts = vote.block !== null && isProposed(state.proposals, vote.block)
  return counts ? addConflicting(keeper, vote) : keeper
}

function keepProposal(
  state: RunningState | DecidedState,
  judged: JudgedProposal,
  step: CurrentStep,
): RunningState['proposals'] {
  const { round, block } = judged.proposal
  const backed = isBacked(state.votes, round, block)
  const { book, outcome } = addProposal(state.proposals, judged, backed)
  if (outcome.kind === 'conflict') {
    const { first, fresh } = outcome
    reportConflict(judged.proposal.cluster, first, judged.proposal, fresh, step)
  }
  return book
}

/** Rejects a conflicting message. The first conflict is also reported as evidence (NW4). */
function reportConflict<Message extends Vote | Proposal>(
  cluster: ClusterId,
  first: Message,
  second: Message,
  fresh: boolean,
  step: CurrentStep,
): void {
  if (fresh) step.events.push({ kind: 'equivocation', evidence: { cluster, first, second } })
  reject(step, { code: 'PEER_UNEXPECTED', why: `${cluster} contradicts itself in round ${first.round}` })
}
