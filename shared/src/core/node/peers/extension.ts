/** FL3: how long a master goes on waiting for a block that is on its way. `delays.ts` notes the progress. */
import type { ClusterId, Instant } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { patienceMs } from '../../../formats/genesis/waits.ts'
import type { CurrentStep } from '../current-step.ts'
import { type NodeState, roundNow } from '../state.ts'
import { NEVER } from './types.ts'

/**
 * What is left of a wait that began at `since`, and last saw progress at `movedAt`; not above 0 when it is over. A peer can pretend progress, so there
 * is a bound. It grows with the round, so that a block gets through in the end.
 */
export function extensionMs({ state, context }: CurrentStep, since: Instant, movedAt: Instant): number {
  const end = Math.min(movedAt + patienceMs(state.config.election), since + longestDelayMs(roundNow(state)))
  return end - context.now
}

export function longestDelayMs(round: number): number {
  return (round + 1) * LIMITS.delayedStepMs
}

export function lastMoved({ peers: { delays } }: NodeState, clusters: readonly ClusterId[]): Instant {
  return Math.max(NEVER, ...clusters.map((cluster) => delays.movedAt.get(cluster) ?? NEVER)) as Instant
}
