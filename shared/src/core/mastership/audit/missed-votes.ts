/** NW5: heights that were decided without a cluster's vote. Only many in a row count as an error, and they never bar a node: it may just be slow. */
import { type ClusterId, type Height, type Instant, sameToken } from '../../../base/ids.ts'
import { quorum } from '../../../base/quorum.ts'
import { votersAt } from '../../../formats/members/member-list.ts'
import { count, withCounter } from './counters.ts'
import { liarsAt } from './members.ts'
import type { AuditEvent, AuditState, Counter, Report, Reporter } from './types.ts'

/**
 * Judges a height once, when more than two thirds of its voters have reported it. A master missed the height when more than f other voters say
 * so for its token. A vote, a gap between the judged heights or a recovery ends the row.
 */
export function judgeMissed(
  state: AuditState,
  height: Height,
  now: Instant,
): { readonly state: AuditState; readonly events: readonly AuditEvent[] } {
  const voters = votersAt(state.members, height)
  const reports = reportsAt(state.reports, voters, height)
  if (reports.length < quorum(voters.length)) return { state, events: [] }
  const needed = liarsAt(state, height) + 1
  let next = state
  const events: AuditEvent[] = []
  for (const { by } of state.counters.values()) {
    const counter = next.counters.get(by.cluster)!
    if (height <= counter.missed.height) continue
    const missed = reports.filter((report) => missedVoteOf(report, by)).length >= needed && !counter.recovering
    const inARow = missed ? rowBefore(counter, height) + 1 : 0
    next = withCounter(next, { ...counter, missed: { height, inARow } })
    if (inARow === 0 || inARow % state.policy.missedInARow !== 0) continue
    const counted = count(next, by, 'missed-votes', now)
    next = counted.state
    events.push({ event: 'missed-votes', by, upTo: height, inARow }, ...counted.events)
  }
  return { state: next, events }
}

function missedVoteOf({ by, missed }: Report, master: Reporter): boolean {
  return by.cluster !== master.cluster && missed.some((run) => run.cluster === master.cluster && sameToken(run, master))
}

function rowBefore({ missed }: Counter, height: Height): number {
  return missed.height === height - 1 ? missed.inARow : 0
}

/** The reports of these clusters for a height. */
export function reportsAt(
  reports: AuditState['reports'],
  clusters: readonly ClusterId[],
  height: Height,
): readonly Report[] {
  return clusters.flatMap((cluster) => reports.get(cluster)?.get(height) ?? [])
}
