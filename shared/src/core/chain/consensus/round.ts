/** Enters rounds, proposes, and casts votes. `rules.ts` decides when. */

import type { Hash, Round } from '../../../base/ids.ts'
import type { VoteType } from '../../../formats/votes/messages.ts'
import { type CurrentStep, cancelTimer, cancelTimers, startTimer } from './current-step.ts'
import { NO_ACTS, type OwnActs, withProposal, withVote } from './own-acts.ts'
import { proposalOf } from './proposal-book.ts'
import { proposer } from './proposer.ts'
import type { ValueAtRound } from './resume.ts'
import type { RunningState, WaitingState } from './types.ts'
import { emptyKeeper, hasPolka, prevotesFor, pruneRounds, votesOfRound } from './vote-keeper.ts'

/** L1–L9: the state of a height before its first round. The caller continues with `enterRound`. */
export function blankHeight(at: Omit<WaitingState, 'kind'>): RunningState {
  return {
    kind: 'running',
    height: at.height,
    setting: at.setting,
    tokens: at.tokens,
    round: 0 as Round,
    progress: { step: 'propose', awaitsValue: false },
    precommitTimer: false,
    locked: null,
    valid: null,
    votes: emptyKeeper(at.setting.roster),
    proposals: new Map(),
    acts: NO_ACTS,
  }
}

/** L11–L21, StartRound. The proposer starts the propose timer too, because its own host may fail to provide a block. */
export function enterRound(before: RunningState, round: Round, step: CurrentStep): RunningState {
  const { height, setting } = before
  const turn = proposer(setting.roster.clusters, height, round)
  const state: RunningState = {
    ...before,
    round,
    progress: { step: 'propose', awaitsValue: false },
    precommitTimer: false,
    votes: pruneRounds(before.votes, round),
  }
  startTimer(state, 'propose', step)
  step.events.push({ kind: 'roundEntered', height, round, proposer: turn })
  if (turn !== setting.self || !setting.mayVote) return state
  const valid = newestValid(state)
  if (valid !== null) return propose({ ...state, valid }, shownRound(state, valid), valid.block, step)
  step.send.push({ kind: 'getValue', height, round })
  return { ...state, progress: { step: 'propose', awaitsValue: true } }
}

/** A polka counts also if it became known after its round. The cluster that it has locked may get no turn, because some masters do not reach it. */
function newestValid({ valid, votes, proposals, round: current }: RunningState): ValueAtRound | null {
  let newest = valid
  for (const round of proposals.keys()) {
    const { quorum: block } = votesOfRound(votes, round).prevote
    const isNewer = round < current && round > (newest?.round ?? -1)
    if (isNewer && typeof block === 'string' && proposalOf(proposals, round, block)?.valid) newest = { round, block }
  }
  return newest
}

/**
 * The valid round to name in a proposal (L28), or -1 when this node does not have its polka. The block is then proposed as new, because no other
 * cluster may have that polka either.
 */
function shownRound({ votes }: RunningState, { round, block }: ValueAtRound): number {
  return hasPolka(votes, round, block) ? round : -1
}

/** Leaves a round for a later one. */
export function skipToRound(state: RunningState, round: Round, step: CurrentStep): RunningState {
  cancelTimers(state, step)
  return enterRound(state, round, step)
}

/** L19. `validRound` is -1 for a new block. */
export function propose(state: RunningState, validRound: number, block: Hash, step: CurrentStep): RunningState {
  const { height, round } = state
  step.send.push({ kind: 'propose', height, round, validRound, block, again: false })
  return {
    ...state,
    acts: withProposal(state.acts, round, { validRound, block }),
    progress: { step: 'propose', awaitsValue: false },
  }
}

/** Ends the propose step with a prevote. */
export function prevote(state: RunningState, block: Hash | null, step: CurrentStep): RunningState {
  cancelTimer(step, 'propose')
  const acts = castVote(state, 'prevote', block, step)
  return { ...state, acts, progress: { step: 'prevote', timer: false } }
}

/** Ends the prevote step with a precommit, and locks the block (L38–L39). An observer does not vote, so it locks nothing. */
export function precommit(state: RunningState, block: Hash | null, step: CurrentStep): RunningState {
  if (state.progress.step === 'prevote' && state.progress.timer) cancelTimer(step, 'prevote')
  const acts = castVote(state, 'precommit', block, step)
  const locked = block !== null && state.setting.mayVote ? { round: state.round, block } : state.locked
  return { ...state, acts, locked, progress: { step: 'precommit' } }
}

function castVote(state: RunningState, type: VoteType, block: Hash | null, step: CurrentStep): OwnActs {
  if (!state.setting.mayVote) return state.acts
  const { height, round } = state
  const polka = type === 'precommit' && block !== null ? { polka: prevotesFor(state.votes, round, block) } : {}
  step.send.push({ kind: 'vote', height, round, type, block, again: false, ...polka })
  return withVote(state.acts, round, type, block)
}
