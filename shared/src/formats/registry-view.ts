/** The registry of a cluster as nodes and operators see it. */

import type {
  ClusterId,
  Credential,
  Epoch,
  Generation,
  Jws,
  NetworkId,
  NodeId,
  SiteId,
  Token,
  UnixMs,
  Version,
} from '../base/ids.ts'
import type { Failure, NodeErrors } from './node-errors.ts'

/** A node as the authority knows it. */
export interface NodeView {
  readonly node: NodeId
  readonly site: SiteId
  readonly certificate: Jws
  readonly peerAddress: string
  readonly apiAddress: string
  readonly priority: number
  readonly noFailover: boolean
}

export interface ListedNode extends NodeView {
  /** When its certificate ends. A view that a node has kept on its disk may lack it. */
  readonly expiresAt?: UnixMs | undefined
  /** Its key is revoked. */
  readonly revoked?: true | undefined
}

/** An active order against a master. It ends with the next grant (RG9). */
export interface OrderView {
  readonly id: string
  readonly node: NodeId
  readonly cause: 'threshold' | 'operator'
  readonly why: string
}

/** Why a node is quarantined, for people (RG9). */
export interface QuarantineView {
  readonly node: NodeId
  readonly order: string
  readonly cause: OrderView['cause']
  readonly why: string
  readonly at: UnixMs
  /** Only an operator lifts this bar; a re-sync does not. */
  readonly evicted: boolean
  /** Up to this height the node has verified its chain against the network; null if it has not yet. */
  readonly verified: number | null
}

/** A planned change of master. It bars no node and ends with the next grant (EL8). */
export interface SwitchoverView {
  readonly id: string
  /** The next master. Named by the operator, or else chosen when the switchover is due; null until then. */
  readonly to: NodeId | null
  readonly by: string
  readonly why: string
  /** When the switchover is due, and when it is dropped if it has not happened. */
  readonly at: UnixMs
  readonly until: UnixMs
  /** The authority has checked that the switchover is possible: node `to` can claim. */
  readonly due: boolean
  /** A split or the errors of the master demand it (SP2, PL3), so the limits of EL8 do not apply. */
  readonly forced?: true | undefined
}

/** During a pause no other node is granted the mastership (RG10). */
export interface PauseView {
  readonly by: string
  readonly why: string
  readonly until: UnixMs
}

/** EL8: a time in which a living master is not replaced by `node`, unless the switch is forced. */
export interface Hold {
  /** Null: by any node. */
  readonly node: NodeId | null
  readonly since: UnixMs
  readonly until: UnixMs
  readonly why: string
}

/** The last epoch whose master had a complete log, and its last sync set (RG6, RC3). */
export interface LastClean {
  readonly token: Token
  readonly syncSet: readonly NodeId[]
  /** Nodes of that sync set that are left out of `syncSet`, because their logs seem incomplete (EL6). They must be read too, but end no recovery alone. */
  readonly short?: readonly NodeId[] | undefined
  /** EL6: how long the logs of the sync set were. A shorter one is from a stale disk. */
  readonly lengths?: readonly { readonly node: NodeId; readonly length: number }[] | undefined
  /** RC3: the arbiter has not heard these logs to their end, so it cannot tell whether they are from old disks. */
  readonly unheard?: readonly NodeId[] | undefined
  /** RG13: an operator has fenced a node that may have had later votes, so there is no fallback. */
  readonly needsAll?: boolean | undefined
  /** RC3: these logs may all be behind, so a fallback needs the word of other members that have forgotten nothing. */
  readonly needsWitnesses?: boolean | undefined
}

/** The registry of one cluster as nodes and operators see it. */
export interface RegistryView {
  readonly network: NetworkId
  readonly cluster: ClusterId
  readonly generation: Generation
  readonly epoch: Epoch
  readonly version: Version
  readonly master: NodeId
  readonly syncSet: readonly NodeId[]
  readonly coming: NodeId | null
  readonly recovering: boolean
  readonly members: readonly ListedNode[]
  /** Set while the cluster is recovering: the logs of this sync set end the recovery early (RC3). */
  readonly lastClean: LastClean | null
  /** RC6: the last token whose recovery an operator has ended. */
  readonly overruled: Token | null
  /** RG6: when an operator has confirmed the fencing under this token. Missing if none has. */
  readonly fencedAt?: UnixMs | undefined
  /** Nodes that cannot be elected (RG9). */
  readonly bars: readonly NodeId[]
  /** The reasons of bars set by orders. */
  readonly quarantine: readonly QuarantineView[]
  /** Oldest first. */
  readonly orders: readonly OrderView[]
  readonly pause: PauseView | null
  readonly errors: readonly NodeErrors[]
  readonly failures: readonly Failure[]
  readonly switchover: SwitchoverView | null
  /** They may be over. */
  readonly holds: readonly Hold[]
  /** Why the registry refuses all grants and changes until it is restored (RG8); null when it is not frozen. */
  readonly frozen: string | null
  /** RG13: the nodes that have promised this generation, and were not fenced since. Missing in generation 0. */
  readonly promised?: readonly NodeId[] | undefined
  /** RG13: the authority's signed `RegistryRecord` of this version. Missing while the registry is frozen, and from arbiter nodes. */
  readonly record?: Jws | undefined
  /** The master's statement of the sync set; null while the sync set is the one of the grant. */
  readonly reshape: Jws | null
  /**
   * The authority's signed statement of the sync set at this version, for peers to pass on (RG4). Null while the registry
   * is frozen or being restored.
   */
  readonly recorded?: Jws | null | undefined
  /** The number of the policy that the registry enforces; missing before the first change (PO6). */
  readonly policy?: number | undefined
  /** The recorded master's grant and certificate. */
  readonly credential: Credential
}
