/** The state of one node's guard: the ends of its log, and the data of its role. */
import type { Hash, Instant, LogIndex, Ms, NodeId, Token, Version } from '../../../base/ids.ts'
import type { LogBase, LogPosition, RequiredSet, TailSpan } from '../../../formats/log/types.ts'

export interface GuardPolicy {
  readonly self: NodeId
  /** RG5: with `required`, nothing is held while the sync set is this node alone. */
  readonly durability: 'preferred' | 'required'
  /** How many nodes besides the master the sync set should have. */
  readonly syncReplicas: number
  /** A required node that acknowledges nothing for this long is removed from the sync set: the `patience` of the protocol rules. */
  readonly suspectAfter: Ms
}

/** What a master knows of one attached follower. */
export interface Follower {
  /** When its last acknowledgement arrived. */
  readonly ackedAt?: Instant
  /** On the follower's stable storage, at this token. */
  readonly acked: LogPosition
  /** Last entry sent on the link. */
  readonly sent: LogIndex
  /** Since when something sent to it is not acknowledged; null when nothing is outstanding. */
  readonly waitingSince: Instant | null
  /** FL3: when the oldest of these entries last got further on the link; missing if that was not reported. */
  readonly movedAt?: Instant
}

/** A change of the sync set on its way through the registry (RG4). */
export type Reshaping =
  /**
   * Every entry needs the node from here on, but the arbiter does not know of the addition yet. It is requested when the node has
   * acknowledged the log up to `from`.
   */
  | { readonly kind: 'adding'; readonly node: NodeId; readonly from: LogIndex }
  /** Requested from the arbiter against `version`. Only a higher version shows the outcome. */
  | {
      readonly kind: 'asked'
      readonly syncSet: readonly NodeId[]
      readonly version: Version
      readonly againAt: Instant
    }

export type LeadingRole = Extract<GuardRole, { kind: 'leading' }>
export type ReturningRole = Extract<GuardRole, { kind: 'returning' }>

export type GuardRole =
  | {
      readonly kind: 'following'
      readonly master: NodeId | null
      readonly attached: boolean
      /** GU3: a recovering grant lies between this log and the master's. */
      readonly across: boolean
      /** GU3: the master's log lacks entries that are known to be held here. This node refuses its entries and cuts nothing. */
      readonly contradicted?: true
    }
  /** RG2: this node holds the token but has not yet seen the logs of all other required nodes. It writes and releases nothing. */
  | {
      readonly kind: 'returning'
      readonly required: RequiredSet
      /** The nodes whose logs are read, each with the end of its log if it can follow from there. */
      readonly shown: ReadonlyMap<NodeId, LogPosition | null>
      /** When the wait began, or a part of a log last arrived. */
      readonly since: Instant
      /** A node that has compacted up to `base`. Only held entries are compacted, so a log that ends earlier is stale. */
      readonly overtakenBy?: { readonly node: NodeId; readonly base: LogIndex }
    }
  | {
      readonly kind: 'leading'
      readonly required: RequiredSet
      readonly followers: ReadonlyMap<NodeId, Follower>
      /** Required nodes that are not attached, and since when this master waits for them. */
      readonly absent: ReadonlyMap<NodeId, Instant>
      /** The last index that nodes acknowledged while they were attached. A node that comes back with less has lost a part of its log (EL6). */
      readonly acknowledged: ReadonlyMap<NodeId, LogIndex>
      /** Everything up to here is held (GU1); never falls. */
      readonly held: LogIndex
      /** The entry that opened this epoch (GU3). */
      readonly barrier: LogIndex
      readonly reshaping: Reshaping | null
      /** Nodes of the cluster that may be added, best first (EL4). */
      readonly candidates: readonly NodeId[]
      /** Nodes that are to leave the sync set: dead, silent, or with a log shorter than they acknowledged. */
      readonly suspects: ReadonlySet<NodeId>
      /** Required nodes that should leave because they do not answer, and are kept until the node allows their removal (SP1). */
      readonly silent: readonly NodeId[]
      /** Since when entries wait to be held without progress; null when everything is. */
      readonly unheldSince: Instant | null
    }
  /** This node's mastership has ended. It releases nothing. */
  | { readonly kind: 'sealed' }

export interface GuardState {
  readonly policy: GuardPolicy
  /** The highest token promised: entries of a lower one are refused (EL5). */
  readonly token: Token
  readonly base: LogBase
  readonly last: LogBase
  /** The runs above the base, oldest first; the final one ends at `last`. */
  readonly spans: readonly TailSpan[]
  /** The highest index this node knows to be held: truncating below it would lose an acknowledged entry (GU3). */
  readonly knownHeld: LogIndex
  readonly role: GuardRole
}

const ZERO_HASH = '0'.repeat(64) as Hash

/** The base of an empty log. */
export const EMPTY_BASE: LogBase = {
  index: 0 as LogIndex,
  hash: ZERO_HASH,
  token: { generation: 0, epoch: 0 } as Token,
}

/**
 * The last index on stable storage. This is the end of the log: the driver sends only after its fsync, so what a step appended is durable
 * when the messages of that step leave.
 */
export function durableIndex(state: GuardState): LogIndex {
  return state.last.index
}
