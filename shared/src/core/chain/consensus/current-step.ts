/** The step that consensus is taking, and its timers. */
import { type MutableStep, setTimer } from '../../../base/step.ts'
import { type TimeoutKind, timeoutOf } from './timeouts.ts'
import type { ConsensusEvent, ConsensusRequest, ConsensusState, ConsensusTimer, RunningState } from './types.ts'

/** Without the state: each handler returns the next one, so that its type says which state that is. */
export type CurrentStep = Omit<
  MutableStep<ConsensusState, never, ConsensusRequest, ConsensusTimer, ConsensusEvent>,
  'state'
>

/** Starts a timer for the current round. */
export function startTimer(state: RunningState, timeout: TimeoutKind, step: CurrentStep): void {
  setTimer(step, `consensus.${timeout}`, timeoutOf(state.setting.timeouts, timeout, state.round))
}

export function cancelTimer(step: CurrentStep, timeout: TimeoutKind): void {
  setTimer(step, `consensus.${timeout}`, null)
}

/** Cancels all running timers, because a timer must not outlive its round. */
export function cancelTimers(state: ConsensusState, step: CurrentStep): void {
  if (state.kind !== 'running') return
  if (state.progress.step === 'propose') cancelTimer(step, 'propose')
  if (state.progress.step === 'prevote' && state.progress.timer) cancelTimer(step, 'prevote')
  if (state.precommitTimer) cancelTimer(step, 'precommit')
}
