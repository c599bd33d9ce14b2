/** A master's report to the directory: its results, collected over some seconds (NW4), and when it last heard the other clusters (RG6). */

import { type Height, type Instant, sameToken } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import type { ResultReport } from '../../../formats/statements/types.ts'
import type { MissedRun, ResultEntry } from '../../mastership/audit/types.ts'
import { shortestRecoverAfterMs } from '../policies.ts'
import { isLeading, type NodeState } from '../state.ts'
import { hasLeft } from '../voters.ts'
import { heardOf } from './heard.ts'

export interface Gathered {
  readonly results: readonly ResultEntry[]
  /** Missed votes at these heights, newest last. */
  readonly missed: readonly MissedRun[]
  readonly reportedAt: Instant
}

/** Keeps only the newest results while the directory is unreachable, since it compares recent heights only. */
export function gather(gathered: Gathered, entry: ResultEntry, missed: readonly MissedRun[]): Gathered {
  const results = [...gathered.results, entry].slice(-LIMITS.resultsPerReport)
  const oldest = Math.min(...results.map(({ height }) => height))
  const kept = missed.reduce(joined, gathered.missed).filter(({ to }) => to >= oldest)
  return { ...gathered, results, missed: kept.slice(-LIMITS.missedRuns) }
}

/** Joins `next` to the run that it continues, if that has the same token. */
function joined(runs: readonly MissedRun[], next: MissedRun): readonly MissedRun[] {
  const before = runs.find((run) => run.cluster === next.cluster && sameToken(run, next) && run.to + 1 === next.from)
  if (before === undefined) return [...runs, next]
  return [...runs.filter((run) => run !== before), { ...before, to: next.to as Height }]
}

/** How often to call `dueReport`. */
export function reportEveryMs(recoverAfterMs: number): number {
  return Math.min(LIMITS.resultLookMs, recoverAfterMs / 6)
}

/**
 * How long a master may collect results without a fault. What it has heard counts as fresh for a third of `recoverAfter`, and reports may
 * be late, so this is shorter.
 */
export function gatherForMs(recoverAfterMs: number): number {
  return Math.min(LIMITS.resultGatherMs, recoverAfterMs / 4)
}

/**
 * The report to sign and send, if one is due and the directory is `connected`. Each report is a billed call, so results wait if every
 * cluster had a part in them. Heights with a missed vote, or without a result here (GU4), are reported at once: a mismatch may be near
 * (NW4).
 */
export function dueReport(
  state: NodeState,
  gathered: Gathered,
  now: Instant,
  connected: boolean,
): { readonly gathered: Gathered; readonly report: ResultReport | null } {
  if (!isLeading(state) || hasLeft(state)) return { gathered: { ...gathered, results: [], missed: [] }, report: null }
  const { network, cluster, node } = state.config.election
  const { results, missed, reportedAt } = gathered
  const due =
    connected && (isTelling(gathered) || now - reportedAt >= gatherForMs(shortestRecoverAfterMs(state.config.policies)))
  if (!due) return { gathered, report: null }
  const { generation, epoch } = state.guard.token
  return {
    gathered: { results: [], missed: [], reportedAt: now },
    report: { network, cluster, generation, epoch, node, results, missed, heard: heardOf(state, now) },
  }
}

/** True if the report must not wait. On a fast chain it must also leave before it has more results than fit. */
function isTelling({ results, missed }: Gathered): boolean {
  if (results.length >= LIMITS.resultsPerReport / 2) return true
  return missed.length > 0 || results.some(({ result }) => result === null)
}
