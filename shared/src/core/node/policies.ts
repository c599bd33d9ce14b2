/** The policies of the clusters in the configuration of a node (PO1). */

import type { ClusterId, Ms } from '../../base/ids.ts'
import type { ClusterPolicy } from '../../formats/genesis/genesis.ts'
import { linkSilenceMs, patienceMs } from '../../formats/genesis/waits.ts'
import type { KnownPolicies } from './io.ts'
import type { CoreNodeConfig } from './state.ts'

type Policies = CoreNodeConfig['policies']

/** From the first change on, the policy of its cluster replaces the timings and the replication that the node was configured with. */
export function withPolicies(config: CoreNodeConfig, { policies, timeouts }: KnownPolicies): CoreNodeConfig {
  const { election, guard } = config
  const own = policies.get(election.cluster)
  if (own === undefined || own.sequence === 0) return { ...config, policies }
  const { sequence, policy } = own
  const { durability, syncReplicas } = policy
  const { heartbeatMs, suspectAfterMs } = election.change?.firstPace ?? election
  return {
    ...config,
    policies,
    timeouts,
    election: {
      ...election,
      heartbeatMs: policy.heartbeatMs as Ms,
      suspectAfterMs: policy.suspectAfterMs as Ms,
      masterTtlMs: policy.masterTtlMs as Ms,
      recoverAfterMs: policy.recoverAfterMs as Ms,
      change: { sequence, durability, firstPace: { heartbeatMs, suspectAfterMs } },
    },
    guard: { ...guard, durability, syncReplicas, suspectAfter: patienceMs(policy) },
  }
}

/** Undefined for a cluster that this node does not know. */
export function policyIn({ policies }: CoreNodeConfig, cluster: ClusterId): ClusterPolicy | undefined {
  return policies.get(cluster)?.policy
}

/** RG6: a master reports often enough for the cluster that waits least. */
export function shortestRecoverAfterMs(policies: Policies): number {
  return Math.min(...[...policies.values()].map(({ policy }) => policy.recoverAfterMs))
}

export function linkSilenceIn(policies: Policies): number {
  return linkSilenceMs({ clusters: [...policies.values()] })
}
