/** The policies that follow from the owners' notices (PO1). */

import type { ClusterId } from '../base/ids.ts'
import type { RegistryInput } from '../core/mastership/registry/messages.ts'
import { recordedPolicy } from '../core/mastership/registry/policy.ts'
import type { Registry } from '../core/mastership/registry/types.ts'
import { firstPolicy, isNewerPolicy, type NumberedPolicy } from '../formats/genesis/cluster-policy.ts'
import type { ClusterPolicy, GenesisCluster } from '../formats/genesis/genesis.ts'
import { timingProblem } from '../formats/genesis/timings.ts'
import type { PolicyChange } from '../formats/statements/types.ts'
import type { Trust } from './authority-keys.ts'

type Changes = Pick<Trust, 'policyChanges'>

/**
 * PO2: other members bear these values too. `masterTtlMs` sets the pace of calls to the control plane and how long every link may be silent, and
 * `recoverAfterMs` how often all masters report.
 */
const BOUNDS = [
  { field: 'heartbeatMs', least: 10, most: 3_000 },
  { field: 'masterTtlMs', least: 1_000, most: 20_000 },
  { field: 'recoverAfterMs', least: 5_000, most: 86_400_000 },
] as const

/** The policy in force, as far as the notices in `trust` tell. */
export function policyOf(trust: Changes, { cluster, policy }: GenesisCluster): NumberedPolicy {
  return trust.policyChanges?.get(cluster) ?? firstPolicy(policy)
}

export function policiesOf(trust: Changes & Pick<Trust, 'clusters'>): ReadonlyMap<ClusterId, NumberedPolicy> {
  return new Map(trust.clusters.map((known) => [known.cluster, policyOf(trust, known)]))
}

/** The newest change of each cluster, after a verified one has arrived. */
export function withPolicyChange(
  changes: ReadonlyMap<ClusterId, PolicyChange>,
  change: PolicyChange,
): ReadonlyMap<ClusterId, PolicyChange> {
  const known = changes.get(change.cluster)
  return known === undefined || isNewerPolicy(change, known) ? new Map(changes).set(change.cluster, change) : changes
}

/**
 * Why the change is not valid: one line, or null. Does not check the signature. An earlier number is valid, and changes nothing. No number can be
 * left out, so that a stolen key cannot use them up.
 */
export function policyChangeProblem(trust: Trust, known: GenesisCluster, change: PolicyChange): string | null {
  const next = policyOf(trust, known).sequence + 1
  if (change.sequence > next) return `it is policy ${change.sequence} of ${known.cluster}, but the next one is ${next}`
  return policyProblem(change.policy, known.policy)
}

/** PO2: why an owner cannot change to this policy, as one line; null if it can. @param first its values are allowed even beyond the bounds */
export function policyProblem(policy: ClusterPolicy, first: ClusterPolicy): string | null {
  if (policy.durability === 'required' && policy.syncReplicas === 0) {
    return 'durability "required" needs at least 1 standby, but syncReplicas is 0'
  }
  return beyondBounds(policy, first) ?? timingProblem(policy)
}

/** PO2: one line about a value that burdens other members, or null. @param allowed its values are not named */
export function beyondBounds(policy: ClusterPolicy, allowed?: ClusterPolicy): string | null {
  for (const { field, least, most } of BOUNDS) {
    const value = policy[field]
    if (value !== allowed?.[field] && (value < least || value > most)) {
      return `${field} (${value}) must be from ${least} to ${most}`
    }
  }
  return null
}

/** The input that records the newest policy, unless the registry has it. For the authority and for arbiter nodes alike. */
export function policyInputs(registry: Registry, trust: Changes): readonly RegistryInput[] {
  if (registry.status === 'absent') return []
  const change = trust.policyChanges?.get(registry.cluster)
  if (change === undefined || !isNewerPolicy(change, recordedPolicy(registry))) return []
  const { sequence, issuedAt, policy, reason } = change
  return [{ kind: 'policy', sequence, issuedAt, policy, why: reason }]
}
