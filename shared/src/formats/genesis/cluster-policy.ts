/** The policy of a cluster as its owner changes it (PO1): which change counts, and what it changes. */

import type { UnixMs } from '../../base/ids.ts'
import { type ClusterPolicy, TIMING_PRESETS } from './genesis.ts'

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

/** The name of the preset with these timings, or the timings. */
export function describeTimings({ heartbeatMs, suspectAfterMs, masterTtlMs }: ClusterPolicy): string {
  const [preset] =
    Object.entries(TIMING_PRESETS).find(
      ([, its]) =>
        its.heartbeatMs === heartbeatMs && its.suspectAfterMs === suspectAfterMs && its.masterTtlMs === masterTtlMs,
    ) ?? []
  return preset ?? `${heartbeatMs}/${suspectAfterMs}/${masterTtlMs} ms`
}

/** Such as `timings wan, durability required, 2 standbys, recovery automatic`. */
export function describePolicy(policy: ClusterPolicy): string {
  const { durability, syncReplicas, recovery } = policy
  const standbys = `${syncReplicas} standby${syncReplicas === 1 ? '' : 's'}`
  return `timings ${describeTimings(policy)}, durability ${durability}, ${standbys}, recovery ${recovery}`
}

/** PO6. */
export function describeLag(node: string, number: number): string {
  return `${node} still has policy ${number}: it gets the new one from the control plane or any linked node`
}
