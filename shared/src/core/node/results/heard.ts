/** RG6: how long ago this master heard a vote or proposal of each other cluster. Its reports to the directory contain these times. */

import type { ClusterId, NodeId } from '../../../base/ids.ts'
import type { HeardEntry } from '../../mastership/audit/types.ts'
import { type CurrentStep, setResults } from '../current-step.ts'
import { policyIn } from '../policies.ts'
import type { NodeState } from '../state.ts'
import { membersNow } from '../voters.ts'

/** Times are updated at most this often: votes come by the thousand, and silence is measured in seconds. */
const RESOLUTION_MS = 100

/**
 * Counts a message that the cluster's own master sent, or that was new to consensus (`fresh`). The others repeat old votes for as long as a
 * height takes, and those prove nothing about the cluster.
 */
export function noteHeard(step: CurrentStep, cluster: ClusterId, from: NodeId, fresh: boolean): void {
  const { results, peers } = step.state
  if (step.context.now - (results.heardAt.get(cluster) ?? Number.NEGATIVE_INFINITY) < RESOLUTION_MS) return
  if (!fresh && peers.masterships.get(cluster)?.node !== from) return
  setResults(step, { heardAt: new Map(results.heardAt).set(cluster, step.context.now) })
}

/**
 * Silence in ms. A cluster that was never heard counts as silent since this node began to lead. It is left out until that is its `recoverAfter`
 * ago: the directory takes the shortest silence, so a new master would hold up the recovery of clusters that were lost together with its own.
 */
export function heardOf(state: NodeState, now: number): readonly HeardEntry[] {
  const { election } = state.config
  const { heardAt, leadingSince } = state.results
  const hasListened = (to: ClusterId) => now - leadingSince >= (policyIn(state.config, to) ?? election).recoverAfterMs
  return membersNow(state)
    .filter((cluster) => cluster !== election.cluster && (hasListened(cluster) || heardAt.has(cluster)))
    .map((cluster) => ({ cluster, forMs: Math.max(0, Math.floor(now - (heardAt.get(cluster) ?? leadingSince))) }))
}
