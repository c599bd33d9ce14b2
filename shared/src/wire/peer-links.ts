/**
 * Authenticated links between the nodes of a network (ID5). There is at most one per pair; the node with the lower id
 * dials, unless the other one only dials (RL1). Frames arrive whole and at most once, and those of one lane in order (FL1). Frames still queued when a link closes are lost.
 */

import type { ClusterId, NodeId } from '../base/ids.ts'
import type { Lane, LinkWidth, Traffic } from '../formats/peer-messages.ts'
import type { NodeCertificate } from '../formats/statements/types.ts'

/** Where a node listens, and the cluster it must belong to. */
export interface PeerAddress {
  /** `host:port`. */
  readonly address: string
  readonly cluster: ClusterId
  /** Set when only nodes of that cluster have announced the address: a node of another cluster may have the same name. */
  readonly claimed?: true
  /** RL1: it accepts no connections of other members. */
  readonly dialOnly?: true | undefined
  /** RL2: `host:port` of the relays that it names. */
  readonly relays?: readonly string[] | undefined
}

export interface LinkedPeer {
  readonly node: NodeId
  readonly cluster: ClusterId
  /** Verified up to the cluster's owner, and not expired when the link was opened (ID8). */
  readonly certificate: NodeCertificate
  /** The agreed version of the peer protocol (PV1). */
  readonly protocol: number
  /** The address of the peer when this node dialed it, also through a relay. Missing when the peer has dialed. */
  readonly dialed?: string
  /** RL2: `host:port` of the relay that carries the link. Missing on a direct link. */
  readonly relay?: string
}

/** What a node knows about a link that it lacks. */
export interface MissingLink {
  /** The peer has shown lately that it runs. */
  readonly runs: boolean
  /** With the remedy. */
  readonly why: string
}

/**
 * Why a link was closed: `lost` (the process died or the connection was reset), `silent` (nothing has arrived for too long),
 * `closed` (the peer closed it properly), `replaced` (the peer opened a newer link), `terminated` (by `terminate`),
 * `queue-full` (the peer reads too slowly), `protocol` (the peer sent an invalid frame), `removed` (not a peer any longer),
 * `stopped` (this node stops).
 */
export type LinkCloseReason =
  'lost' | 'silent' | 'closed' | 'replaced' | 'terminated' | 'queue-full' | 'protocol' | 'removed' | 'stopped'

/** Why a link was refused. The code is also sent to the other side, so that both logs show it. */
export const PEER_REFUSALS = [
  'tls',
  'tls-resumed',
  'no-certificate',
  'certificate-malformed',
  'algorithm',
  'key-mismatch',
  'wrong-network',
  'not-signed-by-owner',
  'unknown-member',
  'former-member',
  'expired',
  'revoked',
  'replaced',
  'other-node',
  'own-identity',
  'identity-in-use',
  'wrong-direction',
  'protocol',
  'timeout',
] as const
export type PeerRefusal = (typeof PEER_REFUSALS)[number]

export interface RefusedLink {
  readonly reason: PeerRefusal
  readonly why: string
  /** Which side refused. */
  readonly by: 'us' | 'them'
  readonly direction: 'inbound' | 'outbound'
  /** `host:port` of the other side. */
  readonly address: string
  /** The node that was dialed, or the one that the certificate names, verified or not. Null when unknown. */
  readonly node: NodeId | null
}

export interface PeerLinksHandler {
  onOpen(peer: LinkedPeer): void
  /** Called between `onOpen` and `onClose` of the same link. */
  onMessage(node: NodeId, frame: Uint8Array): void
  /** FL3: a frame takes long to arrive, and has got further. */
  onArriving?(node: NodeId, lane: Lane): void
  /** @param said what the peer gave as its reason when it closed the link; one that died says nothing */
  onClose(node: NodeId, reason: LinkCloseReason, said?: string): void
  /** ID9: a twin of this process has connected to that peer from `place`. The peer refuses the twin if this process answers in time. */
  onTwin?(by: NodeId, place: string): void
  /** MB40: a node without a link has asked about a twin, and has shown this address statement. It is not verified. */
  onAddress?(node: NodeId, statement: string): void
  /** MB42: a node of a member that is not known here has handed over these lines. False if they could not be stored. Never rejects. */
  onStatements?(statements: readonly string[]): Promise<boolean>
  onRefused(refused: RefusedLink): void
}

/** `refused`: no process listens there (EL1). `open`: a process listens, but may be frozen. `timeout`: unknown. */
export type ProbeResult = 'refused' | 'open' | 'timeout'

export interface PeerLinks {
  /** Listens and starts to dial. @throws BatonError PORT_TAKEN, CONFIG_INVALID (the address is not one of this host) */
  start(): Promise<void>
  /**
   * Sends what is queued, for at most 250 ms, and closes every link.
   * @param why told to the other nodes: at most 123 bytes
   */
  stop(why?: string): Promise<void>
  /** The bound port, after `start`. */
  port(): number
  /**
   * Queues a frame, which the caller must not change afterwards. Returns false when there is no open link. A link with
   * no room left in its queue (LM6) is closed. Frames of one iteration of the event loop are sent together at its
   * end.
   * @param traffic default: urgent.
   */
  send(to: NodeId, frame: Uint8Array, traffic?: Traffic): boolean
  /** Sends at once what `send` has gathered in this iteration of the event loop. Call it before long synchronous work such as an fsync. */
  flush(): void
  /** Bytes queued that the operating system has not accepted yet. */
  bufferedBytes(to: NodeId): number
  /** Whether the link is open, and no frames wait for it. */
  hasRoom(to: NodeId): boolean
  /** Null without a link, or without flow control. */
  width(to: NodeId): LinkWidth | null
  /** The round trip of the open link, without the time in queues. Null without a link, and until its first pings are answered. */
  roundTripMs(to: NodeId, pings?: number): number | null
  isOpen(to: NodeId): boolean
  /** False without a link, and while nothing has arrived between two pings: the link is then likely to close as `silent`. */
  isHeard(node: NodeId): boolean
  /** The protocol version of the open link; null when there is none. */
  protocolOf(node: NodeId): number | null
  /** Null with a link, and when nothing is known about the cause. */
  whyMissing(node: NodeId): MissingLink | null
  /** The nodes with an open link. */
  open(): readonly LinkedPeer[]
  /** Replaces the set of peers: dials new ones, closes links to removed ones. */
  setPeers(peers: ReadonlyMap<NodeId, PeerAddress>): void
  /** Closes the link at once, then dials again. */
  terminate(node: NodeId): void
  /** Opens a plain TCP connection to the peer's address, and asks the relay of its last link (RL6). Unknown peers give `timeout`. */
  probe(node: NodeId, timeoutMs?: number): Promise<ProbeResult>
  /** EL14: whether the host of a linked peer answers a connect. */
  knock(node: NodeId, timeoutMs: number): Promise<'answered' | 'silent' | 'unknown'>
}
