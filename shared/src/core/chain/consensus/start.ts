/** Starts a height, either from the beginning or from the acts that the cluster's log has for it (GU7). */
import { assert } from '../../../base/assert.ts'
import type { Round } from '../../../base/ids.ts'
import { type CurrentStep, cancelTimers, startTimer } from './current-step.ts'
import { proposer } from './proposer.ts'
import type { ActContent, ResumeState } from './resume.ts'
import { type Roster, rosterOf } from './roster.ts'
import { blankHeight, enterRound } from './round.ts'
import { LAN_TIMEOUTS } from './timeouts.ts'
import type {
  ConsensusRequest,
  ConsensusState,
  HeightSetting,
  InputOf,
  RoundProgress,
  RunningState,
  WaitingState,
} from './types.ts'
import { withPolka } from './vote-keeper.ts'

/** Starts a height that is not lower than the current one. A decided height cannot be started again. */
export function startHeight(before: ConsensusState, input: InputOf<'start'>, step: CurrentStep): ConsensusState {
  const { height, self, resume, mayVote } = input
  if (before.kind !== 'idle') assert(height >= before.height, 'heights never fall')
  if (before.kind === 'decided') assert(height > before.height, 'a decided height is not started again')
  assert(resume === null || resume.height === height, 'resume from log entries of this height')
  cancelTimers(before, step)
  const roster = rosterFor(before, input)
  assert(!mayVote || roster.positions.has(self), 'MB20: only a voter of the height votes')
  const setting: HeightSetting = { roster, self, mayVote, timeouts: input.timeouts ?? LAN_TIMEOUTS }
  const waiting: WaitingState = { kind: 'waiting', height, setting, tokens: new Map() }
  if (resume === null) return waiting
  if (!mayVote) return enterRound(blankHeight(waiting), resume.round, step)
  return resumeHeight(waiting, resume, step)
}

/** Enters round 0. */
export function begin(state: WaitingState, step: CurrentStep): RunningState {
  return enterRound(blankHeight(state), 0 as Round, step)
}

/**
 * GU7: takes round, step, lock and valid block from the entries. Every recorded act is released again, because it may never have left the node, or
 * only under a lower token. No new act replaces a recorded one, so nothing is contradicted. The released votes count when the host feeds them back.
 * The prevotes that justify the lock count at once, so that they can be shown to others (L28).
 */
function resumeHeight(at: WaitingState, resume: ResumeState, step: CurrentStep): RunningState {
  const { round, acts, locked, polka } = resume
  const blank = blankHeight(at)
  const state: RunningState = {
    ...blank,
    votes: polka === null ? blank.votes : withPolka(blank.votes, polka),
    round,
    acts,
    locked,
    valid: locked,
    progress: resumedProgress(resume),
  }
  const turn = proposer(at.setting.roster.clusters, at.height, round)
  step.events.push({ kind: 'roundEntered', height: at.height, round, proposer: turn })
  for (const content of resume.entries) step.send.push(releasedAgain(content))
  if (state.progress.step === 'propose') startTimer(state, 'propose', step)
  return state
}

function resumedProgress({ round, acts }: ResumeState): RoundProgress {
  if (acts.precommit.has(round)) return { step: 'precommit' }
  if (acts.prevote.has(round)) return { step: 'prevote', timer: false }
  // The only act of this round is our proposal.
  return { step: 'propose', awaitsValue: false }
}

function releasedAgain(content: ActContent): ConsensusRequest {
  return content.kind === 'proposal' ? { ...content, kind: 'propose', again: true } : { ...content, again: true }
}

/** Reuses the roster of the previous height if the list of clusters is the same object. */
function rosterFor(before: ConsensusState, { clusters }: InputOf<'start'>): Roster {
  if (before.kind !== 'idle' && before.setting.roster.clusters === clusters) return before.setting.roster
  return rosterOf(clusters)
}
