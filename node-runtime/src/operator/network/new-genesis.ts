/** The genesis document of a new network. */

import { BatonError } from '@baton/shared/base/errors'
import type { ClusterId, Hash, NetworkId, NodeId, PublicKey, SiteId } from '@baton/shared/base/ids'
import { KNOWN_RULES, type RulesVersion } from '@baton/shared/core/chain/execution/rules-votes'
import { RECORDS_AND_TRANSFERS } from '@baton/shared/core/ledger/built-in/records-and-transfers'
import {
  type ClusterPolicy,
  type Genesis,
  type GenesisAudit,
  type GenesisCluster,
  POLICY_DEFAULTS,
  TIMING_PRESETS,
  type TimingPreset,
} from '@baton/shared/formats/genesis/genesis'
import { parseGenesis } from '@baton/shared/formats/genesis/schema'

/** The policies of the whole network. */
export interface NetworkTerms {
  readonly heartbeatBlockMs?: number
  /** SP2: where the chain continues in a split, if both sides could. The site of a node. */
  readonly preferredSite?: string
  /** A site of the nodes, or `outside`. It is not part of genesis, because the control plane can move. */
  readonly controlPlaneSite?: string
  /** LE19: the ledger rules with which the network begins. Default: the newest. Only tests ask for earlier ones. */
  readonly rules?: RulesVersion
  /** LE38: the name of the application, and the hash of its first module. Default: the built-in ledger. */
  readonly application?: { readonly name: string; readonly module: Hash }
  /** NW5: how errors of masters count. Values that are not given have their defaults. */
  readonly audit?: GenesisAudit
  /** Settings of the ledger (LE18). */
  readonly ledgerSettings?: Genesis['settings']
}

export interface ClusterTerms {
  /** Default `lan`. */
  readonly preset?: TimingPreset
  /** Single values of the policy over the preset. */
  readonly policy?: Partial<ClusterPolicy>
}

export interface KeyedCluster {
  readonly cluster: string
  readonly ownerKey: PublicKey
  readonly policy: ClusterPolicy
  readonly arbiter?: 'edge' | 'majority'
  /** The first is the founder. */
  readonly nodes: readonly { readonly node: string; readonly key: PublicKey }[]
}

export interface Parties {
  readonly network: string
  readonly createdAt: string
  readonly authorityKey: PublicKey
  readonly clusters: readonly KeyedCluster[]
  /** Other hosts reach a node, so the ledger is closed unless the terms open it. */
  readonly isOnRealHosts: boolean
}

/** Only admitted keys write, and only transactions that name this genesis. */
const CLOSED_LEDGER = { 'format-1': 0, 'unknown-keys': 0 } as const

/** @throws BatonError GENESIS_INVALID */
export function newGenesis(
  { network, createdAt, authorityKey, clusters, isOnRealHosts }: Parties,
  terms: NetworkTerms,
): Genesis {
  const { rules = KNOWN_RULES } = terms
  const settings = isOnRealHosts && rules > 1 ? { ...CLOSED_LEDGER, ...terms.ledgerSettings } : terms.ledgerSettings
  const genesis: Genesis = {
    format: 'baton-genesis/1',
    network: network as NetworkId,
    createdAt,
    authorityKeys: [authorityKey],
    application: terms.application?.name ?? RECORDS_AND_TRANSFERS,
    ...(terms.application === undefined ? {} : { module: terms.application.module }),
    ...(rules === 1 ? {} : { rules }),
    ...(settings === undefined ? {} : { settings }),
    heartbeatBlockMs: terms.heartbeatBlockMs ?? 10_000,
    ...(terms.preferredSite === undefined ? {} : { preferredSite: terms.preferredSite as SiteId }),
    ...(terms.audit === undefined ? {} : { audit: terms.audit }),
    clusters: clusters.map(genesisCluster),
  }
  const checked = parseGenesis(genesisText(genesis))
  if (checked.ok) return genesis
  throw new BatonError(checked.code, checked.why, { remedy: 'change the timings or the policy' })
}

export function genesisText(genesis: Genesis): string {
  return `${JSON.stringify(genesis, null, 2)}\n`
}

export function genesisCluster({ cluster, ownerKey, policy, arbiter, nodes }: KeyedCluster): GenesisCluster {
  const members = nodes.map(({ node, key }) => ({ node: node as NodeId, key }))
  return {
    cluster: cluster as ClusterId,
    ownerKeys: [ownerKey],
    founder: members[0]!.node,
    policy,
    ...(arbiter === 'majority' ? { arbiter: { kind: 'majority', members } } : {}),
  }
}

/** @throws BatonError BAD_REQUEST for a policy with which no node would start */
export function policyOf(nodes: number, { preset = 'lan', policy }: ClusterTerms): ClusterPolicy {
  const timing = TIMING_PRESETS[preset]
  const syncReplicas = policy?.syncReplicas ?? Math.min(1, nodes - 1)
  if (policy?.durability === 'required' && syncReplicas === 0) {
    throw new BatonError('BAD_REQUEST', 'durability "required" needs a standby, and this cluster would have none', {
      remedy: 'give it at least two nodes and a syncReplicas above 0, or use --durability preferred',
    })
  }
  return {
    ...timing,
    ...POLICY_DEFAULTS,
    startupGraceMs: 2 * (policy?.masterTtlMs ?? timing.masterTtlMs),
    durability: 'preferred',
    syncReplicas,
    ...policy,
  }
}
