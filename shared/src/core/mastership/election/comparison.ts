/** SP2: how a standby compares itself with a master that runs. */
import type { Instant } from '../../../base/ids.ts'
import type { Comparison, LastingFitness } from '../../../formats/fitness.ts'
import { moveInMs } from '../placement/single-move.ts'
import type { ElectionState, FitnessSince } from './types.ts'

export function lasting({ fitness, since }: FitnessSince, now: Instant): LastingFitness {
  return { fitness, forMs: Math.max(0, Math.floor(now - since)) }
}

export function compareFitness({ log: { placement } }: ElectionState, now: Instant): Comparison | undefined {
  if (placement === undefined) return undefined
  const { own, master, turn } = placement
  return { ...lasting(own, now), turn, ...(master === null ? {} : { master: lasting(master, now) }) }
}

/** By the master's own word. The arbiter may know of a recent switch, and then makes this node wait longer. */
export function isMoveDue(state: ElectionState, now: Instant): boolean {
  if (!isMasterUnfit(state)) return false
  const comparison = compareFitness(state, now)!
  return moveInMs(comparison.master!, comparison, false) === 0
}

export function isMasterUnfit({ log }: ElectionState): boolean {
  return log.placement !== undefined && log.placement.master !== null
}
