/**
 * EL11: a block is built, tried and executed in slices. Each slice is a step, so heartbeats, the log and the arbiter's questions get their turn in
 * between. The handler that has begun the work is called again for each slice, and checks anew whether the work is wanted.
 */

import { LIMITS } from '../../../base/limits.ts'
import type { LongWork } from '../../../base/long-work.ts'
import { setTimer } from '../../../base/step.ts'
import { type CurrentStep, later, setHeights } from '../current-step.ts'
import type { NodeTimer } from '../io.ts'
import { roundNow } from '../state.ts'
import type { BlockWork } from './types.ts'

export const PAUSED = 'paused'

/** Runs the work until it ends or the slice is over. It replaces other paused work. */
export function runSlice<Result>(
  step: CurrentStep,
  work: BlockWork & { readonly steps: LongWork<Result> },
): Result | typeof PAUSED {
  const steps: LongWork<Result> = work.steps
  takePaused(step)
  do {
    const next = steps.next()
    if (next.done === true) return next.value
  } while (step.context.isSliceOver?.() !== true)
  setHeights(step, { paused: work })
  later(step, { kind: 'goOn' })
  return PAUSED
}

/** The work is dropped unless it runs again in this step. */
export function takePaused(step: CurrentStep): BlockWork | null {
  const { paused } = step.state.heights
  if (paused !== null) setHeights(step, { paused: null })
  return paused
}

/**
 * The time limits of a height do not expire in the middle of this node's own work on it. True if the timer was set again. The trial of a later round's
 * block does not count: a faulty proposer can send many of them.
 */
export function postponesTimer(step: CurrentStep, name: NodeTimer): boolean {
  const isOfHeight = name.startsWith('consensus:') || name === 'repair' || name === 'lag'
  const { heights } = step.state
  if (!isOfHeight || heights.paused === null) return false
  if (heights.paused.kind === 'trying' && heights.paused.input.proposal.round > roundNow(step.state)) return false
  setTimer(step, name, LIMITS.blockSliceMs)
  return true
}
