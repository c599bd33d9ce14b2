/** GU6: removes the entries of old heights from the log. */

import { compareTokens, type Height, type LogIndex } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { type CurrentStep, setLog } from '../current-step.ts'
import type { NodeState } from '../state.ts'
import { logTokens } from './log-entries.ts'
import { changeRecords } from './records/series.ts'
import { runGuard } from './run-guard.ts'
import { renewSignature } from './sign-for-engine.ts'
import { firstSignature } from './signatures.ts'

const RECORD_BYTES_KEPT = 16_000_000

/** Keeps the last heights for followers that lag. Compacts only every few heights, to save work. */
export function compactLog(step: CurrentStep, height: Height): void {
  const kept = step.state.config.logHeightsKept ?? LIMITS.logHeightsKept
  const stride = Math.floor(kept / 4)
  if (height % stride !== 0) return
  const due = step.state.log.executedAt.filter((entry) => entry.height <= height - kept)
  if (due.length > 0) renewSignature(step, due.at(-1)!.index)
  const needed = firstNeeded(step.state)
  const newest = due.findLast(({ index }) => index < needed)
  if (newest !== undefined) compactUpTo(step, newest.index)
}

/** WL5: an engine may write far more than a few blocks have, so its checkpoints free the log without a new height. */
export function compactRecords(step: CurrentStep): void {
  const {
    guard,
    log: { records },
  } = step.state
  if (records.grown < (step.state.config.recordBytesKept ?? RECORD_BYTES_KEPT)) return
  const upTo = Math.min(firstNeeded(step.state) - 1, guard.knownHeld) as LogIndex
  if (upTo <= guard.base.index) return
  changeRecords(step, { grown: 0 })
  compactUpTo(step, upTo)
}

function compactUpTo(step: CurrentStep, upTo: LogIndex): void {
  logTokens(step)
  const { executedAt, reach } = step.state.log
  const isKept = ({ index }: { readonly index: LogIndex }) => index > upTo
  setLog(step, { executedAt: executedAt.filter(isKept), reach: reach.filter(isKept) })
  runGuard(step, { kind: 'compact', upTo })
}

/**
 * The first log index that an unexecuted height still needs (GU7). It can lie below entries of executed heights, because fetched blocks are
 * logged late.
 */
function firstNeeded(state: NodeState): number {
  const { bodies, acts } = state.log
  const logged = [...bodies.values()].map((body) => body.logged ?? Number.POSITIVE_INFINITY)
  // WL4: a recovery needs its marks, and is over when a program has read under their token.
  const { head } = state.log.records
  const marks = state.log.transferMarks.filter(({ token }) => head === null || compareTokens(head.written, token) < 0)
  if (state.config.keepsRecords === true) logged.push(...marks.map(({ index }) => index))
  return Math.min(...logged, ...acts.map(({ index }) => index), firstSignature(state), state.log.records.keeps)
}
