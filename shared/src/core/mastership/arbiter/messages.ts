/** Inputs and outputs of the arbiter machine. */

import type { Instant, Jws, NodeId, Version } from '../../../base/ids.ts'
import type { Step } from '../../../base/step.ts'
import type { ClusterPolicy } from '../../../formats/genesis/genesis.ts'
import type { RegistryContext, RegistryEvent, RegistryInput, RegistrySend, Report } from '../registry/messages.ts'
import type { ForeignSilence, RegisteredNode } from '../registry/types.ts'
import type { Ballot } from './ballot.ts'
import type {
  Accepted,
  ArbiterState,
  GrantAtBallot,
  Memory,
  Promised,
  ProvenGrant,
  RegisterValue,
  Seat,
} from './types.ts'

/** Messages between arbiter nodes, over authenticated links. Any message may be lost, repeated or delayed. */
export type ArbiterMessage =
  | { readonly m: 'prepare'; readonly ballot: Ballot }
  | ({ readonly m: 'promise'; readonly ballot: Ballot } & Promised)
  /** `founding`: this is the first value of the cluster, which all arbiter nodes must accept. */
  | { readonly m: 'accept'; readonly ballot: Ballot; readonly value: RegisterValue; readonly founding: boolean }
  /** `signature` of the grant in the value, verified by the driver. Null when the value already has its proof. */
  | { readonly m: 'accepted'; readonly ballot: Ballot; readonly signature: string | null }
  /** The node has already promised `promised`, which is not below `ballot`. */
  | { readonly m: 'refused'; readonly ballot: Ballot; readonly promised: Ballot }
  | { readonly m: 'decided'; readonly decided: Accepted }
  /** `knows`: the ballot of the newest decided value that the sender knows. A receiver that knows a newer one sends it. */
  | { readonly m: 'report'; readonly life: string; readonly report: Report; readonly knows: Ballot | null }
  | { readonly m: 'heard'; readonly life: string; readonly report: number; readonly knows: Ballot | null }
  /** RG3: asks for a report now. Sent only to nodes whose reports name their round trip. */
  | { readonly m: 'wantReport' }
  /** Sent by an arbiter node that has just started, to all others. `life` identifies its process. */
  | { readonly m: 'recall'; readonly life: string }
  | ({ readonly m: 'memory'; readonly life: string } & Memory)

export type ArbiterInput =
  | { readonly kind: 'message'; readonly from: NodeId; readonly message: ArbiterMessage }
  | { readonly kind: 'link'; readonly peer: NodeId; readonly up: boolean }
  /** A request for the registry. */
  | { readonly kind: 'ask'; readonly ask: RegistryInput }
  /** This node's own report (RG3), for all arbiter nodes. */
  | { readonly kind: 'report'; readonly report: Report }
  /** A verified grant of this cluster that the node has received from anywhere (NW2). */
  | ({ readonly kind: 'granted' } & ProvenGrant)
  /** Sent by the directory while it is reachable (RG6). */
  | ({ readonly kind: 'foreignSilence' } & Omit<ForeignSilence, 'at'>)
  /** The node has stored `life`, the name of this process. So the first grant of the cluster may repeat it (EL5). */
  | { readonly kind: 'remembered' }
  /** This node's certificate or configuration has changed. */
  | { readonly kind: 'self'; readonly self: RegisteredNode }
  /** This node has a new policy. It sets the pace at once: with the old one, no round may be long enough to record it (PO1). */
  | { readonly kind: 'policy'; readonly policy: ClusterPolicy }
  | { readonly kind: 'timer'; readonly name: ArbiterTimer }

/** Replaces the single stored row. */
export interface ArbiterWrite {
  readonly kind: 'seat'
  readonly seat: Seat
}

export type ArbiterSend =
  | { readonly kind: 'peer'; readonly to: NodeId; readonly message: ArbiterMessage }
  /** The driver signs `sign`, unless it is null, and then sends `accepted` to `to`, which may be this node itself. */
  | { readonly kind: 'accepted'; readonly to: NodeId; readonly ballot: Ballot; readonly sign: GrantAtBallot | null }
  /** The registry's reply to a request of this node. Sent only after the resulting value is decided. */
  | { readonly kind: 'registry'; readonly send: RegistrySend }
  /** This node has learned a newer decided value. */
  | { readonly kind: 'decided'; readonly decided: Accepted }
  /** A majority has heard this report of the node. */
  | { readonly kind: 'heard'; readonly report: number; readonly version: Version }
  /** RG3: the node is to report now. */
  | { readonly kind: 'wantReport' }
  /** The session with the arbiter begins or ends: a majority is reachable, or no longer is. */
  | { readonly kind: 'session'; readonly up: boolean }

export type ArbiterEvent =
  | { readonly kind: 'registry'; readonly event: RegistryEvent }
  /** The node's disk was empty or had lost something. All others have answered, and the node votes again. */
  | { readonly kind: 'reseated'; readonly promised: Ballot | null; readonly emptied: boolean }
  /** No arbiter node has a value, so the cluster can be founded. */
  | { readonly kind: 'fresh' }

export type ArbiterTimer = 'proposal' | 'recall'

export interface ArbiterContext extends RegistryContext {
  readonly now: Instant
  /** Combines a majority's signatures under one ballot to the statement that proves the grant to others. */
  readonly prove: (signed: GrantAtBallot, signatures: ReadonlyMap<NodeId, string>) => Jws
}

export type ArbiterStep = Step<ArbiterState, ArbiterWrite, ArbiterSend, ArbiterTimer, ArbiterEvent>
