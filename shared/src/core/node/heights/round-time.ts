/** FL5: measures how long a round takes under the present load. Only what this master has measured itself counts. */

import type { Ms } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { faultsTolerated } from '../../../base/quorum.ts'
import type { Block } from '../../chain/types.ts'
import { type CurrentStep, setHeights } from '../current-step.ts'
import { transactionBytes } from '../under-load.ts'
import { votersNow } from '../voters.ts'
import { NO_ROUND_TIME } from './types.ts'

/** A chain that has waited so many times its round time for work is idle. */
const IDLE_ROUNDS = 3
/** The round time is the median of so many heights, or of 2f + 1 if that is more. So faulty proposers alone cannot choose it. */
const HEIGHTS_LEAST = 5
export function noteLateness(step: CurrentStep, lateMs: number): void {
  setHeights(step, { lateMs: Math.ceil(lateMs) })
}

/**
 * A height that has had to wait for work shows that the load is gone.
 * @param byWork not by a proposal or a vote: a master without transactions of its own also waits while the block is built and sent
 */
export function noteRoundEntered(step: CurrentStep, byWork: boolean): void {
  const { heightSince, roundSince, roundTime } = step.state.heights
  const { now } = step.context
  // The wait includes the execution of the last block, which counts also before there is a round time.
  const busyMs = IDLE_ROUNDS * Math.max(roundTime.ms, roundTime.recent.at(-1)?.ms ?? 0)
  const wasIdle = byWork && roundSince === null && now - heightSince > Math.max(busyMs, LIMITS.loadEndsMs)
  setHeights(step, { roundSince: now, roundTime: wasIdle ? NO_ROUND_TIME : roundTime })
}

/** Only the last round counts: the earlier ones have lasted as long as their timeouts, which would then lengthen themselves. */
export function noteExecuted(step: CurrentStep, block: Block): void {
  const { roundSince, roundTime } = step.state.heights
  if (roundSince === null) return
  const bytes = transactionBytes(block)
  const ms = bytes < LIMITS.loadedBytes ? 0 : Math.min(Math.ceil(step.context.now - roundSince), LIMITS.roundTimeMs)
  const counted = Math.max(HEIGHTS_LEAST, 2 * faultsTolerated(votersNow(step.state).length) + 1)
  const recent = [...roundTime.recent, { ms, bytes }].slice(-counted)
  const median = recent.map((height) => height.ms).sort((a, b) => b - a)[(counted - 1) / 2] ?? 0
  setHeights(step, { roundSince: null, roundTime: { recent, ms: median as Ms } })
}
