/** The genesis document: what all members of a network agree on before it starts (ID1). */

import type { ClusterId, Hash, NetworkId, NodeId, PublicKey, SiteId } from '../../base/ids.ts'
import type { ErrorKind } from './audit-policy.ts'
import type { SettingName } from './setting-names.ts'

export interface Genesis {
  readonly format: 'baton-genesis/1'
  readonly network: NetworkId
  /** ISO 8601, informative. */
  readonly createdAt: string
  /** Keys whose grants are accepted. */
  readonly authorityKeys: readonly PublicKey[]
  readonly application: string
  /** LE38: the SHA-256 of the application's first module. Missing: each node runs what its configuration names. */
  readonly module?: Hash | undefined
  /** The version of the rules from the first block on (LE19). Missing: 1. A program refuses a genesis with a version that it does not know. */
  readonly rules?: 2 | 3 | 4 | undefined
  /** Settings of the ledger with which the network begins (LE18). Missing values have defaults. */
  readonly settings?: { readonly [Name in SettingName]?: number } | undefined
  readonly heartbeatBlockMs: number
  readonly clusters: readonly GenesisCluster[]
  /** SP2: where the chain continues when both sides of a split could. */
  readonly preferredSite?: SiteId | undefined
  /** Errors of masters (NW5). Missing values have defaults. */
  readonly audit?: GenesisAudit | undefined
}

export interface GenesisAudit {
  /** How long an error counts. */
  readonly windowMs?: number | undefined
  /** A switch is ordered when the sum of weights reaches this. */
  readonly threshold?: number | undefined
  readonly weights?: { readonly [Kind in ErrorKind]?: number | undefined } | undefined
  /** This many heights in a row, decided without the cluster's vote, count as one `missed-votes` error. */
  readonly missedInARow?: number | undefined
}

export interface GenesisCluster {
  readonly cluster: ClusterId
  readonly ownerKeys: readonly PublicKey[]
  /** The node that gets epoch 1 (RG2). */
  readonly founder: NodeId
  readonly policy: ClusterPolicy
  /** Who keeps the registry of the cluster; it cannot be changed later (MJ1). Without it: the authority. */
  readonly arbiter?: MajorityArbiter | undefined
}

/** MJ1: the nodes that keep the registry of their cluster and sign its grants with these keys. At least three, the founder among them. */
export interface MajorityArbiter {
  readonly kind: 'majority'
  readonly members: readonly { readonly node: NodeId; readonly key: PublicKey }[]
}

/** What the arbiter enforces for one cluster. Times in milliseconds. */
export interface ClusterPolicy {
  readonly heartbeatMs: number
  readonly suspectAfterMs: number
  readonly masterTtlMs: number
  readonly startupGraceMs: number
  readonly durability: 'preferred' | 'required'
  readonly syncReplicas: number
  /** RG6: how long the whole sync set must be silent, and its votes missing elsewhere, before a recovering grant. */
  readonly recoverAfterMs: number
  /** RG6: `operator` for an engine whose votes carry no epoch. An operator then confirms that the hosts of the old master are fenced. */
  readonly recovery: 'automatic' | 'operator'
  /** EL8: how long an unforced switch back waits, and how often a living master may be replaced. */
  readonly settleTimeMs: number
  readonly switchesPerHour: number
  /** RG9: `verified` (the default) lifts the quarantine of a node once it has re-synced and verified itself; `operator` leaves that to an operator. */
  readonly barsEnd?: 'verified' | 'operator' | undefined
}

/** The cluster of each owner key. */
export function ownersOf(genesis: Pick<Genesis, 'clusters'>): ReadonlyMap<PublicKey, ClusterId> {
  return new Map(genesis.clusters.flatMap(({ cluster, ownerKeys }) => ownerKeys.map((key) => [key, cluster] as const)))
}

/** Defaults that do not depend on a timing preset. */
export const POLICY_DEFAULTS = {
  recoverAfterMs: 30_000,
  recovery: 'automatic',
  settleTimeMs: 60_000,
  switchesPerHour: 6,
} as const satisfies Partial<ClusterPolicy>

export type TimingPreset = 'fast' | 'lan' | 'metro' | 'wan'

export const TIMING_PRESETS: Record<
  TimingPreset,
  { heartbeatMs: number; suspectAfterMs: number; masterTtlMs: number }
> = {
  // `masterTtlMs` sets the pace of reports to the control plane. A master that can be asked is replaced sooner (RG3).
  fast: { heartbeatMs: 10, suspectAfterMs: 40, masterTtlMs: 1_000 },
  lan: { heartbeatMs: 50, suspectAfterMs: 500, masterTtlMs: 1_000 },
  metro: { heartbeatMs: 100, suspectAfterMs: 1_000, masterTtlMs: 2_000 },
  wan: { heartbeatMs: 250, suspectAfterMs: 2_500, masterTtlMs: 5_000 },
}
