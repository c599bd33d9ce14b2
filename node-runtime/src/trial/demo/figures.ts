/** Measures the effect of a fault, from the timeline and the certificates of decided blocks. */

import type { Acknowledged } from '../local-network/load/load.ts'
import type { ClusterEpoch, Timeline } from '../local-network/timeline.ts'
import type { PlannedFigures } from './planned-figures.ts'

/** A fault or a planned change, as recorded by its case. */
export interface Fault {
  readonly case: string
  /** Time of the fault, and time at which the network was whole again. */
  readonly atMs: number
  readonly healedAtMs: number
  /** The clusters that lost their master, with its epoch. No other cluster may switch in this time. */
  readonly lostMasters: readonly ClusterEpoch[]
  /** An operator requested the change, so no request may fail. */
  readonly planned?: true
  readonly joined?: JoinedNode
  /** A new member, whose first master is no switch. */
  readonly admitted?: string
}

/** A node that has joined. Both times start when it gets its join token. */
export interface JoinedNode {
  readonly node: string
  readonly cluster: string
  /** Until the node was admitted, ran and answered. */
  readonly joinMs: number
  /** Until the node had caught up and could be elected. */
  readonly eligibleMs: number
}

/** Has the `PlannedFigures` only for a planned switch. */
export interface SwitchFigures extends Partial<PlannedFigures> {
  readonly case: string
  readonly cluster: string
  readonly fromEpoch: number
  readonly toEpoch: number
  /** Fault → first suspicion or claim in the cluster; null when not seen. */
  readonly detectMs: number | null
  /** Fault → arrival of the grant at the new master. */
  readonly grantMs: number | null
  /** Fault → the first decided block with a vote of the cluster under its new epoch. */
  readonly outageMs: number | null
}

/** Height → votes in the certificates that the nodes have stored. `at` is the cluster of that node. */
export type Commits = ReadonlyMap<number, readonly (ClusterEpoch & { readonly at?: string })[]>

export function switchFigures(fault: Fault, timeline: Timeline, commits: Commits): SwitchFigures[] {
  return fault.lostMasters.map(({ cluster, epoch }) => {
    const toEpoch = timeline.epochAfter(cluster, fault.atMs, fault.healedAtMs) ?? epoch
    const since = (atMs: number | undefined) => (atMs === undefined ? null : round(atMs - fault.atMs))
    return {
      case: fault.case,
      cluster,
      fromEpoch: epoch,
      toEpoch,
      detectMs: since(timeline.detectedAtMs(cluster, fault.atMs)),
      grantMs: since(timeline.grantedAtMs(cluster, toEpoch, fault.atMs)),
      outageMs: since(firstVoteAtMs(cluster, toEpoch, timeline, commits)),
    }
  })
}

export interface JoinFigures extends JoinedNode {
  readonly case: string
}

export function joinFigures(faults: readonly Fault[]): JoinFigures[] {
  return faults.flatMap((fault) => {
    const { joined } = fault
    if (joined === undefined) return []
    return [{ case: fault.case, ...joined, joinMs: round(joined.joinMs), eligibleMs: round(joined.eligibleMs) }]
  })
}

/** A height counts when a cluster decides it with that vote. The others may have decided it earlier, without. */
function firstVoteAtMs(cluster: string, epoch: number, timeline: Timeline, commits: Commits): number | undefined {
  const heights = [...commits]
    .flatMap(([height, votes]) =>
      votes
        .filter((vote) => vote.cluster === cluster && vote.epoch === epoch)
        .map(({ at }) => timeline.decidedAtMs(height, at)),
    )
    .filter((atMs) => atMs !== undefined)
  return heights.length === 0 ? undefined : Math.min(...heights)
}

/**
 * The longest time without a decided block, from the fault until every cluster votes again. The time until the next block would be too short:
 * a block whose votes were already in flight may be decided right after the fault.
 */
export function networkStallMs(fault: Fault, timeline: Timeline, switches: readonly SwitchFigures[]): number {
  const until = fault.atMs + lastedMs(fault, switches)
  return round(timeline.longestGapMs(fault.atMs, until))
}

/** Counts acknowledgements before the fault, until all clusters that lost their master vote again, and after that. */
export function acknowledgedDuring(
  fault: Fault,
  switches: readonly SwitchFigures[],
  acknowledged: readonly Acknowledged[],
) {
  const outageMs = lastedMs(fault, switches)
  const before = acknowledged.filter(({ atMs }) => atMs < fault.atMs).length
  const during = acknowledged.filter(({ atMs }) => atMs >= fault.atMs && atMs < fault.atMs + outageMs).length
  return { before, during, after: acknowledged.length - before - during }
}

/** Time until all clusters that lost their master vote again. If none lost its master: until the network was whole. */
function lastedMs({ atMs, healedAtMs }: Fault, switches: readonly SwitchFigures[]): number {
  if (switches.length === 0) return healedAtMs - atMs
  return Math.max(...switches.map(({ outageMs }) => outageMs ?? healedAtMs - atMs))
}

/** The load at the moment of the fault: `unsubmitted` lines had not been sent, `inFlight` had been sent but not answered. */
export function loadAt(fault: Fault, count: number, acknowledged: readonly Acknowledged[]) {
  const sent = acknowledged.filter(({ atMs, latencyMs }) => atMs - latencyMs < fault.atMs)
  return { unsubmitted: count - sent.length, inFlight: sent.filter(({ atMs }) => atMs >= fault.atMs).length }
}

export interface ClientFigures {
  /** From the first attempt to the answer. Null: no client got one. */
  readonly longestWaitMs: number | null
  readonly lost: number
}

/** Of the acknowledged transactions that were in flight at some time between the fault and the end of its case. */
export function clientsDuring(
  fault: Fault,
  acknowledged: readonly Acknowledged[],
  lostIds: ReadonlySet<string>,
): ClientFigures {
  const met = acknowledged.filter(({ atMs, latencyMs }) => atMs >= fault.atMs && atMs - latencyMs <= fault.healedAtMs)
  const longestMs = met.reduce((most, { latencyMs }) => Math.max(most, latencyMs), 0)
  return {
    longestWaitMs: met.length === 0 ? null : round(longestMs),
    lost: met.filter(({ id }) => lostIds.has(id)).length,
  }
}

/** Switches without a fault. Each is a finding. @param untilMs later ones are not judged: the case that was interrupted may explain them */
export function unexplainedSwitches(
  faults: readonly Fault[],
  timeline: Timeline,
  sinceMs: number,
  untilMs = Number.POSITIVE_INFINITY,
): { readonly text: string; readonly atMs: number }[] {
  const explained = new Set([
    ...faults.flatMap(({ lostMasters }) => lostMasters.map(({ cluster, epoch }) => `${cluster} ${epoch + 1}`)),
    ...faults.flatMap(({ admitted }) => (admitted === undefined ? [] : `${admitted} 1`)),
  ])
  return timeline
    .promotions(sinceMs)
    .filter(({ atMs }) => atMs < untilMs)
    .filter(({ cluster, epoch }) => !explained.has(`${cluster} ${epoch}`))
    .map(({ cluster, epoch, node, atMs }) => ({
      text: `${cluster} switched to ${node} under epoch ${epoch} without a fault`,
      atMs,
    }))
}

function round(ms: number): number {
  return Math.round(ms * 10) / 10
}
