/**
 * FL5: how long a master waits under the present load. Waits that are right for an idle network would end rounds that are only slow, and ask for messages
 * that only wait for their host. Both add to the load. `heights/round-time.ts` measures it.
 */

import type { Ms } from '../../base/ids.ts'
import { LIMITS } from '../../base/limits.ts'
import type { Block } from '../chain/types.ts'
import type { NodeState } from './state.ts'

/**
 * How many times the round time each wait lasts at least. A proposer first executes the block before, and its receivers verify the new one. A block
 * is built, tried and executed within its round, so more than a third for building would lengthen itself.
 */
const ROUNDS = {
  building: 0.25,
  propose: 3,
  prevote: 1,
  precommit: 1,
  repair: 2,
  repairAgain: 1,
  lag: 1,
  gossip: 3,
} as const
/** A round has about so many steps, each of which waits for the host. */
const STEPS = 4

/** @param leastMs the wait under a light load */
export function underLoadMs(state: NodeState, wait: keyof typeof ROUNDS, leastMs: number): Ms {
  const { roundTime, lateMs } = state.heights
  // The median follows a sudden load only after several heights, which may take very long with short timeouts. The own host shows it at once.
  const expectedMs = hasLargeBlock(state) ? Math.min(STEPS * lateMs, LIMITS.roundTimeMs) : 0
  return Math.max(leastMs, ROUNDS[wait] * Math.max(roundTime.ms, expectedMs)) as Ms
}

export function transactionBytes({ transactions }: Block): number {
  return transactions.reduce((sum, { length }) => sum + length, 0)
}

/** Whether the last block was large, or one is being decided. */
function hasLargeBlock({ heights, log }: NodeState): boolean {
  if ((heights.roundTime.recent.at(-1)?.bytes ?? 0) >= LIMITS.loadedBytes) return true
  return [...log.bodies.values()].some(({ block }) => transactionBytes(block) >= LIMITS.loadedBytes)
}
