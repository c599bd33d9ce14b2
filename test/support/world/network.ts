/** The genesis of a world and the configuration of its nodes. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { ClusterId, Ms, NetworkId, NodeId, SiteId } from '@baton/shared/base/ids'
import type { Application } from '@baton/shared/core/chain/application'
import { LAN_TIMEOUTS } from '@baton/shared/core/chain/consensus/timeouts'
import { KNOWN_RULES, type RulesVersion } from '@baton/shared/core/chain/execution/rules-votes'
import type { CoreNodeConfig } from '@baton/shared/core/node/state'
import type { AuditPolicy } from '@baton/shared/formats/genesis/audit-policy'
import type { ClusterPolicy, Genesis } from '@baton/shared/formats/genesis/genesis'
import { POLICY_DEFAULTS } from '@baton/shared/formats/genesis/genesis'
import { patienceMs } from '@baton/shared/formats/genesis/waits'
import { foundingMembers } from '@baton/shared/formats/members/member-list'
import type { PeerMessage } from '@baton/shared/formats/peer-messages'
import { policiesOf } from '@baton/shared/trust/policy-changes'
import type { Slander } from './directory.ts'
import type { Host } from './host.ts'
import type { WorldObserver } from './observer.ts'
import type { Plan } from './plan.ts'
import type { WireOptions } from './site-wire.ts'
import { keyOf } from './statements.ts'

export interface WorldOptions extends Plan {
  readonly nodes: number
  /** Default: two companies. */
  readonly layout?: 'two-company' | 'four-company'
  /** Replaces the layout. */
  readonly siteOf?: (cluster: number, node: number) => string
  /** EL4. Default: 0. */
  readonly priorityOf?: (cluster: number, node: number) => number
  readonly preferredSite?: string
  readonly seed?: number
  readonly heartbeatBlockMs?: number
  readonly durability?: 'preferred' | 'required'
  readonly syncReplicas?: number
  /** Replaces defaults of the genesis policy. */
  readonly policy?: Partial<ClusterPolicy>
  /** This many clusters, counted from the first, are their own arbiter (MJ1). They need at least three nodes. */
  readonly majorities?: number
  /** The version of the ledger rules in the genesis. Default: the newest. */
  readonly rules?: RulesVersion
  /** `World.vote` makes the owners vote for this. */
  readonly activation?: Activation | undefined
  /** Of the ledger. */
  readonly settings?: Genesis['settings']
  /** Replaces defaults of the directory's audit policy. */
  readonly audit?: Partial<AuditPolicy>
  /** The longest commit. 0: commits take no time. */
  readonly commitMs?: number
  /** How long a proposer waits for more transactions in round 0. */
  readonly gatherMs?: number
  /** The longest check of a credential, a statement or a proposed block. Default: checks take no time. */
  readonly checkMs?: number
  /** EL11: work on a block pauses at every other chance, for this long. Default: it never pauses. */
  readonly sliceMs?: number
  /** Masters hold back log entries for ordinary nodes, and results, as the daemon does. Default: they leave at once. */
  readonly holdsBack?: boolean
  /** A firewall lets no probe of a linked node through. */
  readonly dropsProbes?: boolean
  /** The largest extra delay of a message. Most messages have a much shorter one. */
  readonly jitterMs?: number
  /** Links between sites share this wire, and have flow control (FL1). Default: every message arrives at once. */
  readonly wire?: WireOptions
  /** Messages on peer links go through the real codec. Default: true. */
  readonly codec?: boolean
  /** The clusters sign for foreign engines. */
  readonly signs?: boolean
  /** The clusters keep the write-ahead logs of programs. So many bytes of records cause a compaction. */
  readonly recordBytesKept?: number | undefined
  /** Acts are signed with real Ed25519 instead of a keyed hash. */
  readonly ed25519?: boolean
  /** A node that stops on an assertion of the core does not count as a breach. */
  readonly failsQuietly?: boolean
  readonly observer?: WorldObserver
  /** What a lying master reports to the directory. */
  readonly slander?: Slander
  /** Replaces or drops a message that a lying node sends. */
  readonly tamper?: (host: Host, to: NodeId, message: PeerMessage) => PeerMessage | null
}

/** A later version of the ledger rules, and its first height. */
export interface Activation {
  readonly rules: RulesVersion
  readonly from: number
}

const BUCKETS = 256
/** So that the small states of these worlds split and merge under version 4 of the rules. */
const SPLIT_ABOVE = 1

export function genesisOf(options: WorldOptions): Genesis {
  const { rules = KNOWN_RULES } = options
  const policy = {
    heartbeatMs: 50,
    suspectAfterMs: 500,
    masterTtlMs: 1_000,
    ...POLICY_DEFAULTS,
    // These worlds live for seconds, and switch back and forth (EL8).
    settleTimeMs: 100,
    ...options.policy,
    startupGraceMs: 2_000,
    durability: options.durability ?? 'preferred',
    syncReplicas: options.syncReplicas ?? 1,
  }
  return {
    format: 'baton-genesis/1',
    network: 'world' as NetworkId,
    createdAt: '2026-01-01T00:00:00Z',
    authorityKeys: [],
    application: 'records-and-transfers',
    ...(rules === 1 ? {} : { rules }),
    ...(options.preferredSite === undefined ? {} : { preferredSite: options.preferredSite as SiteId }),
    ...(options.settings === undefined ? {} : { settings: options.settings }),
    heartbeatBlockMs: options.heartbeatBlockMs ?? 10_000,
    clusters: Array.from({ length: options.clusters }, (_, i) => {
      const cluster = `c${i + 1}` as ClusterId
      return { cluster, ownerKeys: [keyOf(ownerOf(cluster))], founder: `${cluster}-n1` as NodeId, policy }
    }),
  }
}

/**
 * Two companies: the standby is at the other site, all other nodes are at the home site. Four companies, with their
 * sites in a ring: the master is at the home site, the standby at the next one, the ordinary node at the one after.
 */
export function siteOf({ layout, clusters, siteOf: given }: WorldOptions, cluster: number, node: number): SiteId {
  if (given !== undefined) return given(cluster, node) as SiteId
  if (layout === 'four-company') return RING[(Math.floor((4 * cluster) / clusters) + node) % RING.length] as SiteId
  const home = cluster < clusters / 2 ? 0 : 1
  return RING[node === 1 ? 1 - home : home] as SiteId
}

const RING = ['x', 'y', 'z', 'w'] as const

/** The name of the owner, whose key signs the votes of the cluster. */
export function ownerOf(cluster: ClusterId): NodeId {
  return `${cluster}-owner` as NodeId
}

export const GENESIS_HASH = sha256(Buffer.from('genesis of the world'))

export function originOf(genesis: Genesis, application: Application) {
  return {
    members: foundingMembers(genesis, GENESIS_HASH),
    application,
    rules: genesis.rules,
    buckets: BUCKETS,
    splitAbove: SPLIT_ABOVE,
  }
}

export function coreConfigOf(genesis: Genesis, host: Host): CoreNodeConfig {
  const { policy } = genesis.clusters.find(({ cluster }) => cluster === host.cluster)!
  return {
    policies: policiesOf(genesis),
    election: {
      network: genesis.network,
      cluster: host.cluster,
      node: host.node,
      site: host.site,
      priority: host.priority,
      noFailover: false,
      heartbeatMs: policy.heartbeatMs as Ms,
      suspectAfterMs: policy.suspectAfterMs as Ms,
      masterTtlMs: policy.masterTtlMs as Ms,
      recoverAfterMs: policy.recoverAfterMs as Ms,
    },
    guard: {
      self: host.node,
      durability: policy.durability,
      syncReplicas: policy.syncReplicas,
      suspectAfter: patienceMs(policy),
    },
    timeouts: LAN_TIMEOUTS,
  }
}
