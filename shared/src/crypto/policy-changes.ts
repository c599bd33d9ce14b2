/** The policies that follow from the owners' notices (PO1). */
import { firstPolicy, isNewerPolicy, type NumberedPolicy, policyProblem } from '../cluster-policy.ts'
import type { RegistryInput } from '../core/registry/messages.ts'
import { recordedPolicy } from '../core/registry/policy.ts'
import type { Registry } from '../core/registry/types.ts'
import type { GenesisCluster } from '../genesis.ts'
import { clusterOf } from '../genesis-schema.ts'
import type { ClusterId } from '../ids.ts'
import type { Trust } from './authority-keys.ts'
import type { PolicyChange } from './statement-types.ts'

type Changes = Pick<Trust, 'policyChanges'>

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

/** The input that records the newest policy, unless the registry has it. For the authority and for arbiter nodes alike. */
export function policyInputs(registry: Registry, trust: Trust): readonly RegistryInput[] {
  if (registry.status === 'absent') return []
  const change = trust.policyChanges?.get(registry.cluster)
  const first = clusterOf(trust, registry.cluster)?.policy
  if (change === undefined || first === undefined || !isNewerPolicy(change, recordedPolicy(registry))) return []
  const { sequence, issuedAt, policy, reason } = change
  return [{ kind: 'policy', sequence, issuedAt, policy, why: reason, firstDurability: first.durability }]
}
