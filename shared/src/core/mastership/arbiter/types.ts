/** State of an arbiter node: its vote, what it has heard, and its proposal (MJ1). */

import type { ClusterId, Credential, Instant, Jws, NetworkId, NodeId } from '../../../base/ids.ts'
import type { ClusterPolicy } from '../../../formats/genesis/genesis.ts'
import type { Grant } from '../../../formats/statements/types.ts'
import type { RegistryEvent, RegistryInput, RegistrySend, Report } from '../registry/messages.ts'
import type { Acknowledged, Created, ForeignSilence, RegisteredNode } from '../registry/types.ts'
import type { Ballot } from './ballot.ts'

/** The value on which the arbiter nodes agree: the complete registry of their cluster. */
export interface RegisterValue {
  readonly registry: Created
  /** The last grant, signed by a majority. Null: nothing is granted, or the signatures are not complete yet. */
  readonly proof: Jws | null
}

/** A value, and the ballot under which it was accepted. */
export interface Accepted {
  readonly ballot: Ballot
  readonly value: RegisterValue
}

/** The stored part of the state. It is written before any answer that depends on it is sent. */
export interface Seat {
  /** Nothing below this ballot is promised or accepted. */
  readonly promised: Ballot | null
  /** The last value that this node has accepted. Null: none, or the disk was lost. */
  readonly accepted: Accepted | null
}

/** The answer to an arbiter node that has just started, whose disk may have lost something. */
export interface Memory {
  readonly promised: Ballot | null
  readonly accepted: Accepted | null
}

/** Whether an arbiter node may vote. */
export type VotingStatus =
  /** Has just started. Does not vote until a majority, itself included, has answered, or all nodes if its disk has lost something. */
  | { readonly kind: 'asking'; readonly told: ReadonlyMap<NodeId, Memory> }
  /** No other node had a value, so the cluster is about to be founded. */
  | { readonly kind: 'fresh' }
  | { readonly kind: 'seated' }

/** The last report of a node, the process that sent it, and the log length that the node has acknowledged (EL6). */
export interface HeardOfNode {
  readonly life: string
  readonly report: Report
  readonly acknowledged: Acknowledged
  readonly complete: boolean
}

/** What this process has heard. Kept in memory only, like the hearing of an authority (RG7). */
export interface ArbiterHearing {
  readonly since: Instant
  readonly reports: ReadonlyMap<NodeId, HeardOfNode & { readonly at: Instant }>
  readonly links: ReadonlyMap<NodeId, { readonly state: 'open' | 'closed'; readonly at: Instant }>
  /** When this node accepted the first value with the current token. Null: in an earlier process. */
  readonly grantedAt: Instant | null
  readonly foreignSilence: ForeignSilence | null
}

/** What a node has heard, as it sends it with a promise. It has ages in ms instead of times, because clocks differ. */
export interface ToldHearing {
  readonly listeningMs: number
  readonly reports: readonly (HeardOfNode & { readonly node: NodeId; readonly ageMs: number })[]
  readonly links: readonly { readonly node: NodeId; readonly state: 'open' | 'closed'; readonly ageMs: number }[]
  readonly grantedMs: number | null
  readonly foreignSilence: (Omit<ForeignSilence, 'at'> & { readonly ageMs: number }) | null
}

export interface Promised {
  readonly accepted: Accepted | null
  readonly hearing: ToldHearing
}

/** A request for the registry. Null: only learn the decided value. */
export type Ask = RegistryInput | null

interface Underway {
  readonly ask: Ask
  readonly attempt: number
  /** When the request is given up. Its result may still be decided later. */
  readonly until: Instant
}

export type Proposal =
  /** Another node had a higher ballot. Waits before the next attempt. */
  | (Underway & { readonly kind: 'waiting' })
  | (Underway & {
      readonly kind: 'preparing'
      readonly ballot: Ballot
      readonly promises: ReadonlyMap<NodeId, Promised>
    })
  | (Underway & {
      readonly kind: 'accepting'
      readonly ballot: Ballot
      readonly value: RegisterValue
      /** How many arbiter nodes must accept: a majority, or all when the cluster is being founded. */
      readonly needed: number
      /** The nodes that have accepted under this ballot, with their signatures of the grant; null when no signature is needed. */
      readonly signatures: ReadonlyMap<NodeId, string | null>
      /** The replies and events of the registry machine. They are released only when the value is decided. */
      readonly send: readonly RegistrySend[]
      readonly events: readonly RegistryEvent[]
      /** False when the value is the one that the majority had. */
      readonly isChange: boolean
      readonly before: Untold['before']
    })

export interface Untold {
  /** The registry that the majority had, if every node would tell the same events for this change. Null if they name who has asked. */
  readonly before: Created | null
  readonly registry: Created
  readonly events: readonly RegistryEvent[]
}

/** Fixed when the cluster is created. */
export interface ArbiterConfig {
  /** This node, as described by its certificate and configuration. */
  readonly self: RegisteredNode
  readonly network: NetworkId
  readonly cluster: ClusterId
  readonly founder: NodeId
  readonly policy: ClusterPolicy
  /** The arbiter nodes, this one included: at least three, sorted by name. */
  readonly nodes: readonly NodeId[]
}

export interface ArbiterState {
  readonly config: ArbiterConfig
  /** Identifies this process in its reports. */
  readonly life: string
  /** Whether the node has stored `life`. Only then may it found the cluster (EL5). */
  readonly remembered: boolean
  readonly seat: Seat
  readonly votingStatus: VotingStatus
  /** The nodes that have answered this process since its start. The others are asked when they become reachable, even if this node already votes. */
  readonly toldBy: ReadonlySet<NodeId>
  /** The newest decided value that this process knows. */
  readonly decided: Accepted | null
  /** A proposal of this process has ended, so `decided` is not older than the process. */
  readonly hasRead: boolean
  /** The highest proven grant of this cluster that this process has received. The disks of all arbiter nodes may have lost it. */
  readonly proven: ProvenGrant | null
  readonly hearing: ArbiterHearing
  /** When a claim of this node last made it ask the nodes for a report (RG3). */
  readonly askedAt: Instant | null
  readonly proposal: Proposal | null
  /** The changes of rounds that this node has given up, oldest first. They may still be decided. */
  readonly untold: readonly Untold[]
  readonly asks: readonly Ask[]
  /** Whether the session with the arbiter is up: this node may vote, and is linked to a majority including itself. */
  readonly up: boolean
  /** Own reports that a majority has not heard yet, oldest first. */
  readonly unheard: readonly { readonly report: number; readonly by: readonly NodeId[] }[]
  /** The highest ballot counter that this node has seen. */
  readonly counter: number
}

/** What an arbiter node signs when it accepts a grant. The ballot is included, so that signatures under different ballots cannot be combined. */
export interface GrantAtBallot {
  readonly grant: Grant
  readonly ballot: Ballot
}

/** A grant of this cluster that the driver has verified. */
export interface ProvenGrant {
  readonly grant: Grant
  readonly credential: Credential
}
