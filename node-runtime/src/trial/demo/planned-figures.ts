/** Measures the effect of a planned switch on clients and on the votes of the cluster, and checks its limits. */

import type { LoggedVote } from '../local-network/checker/evidence.ts'
import type { ClusterEpoch } from '../local-network/timeline.ts'
import type { EndedRequest } from './client-requests.ts'
import type { Fault, SwitchFigures } from './figures.ts'

export interface PlannedFigures {
  /** Client requests that failed between the order and the end of the case, also if a retry succeeded. */
  readonly failedRequests: number
  /** Heights between the last vote of the old master and the first of the new one; null when one of them was not seen. */
  readonly missedBlocks: number | null
}

export interface RequestCount {
  readonly ended: number
  readonly failed: number
}

/**
 * In virtual time no block is missed. With fourteen processes on two cores, the other clusters may decide blocks while the new master waits for
 * CPU time. A switch that waits for the master to fall silent would miss dozens.
 */
const MISSED_BLOCKS_MAX = 5

export function requestsDuring(fault: Fault, requests: readonly EndedRequest[]): RequestCount {
  const ended = endedDuring(fault, requests)
  return { ended: ended.length, failed: ended.filter(({ failure }) => failure !== null).length }
}

/** @param votes as received by the masters of other clusters */
export function plannedFigures(
  fault: Fault,
  ending: ClusterEpoch,
  requests: readonly EndedRequest[],
  votes: readonly LoggedVote[],
): PlannedFigures {
  return { failedRequests: requestsDuring(fault, requests).failed, missedBlocks: missedBlocks(ending, votes) }
}

export interface PlannedProblems {
  readonly wrong: readonly string[]
  /** What could not be checked. */
  readonly unknown: readonly string[]
}

/** Checks the limits of a planned switch. Other switches have no problems here. */
export function plannedProblems(
  fault: Fault,
  { cluster, failedRequests = 0, missedBlocks = 0 }: SwitchFigures,
  requests: readonly EndedRequest[],
): PlannedProblems {
  const wrong: string[] = []
  const unknown: string[] = []
  if (fault.planned !== true) return { wrong, unknown }
  const ended = endedDuring(fault, requests)
  const first = ended.find(({ failure }) => failure !== null)
  if (first !== undefined)
    wrong.push(`${fault.case}: ${failedRequests} client request(s) failed, the first with ${first.failure}`)
  if (ended.length === 0) unknown.push(`${fault.case}: clients sent no requests, so failures could not be seen`)
  if (missedBlocks === null)
    unknown.push(`${fault.case}: votes of ${cluster} before and after the switch were not seen`)
  else if (missedBlocks > MISSED_BLOCKS_MAX) {
    wrong.push(`${fault.case}: ${cluster} did not vote for ${missedBlocks} blocks; the limit is ${MISSED_BLOCKS_MAX}`)
  }
  return { wrong, unknown }
}

function endedDuring({ atMs, healedAtMs }: Fault, requests: readonly EndedRequest[]): readonly EndedRequest[] {
  return requests.filter((request) => request.atMs >= atMs && request.atMs <= healedAtMs)
}

/** A height counts as voted when the cluster has precommitted at it, for a block or for nil. */
function missedBlocks({ cluster, epoch }: ClusterEpoch, votes: readonly LoggedVote[]): number | null {
  const heightsUnder = (token: number) =>
    votes
      .filter((vote) => vote.cluster === cluster && vote.epoch === token && vote.type === 'precommit')
      .map(({ height }) => height)
  const before = heightsUnder(epoch)
  const after = heightsUnder(epoch + 1)
  if (before.length === 0 || after.length === 0) return null
  const last = before.reduce((a, b) => Math.max(a, b))
  const first = after.reduce((a, b) => Math.min(a, b))
  return Math.max(0, first - last - 1)
}
