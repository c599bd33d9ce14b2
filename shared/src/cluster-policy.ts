/** The policy of a cluster as its owner changes it (PO1, PO2): which change counts, which is allowed, and what it changes. */
import type { ClusterPolicy } from './genesis.ts'
import { timingProblem } from './genesis-timings.ts'
import type { UnixMs } from './ids.ts'

export interface NumberedPolicy {
  /** 0: the policy with which the cluster was admitted. Then one more for each change. */
  readonly sequence: number
  /** 0 for number 0. */
  readonly issuedAt: UnixMs
  readonly policy: ClusterPolicy
}

export const POLICY_FIELDS = [
  'heartbeatMs',
  'suspectAfterMs',
  'masterTtlMs',
  'startupGraceMs',
  'durability',
  'syncReplicas',
  'recoverAfterMs',
  'recovery',
  'settleTimeMs',
  'switchesPerHour',
  'barsEnd',
] as const satisfies readonly (keyof ClusterPolicy)[]

export type PolicyField = (typeof POLICY_FIELDS)[number]

/**
 * PO2: other members bear these values too. `masterTtlMs` sets the pace of calls to the control plane and how long every link may be silent, and
 * `recoverAfterMs` how often all masters report.
 */
const BOUNDS = [
  { field: 'heartbeatMs', least: 10, most: 3_000 },
  { field: 'masterTtlMs', least: 1_000, most: 20_000 },
  { field: 'recoverAfterMs', least: 5_000, most: 86_400_000 },
] as const

export function firstPolicy(policy: ClusterPolicy): NumberedPolicy {
  return { sequence: 0, issuedAt: 0 as UnixMs, policy }
}

/** PO1: whether `a` replaces `b`. The order is total, so all who know the same changes agree, however these have arrived. */
export function isNewerPolicy(a: NumberedPolicy, b: NumberedPolicy): boolean {
  const order = a.sequence - b.sequence || a.issuedAt - b.issuedAt
  if (order !== 0) return order > 0
  const [field] = changedFields(b.policy, a.policy)
  return field !== undefined && policyValue(a.policy, field) > policyValue(b.policy, field)
}

/** PO2: why an owner cannot change to this policy, as one line; null if it can. @param first its values are allowed even beyond the bounds */
export function policyProblem(policy: ClusterPolicy, first: ClusterPolicy): string | null {
  if (policy.durability === 'required' && policy.syncReplicas === 0) {
    return 'durability "required" needs at least 1 standby, but syncReplicas is 0'
  }
  for (const { field, least, most } of BOUNDS) {
    const value = policy[field]
    if (value !== first[field] && (value < least || value > most)) {
      return `${field} (${value}) must be from ${least} to ${most}`
    }
  }
  return timingProblem(policy)
}

export function policyValue(policy: ClusterPolicy, field: PolicyField): number | string {
  return policy[field] ?? 'verified'
}

export function changedFields(before: ClusterPolicy, after: ClusterPolicy): readonly PolicyField[] {
  return POLICY_FIELDS.filter((field) => policyValue(before, field) !== policyValue(after, field))
}

/** Such as `durability preferred → required, syncReplicas 1 → 2`. */
export function describeChanges(before: ClusterPolicy, after: ClusterPolicy): string {
  const changes = changedFields(before, after).map(
    (one) => `${one} ${policyValue(before, one)} → ${policyValue(after, one)}`,
  )
  return changes.length === 0 ? 'the same values' : changes.join(', ')
}
