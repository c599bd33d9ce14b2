/** L49–L51: decides a block when more than two thirds have precommitted it in any one round. */
import type { Round } from '../../../base/ids.ts'
import { precommitsFor } from './certificate.ts'
import { type CurrentStep, cancelTimers } from './current-step.ts'
import { proposalOf } from './proposal-book.ts'
import type { DecidedState, RunningState } from './types.ts'
import { votesOfRound } from './vote-keeper.ts'

/** The decided state if the precommits of `round` decide, else null. Void precommits do not count (NW3). */
export function decideIn(state: RunningState, round: Round, step: CurrentStep): DecidedState | null {
  const block = votesOfRound(state.votes, round).precommit.quorum
  if (typeof block !== 'string' || !proposalOf(state.proposals, round, block)?.valid) return null
  const votes = precommitsFor(state, round, block)
  if (votes.length < state.setting.roster.quorum) return null
  cancelTimers(state, step)
  step.send.push({ kind: 'decide', height: state.height, round, block, votes })
  const { height, setting, tokens, proposals } = state
  return { kind: 'decided', height, setting, tokens, round, block, votes: state.votes, proposals }
}

/** Tells the host that the others have decided a block that this node does not have or has found invalid (GU5). */
export function reportMissingBlock(state: RunningState, round: Round, step: CurrentStep): void {
  const block = votesOfRound(state.votes, round).precommit.quorum
  if (typeof block !== 'string') return
  const known = proposalOf(state.proposals, round, block)
  if (known?.valid) return
  const reason = known === null ? 'unknown' : 'invalid'
  step.events.push({ kind: 'commitWithoutBlock', height: state.height, round, block, reason })
}
