/** GU6: removes the entries of old heights from the log. */

import type { Height } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { type CurrentStep, setLog } from '../current-step.ts'
import type { NodeState } from '../state.ts'
import { logTokens } from './log-entries.ts'
import { runGuard } from './run-guard.ts'
import { renewSignature } from './sign-for-engine.ts'
import { firstSignature } from './signatures.ts'

/** Keeps the last heights for followers that lag. Compacts only every few heights, to save work. */
export function compactLog(step: CurrentStep, height: Height): void {
  const kept = step.state.config.logHeightsKept ?? LIMITS.logHeightsKept
  const stride = Math.floor(kept / 4)
  if (height % stride !== 0) return
  const due = step.state.log.executedAt.filter((entry) => entry.height <= height - kept)
  if (due.length > 0) renewSignature(step, due.at(-1)!.index)
  const needed = firstNeeded(step.state)
  const old = due.filter(({ index }) => index < needed)
  const newest = old.at(-1)
  if (newest === undefined) return
  logTokens(step)
  setLog(step, { executedAt: step.state.log.executedAt.filter((entry) => !old.includes(entry)) })
  runGuard(step, { kind: 'compact', upTo: newest.index })
}

/**
 * The first log index that an unexecuted height still needs (GU7). It can lie below entries of executed heights, because fetched blocks are
 * logged late.
 */
function firstNeeded(state: NodeState): number {
  const { bodies, acts } = state.log
  const logged = [...bodies.values()].map((body) => body.logged ?? Number.POSITIVE_INFINITY)
  return Math.min(...logged, ...acts.map(({ index }) => index), firstSignature(state))
}
