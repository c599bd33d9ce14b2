/** SP2: when a standby replaces a master that runs and cannot do its job. The standby asks this before it claims, and its arbiter before it grants. */
import { LIMITS } from '../../../base/limits.ts'
import { type Comparison, FITNESS, type Fitness, type LastingFitness } from '../../../formats/fitness.ts'

export function isBelow(a: Fitness, b: Fitness): boolean {
  return FITNESS.indexOf(a) < FITNESS.indexOf(b)
}

/** A master with this fitness cannot do its job. */
export function isUnfit(fitness: Fitness): boolean {
  return isBelow(fitness, 'linked')
}

/**
 * How much longer the standby must wait; null if the move gains nothing.
 *
 * A move is *harmless* if the masters that the standby needs will stay, or if nobody can count on the old master. It waits only until links that have
 * failed together have all closed. Other moves could cross: in a split, each standby sees a quorum that is gone when the others move too. They wait for
 * the directory's choice of a side, and then take turns. Each adds links among the masters, so they come to an end.
 *
 * @param hasJustSwitched within `settleTime`. Two harmless moves may have crossed, so the next one takes its turn.
 */
export function moveInMs(master: LastingFitness, standby: Comparison, hasJustSwitched: boolean): number | null {
  if (!isUnfit(master.fitness) || !isBelow(master.fitness, standby.fitness)) return null
  const isHarmless = standby.fitness === 'settled' || (standby.fitness === 'linked' && master.fitness === 'isolated')
  const waitMs = isHarmless && !hasJustSwitched ? LIMITS.moveWaitMs : turnMs(standby.turn)
  // Links that are fixed come back one after the other, and those of the master may be the last.
  return Math.max(0, waitMs - master.forMs, Math.max(waitMs, LIMITS.splitRelinkMs) - standby.forMs)
}

function turnMs(turn: number): number {
  return LIMITS.splitWaitMs + LIMITS.splitMoveMs + turn * LIMITS.moveTurnMs
}
