/** The "upon" rules of Algorithm 1 (arXiv 1807.04938) for the current round. Each comment names the lines. */
import { assert, unreachable } from '../../../base/assert.ts'
import type { Round } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { type CurrentStep, startTimer } from './current-step.ts'
import { type JudgedProposal, proposalOf } from './proposal-book.ts'
import { precommit, prevote, skipToRound } from './round.ts'
import type { RunningState } from './types.ts'
import { hasPolka, votesOfRound } from './vote-keeper.ts'

/** Applies the rules until none fires. This ends, because each rule advances the step, the round or a flag. */
export function settle(before: RunningState, step: CurrentStep): RunningState {
  let state = before
  // At most six rules fire in a round, and only the kept rounds have votes.
  for (let fired = 0; fired <= 6 * (LIMITS.roundsKept + 1); fired += 1) {
    const next = upon(state, step)
    if (next === null) return state
    state = next
  }
  assert(false, 'rules of a round fire without end')
}

function upon(state: RunningState, step: CurrentStep): RunningState | null {
  return uponStep(state, step) ?? uponPrecommits(state, step)
}

function uponStep(state: RunningState, step: CurrentStep): RunningState | null {
  const { progress, proposals, round } = state
  switch (progress.step) {
    case 'propose': {
      const judged = proposals.get(round)?.first
      if (judged !== undefined) return uponProposal(state, judged, step)
      return isTurnLost(state) ? prevote(state, null, step) : null
    }
    case 'prevote': {
      const { quorum, total } = votesOfRound(state.votes, round).prevote
      // L36–L43 in the prevote step: lock and precommit.
      if (typeof quorum === 'string' && proposalOf(proposals, round, quorum)?.valid) {
        const value = { round, block: quorum }
        return { ...precommit(state, quorum, step), valid: value }
      }
      // L44–L46
      if (quorum === null) return precommit(state, null, step)
      if (total < state.setting.roster.quorum) return null
      // L61 without the timeout
      if (isTurnLost(state)) return precommit(state, null, step)
      // L34–L35
      if (progress.timer) return null
      startTimer(state, 'prevote', step)
      return { ...state, progress: { step: 'prevote', timer: true } }
    }
    case 'precommit': {
      // L36, L42–L43 after the prevote step: the block becomes valid, but is not locked. Happens once, because validRound is then this round.
      if (state.valid?.round === round) return null
      const { quorum } = votesOfRound(state.votes, round).prevote
      if (typeof quorum !== 'string' || !proposalOf(proposals, round, quorum)?.valid) return null
      return { ...state, valid: { round, block: quorum } }
    }
    default:
      return unreachable(progress)
  }
}

/** L57, L61: so many have prevoted nil that the rest make no polka. They are more than f, so faulty clusters cannot cause it alone. */
function isTurnLost({ votes, round, setting: { roster } }: RunningState): boolean {
  const nil = votesOfRound(votes, round).prevote.counts.find(({ block }) => block === null)
  return roster.clusters.length - (nil?.count ?? 0) < roster.quorum
}

function uponProposal(state: RunningState, judged: JudgedProposal, step: CurrentStep): RunningState | null {
  const { locked } = state
  const { block, validRound } = judged.proposal
  // L22–L27: a new block.
  if (validRound === -1) {
    const acceptable = judged.valid && (locked === null || locked.block === block)
    const isNew = locked?.block !== block
    return prevote(state, acceptable && !(isNew && judged.needsPolka) ? block : null, step)
  }
  // L28–L33: a block that became valid in an earlier round. Wait until the prevotes of that round are here.
  if (!hasPolka(state.votes, validRound as Round, block)) return null
  const acceptable = judged.valid && (locked === null || locked.round <= validRound || locked.block === block)
  return prevote(state, acceptable ? block : null, step)
}

function uponPrecommits(state: RunningState, step: CurrentStep): RunningState | null {
  const { quorum, total } = votesOfRound(state.votes, state.round).precommit
  // L47, L65 without the timeout: a round in which more than two thirds precommitted nil cannot decide. Only if the proposal is missing, or came
  // too late for the first round: otherwise a network that refuses every block would run through rounds at full speed.
  const proposal = state.proposals.get(state.round)?.first
  if (quorum === null && (proposal === undefined || (proposal.valid && state.round === 0))) {
    return skipToRound(state, (state.round + 1) as Round, step)
  }
  // L47–L48
  if (!state.precommitTimer && total >= state.setting.roster.quorum) {
    startTimer(state, 'precommit', step)
    return { ...state, precommitTimer: true }
  }
  return null
}
