/** The policies that follow from the owners' notices (PO1). */

import { encodeCanonical } from '../base/codec/cbor.ts'
import { sha256 } from '../base/crypto/hash-node.ts'
import type { ClusterId, Hash } from '../base/ids.ts'
import { LIMITS } from '../base/limits.ts'
import type { RegistryInput } from '../core/mastership/registry/messages.ts'
import { recordedPolicy } from '../core/mastership/registry/policy.ts'
import type { Registry } from '../core/mastership/registry/types.ts'
import {
  changedFields,
  firstPolicy,
  isNewerPolicy,
  type NumberedPolicy,
  POLICY_FIELDS,
  policyValue,
} from '../formats/genesis/cluster-policy.ts'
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

/** What the next change names as its predecessor. */
export function policyHash({ sequence, issuedAt, policy }: NumberedPolicy): Hash {
  const values = POLICY_FIELDS.map((field) => policyValue(policy, field))
  return sha256(encodeCanonical(['baton-policy/1', sequence, issuedAt, values]))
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
 * left out, so that a stolen key cannot use them up. A policy that frees places verifies without those that it has made obsolete (ID8).
 */
export function policyChangeProblem(trust: Trust, known: GenesisCluster, change: PolicyChange): string | null {
  const next = policyOf(trust, known).sequence + 1
  if (change.sequence > next + (change.frees === undefined ? 0 : LIMITS.notices))
    return `it is policy ${change.sequence} of ${known.cluster}, but the next one is ${next}`
  return policyProblem(change.policy, known.policy)
}

/**
 * PO1: why a change must not enter the network, or null: it would undo a change that its owner has not seen. A change that has entered elsewhere is
 * taken all the same, so that all agree.
 */
export function whyOvertaken(trust: Trust, known: GenesisCluster, change: PolicyChange): string | null {
  const { cluster, sequence, previous } = change
  // A rotation of the owner key signs every change again.
  if (withNumberOf(trust, change).some((one) => policyHash(one) === policyHash(change))) return null
  const present = policyOf(trust, known)
  if (sequence === present.sequence + 1 && (previous === undefined || previous === policyHash(present))) return null
  const reason = trust.policyChanges?.get(cluster)?.reason
  const now = `policy ${present.sequence}${reason === undefined ? '' : ` (${JSON.stringify(reason)})`}`
  return sequence > present.sequence
    ? `it follows another policy ${sequence - 1} than the one in force, which is ${now} of ${cluster}`
    : `it is policy ${sequence} of ${cluster}, which already has ${now}`
}

/** PO1: the changes with the same number and other values. They have entered the network at different places, before either was known at the other. */
export function rivalsOf(trust: Trust, change: PolicyChange): readonly PolicyChange[] {
  return withNumberOf(trust, change).filter(({ policy }) => changedFields(policy, change.policy).length > 0)
}

function withNumberOf({ policyHistory = [] }: Trust, { cluster, sequence }: PolicyChange): readonly PolicyChange[] {
  return policyHistory.filter((one) => one.cluster === cluster && one.sequence === sequence)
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
