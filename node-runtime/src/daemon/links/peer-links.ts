/** Links to all peers over mutually authenticated TLS 1.3 (ID5). Implements the port in `shared/src/wire/peer-links.ts`. */

import type { Clock } from '@baton/shared/base/clock'
import type { NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { beyondOwnQueues } from '@baton/shared/base/peer-queues'
import type { LinkObjection } from '@baton/shared/core/membership/links'
import type { KnockResult } from '@baton/shared/core/node/io'
import type { LinkWidth, Traffic } from '@baton/shared/formats/peer-messages'
import { PEER_PROTOCOL } from '@baton/shared/formats/peer-messages'
import { NO_TRIP, type UsualTrip } from '@baton/shared/formats/speed'
import type { ProcessInstance } from '@baton/shared/formats/statements/session-proof'
import type { NodeCertificate } from '@baton/shared/formats/statements/types'
import type { Trust } from '@baton/shared/trust/authority-keys'
import type {
  LinkCloseReason,
  LinkedPeer,
  MissingLink,
  PeerAddress,
  PeerLinks,
  PeerLinksHandler,
  ProbeResult,
} from '@baton/shared/wire/peer-links'
import type { ProtocolRange } from '@baton/shared/wire/versions'
import { Jobs } from '../../platform/jobs.ts'
import { DEFAULT_LIMITS } from '../../platform/memory-budget.ts'
import { STRANGERS_MAX } from '../../platform/sockets/open-files.ts'
import type { TlsIdentity } from '../../platform/sockets/tls-options.ts'
import type { Admission } from './transport/admission.ts'
import { ANSWER_MS, HANDSHAKE_MS, LOOKS_PER_SILENCE, PROBE_MS, PROGRESS_MS } from './transport/constants.ts'
import { Dialing, type Outside } from './transport/dialing.ts'
import { type Earlier, earlierThan, type Newcomer } from './transport/earlier.ts'
import { type Inbound, type InboundOptions, inboundLinks } from './transport/inbound.ts'
import { Link, type LinkHandler, type OpenedSocket } from './transport/link.ts'
import { type TwinAnswer, TwinQuestions } from './transport/twin-questions.ts'

export interface PeerLinksOptions {
  readonly self: NodeId
  readonly genesis: Trust
  readonly tls: TlsIdentity
  readonly clock: Clock
  /** Port 0: any free one. */
  readonly listen: { readonly host: string; readonly port: number }
  readonly peers: ReadonlyMap<NodeId, PeerAddress>
  readonly handler: PeerLinksHandler
  /** How this node reaches other members, and is reached by them. Default: directly, in both directions. */
  readonly outside?: Outside
  /** Default: the versions that this program supports. */
  readonly protocol?: ProtocolRange
  /** A connection that has not become a link after this time is closed. Default 5 s. */
  readonly handshakeMs?: number
  /** LM2: connections that are not links yet. Default 1,024. */
  readonly strangers?: number
  /** LM6: what all links together may queue beyond `LIMITS.peerQueueBytes` for each. */
  readonly sharedBytes?: number
  /** ID2, ID8: why a certificate is refused although it verifies, or null. Default: never refused. */
  readonly objection?: (certificate: NodeCertificate) => LinkObjection | null
  readonly answer?: InboundOptions['answer']
  /** ID9: identifies this process of the node. */
  readonly instance: () => ProcessInstance
  /** MB40: the address statement of this node. */
  readonly ownAddress?: () => string
  /** MB42: the notices and proofs for a peer that does not know the member of this node. */
  readonly statements?: () => readonly string[]
  /** ID9: how long an earlier process of a peer has to answer before a newcomer takes its place. */
  readonly answerMs?: number
  /** EL1: a link on which nothing has arrived for this long is closed. Default 3 s. */
  readonly silentMs?: number
  /** FL3: how often the progress of a slow frame is reported. Default 50 ms. */
  readonly progressMs?: number
  /** FL1: how long a packet may have waited for this process lately. Default 0. */
  readonly lateMs?: () => number
}

/** Links that can show a renewed certificate and distinguish the processes of a node. */
export interface TlsLinks extends PeerLinks {
  /** Shows this certificate on new links; open links stay. */
  show(tls: TlsIdentity): void
  /** ID9: asks all peers what they know of a twin of this process. This needs no link. */
  askForTwins(): Promise<readonly TwinAnswer[]>
  /** ID9: the peers that confirm now that they have a link with this very process. */
  answering(): Promise<readonly LinkedPeer[]>
  /** ID9: call it after a stall of this process. Nothing is sent on a link until its other side has confirmed the link. */
  confirm(): void
  usualTrip(to: NodeId): UsualTrip
}

export function peerLinks(options: PeerLinksOptions): TlsLinks {
  return new TlsPeerLinks(options)
}

class TlsPeerLinks implements TlsLinks {
  readonly #options: PeerLinksOptions
  readonly #admission: Admission
  readonly #inbound: Inbound
  readonly #links = new Map<NodeId, Link>()
  readonly #dialing: Dialing
  readonly #questions: TwinQuestions
  #asked = 0
  #running = false
  readonly #jobs = new Jobs()

  constructor(options: PeerLinksOptions) {
    this.#options = options
    this.#admission = {
      genesis: options.genesis,
      self: options.self,
      clock: options.clock,
      objection: options.objection ?? (() => null),
      clusterOf: (node) => {
        const peer = this.#dialing.peers.get(node)
        return peer?.claimed === true ? undefined : peer?.cluster
      },
    }
    this.#dialing = new Dialing({
      tls: options.tls,
      admission: this.#admission,
      protocol: options.protocol ?? PEER_PROTOCOL,
      outside: options.outside,
      instance: () => options.instance(),
      ownAddress: () => options.ownAddress?.(),
      statements: () => options.statements?.() ?? [],
      link: (node) => this.#links.get(node),
      onOpened: (opened) => this.#opened(opened),
      onRefused: (refused) => options.handler.onRefused(refused),
    })
    this.#dialing.setPeers(options.peers)
    this.#inbound = inboundLinks({
      listen: options.listen,
      tls: options.tls,
      admission: this.#admission,
      protocol: options.protocol ?? PEER_PROTOCOL,
      handshakeMs: options.handshakeMs ?? HANDSHAKE_MS,
      strangers: options.strangers ?? STRANGERS_MAX,
      isClosedTo: (cluster) => this.#dialing.isClosedTo(cluster),
      onRequest: (node, request) => this.#dialing.requested(node, request),
      hasRoomFor: (certificate) => this.#hasRoomFor(certificate),
      instance: (peer) => this.#dialing.instanceFor(peer),
      earlier: (node, newcomer) => this.#earlier(node, newcomer),
      answer: options.answer,
      onAddress: (node, statement) => options.handler.onAddress?.(node, statement),
      onStatements: async (statements) => (await options.handler.onStatements?.(statements)) ?? false,
      onOpened: (opened) => this.#opened(opened),
      onRefused: (refused) => options.handler.onRefused(refused),
    })
    this.#questions = new TwinQuestions({
      peers: () => this.#dialing.peers,
      silent: (node) => this.#dialing.routeTo(node)?.waits === true && !this.#links.has(node),
      ask: (peer, signal) => this.#dialing.ask(peer, signal),
      onRefused: (refused) => options.handler.onRefused(refused),
    })
  }

  askForTwins(): Promise<readonly TwinAnswer[]> {
    return this.#questions.ask()
  }

  async answering(): Promise<readonly LinkedPeer[]> {
    const question = `baton-answering ${++this.#asked}`
    const { answerMs = ANSWER_MS } = this.#options
    const asked = [...this.#links.values()].map(async (link) =>
      (await link.answers(question, answerMs)) ? link.peer : null,
    )
    return (await Promise.all(asked)).filter((peer) => peer !== null)
  }

  confirm(): void {
    for (const link of this.#links.values()) void link.confirm()
  }

  show(tls: TlsIdentity): void {
    this.#dialing.show(tls)
    this.#inbound.show(tls)
    this.#options.outside?.detours.show(tls)
  }

  async start(): Promise<void> {
    await this.#inbound.start()
    this.#running = true
    this.#options.outside?.detours.start({
      onCall: (connection, relay) => this.#inbound.take(connection, relay),
      onChange: () => this.#dialing.dialAll(),
    })
    this.#jobs.add({ firstMs: 0, everyMs: () => this.#silentMs() / LOOKS_PER_SILENCE }, () => this.#look())
    this.#jobs.start()
    this.#dialing.start()
    this.#questions.start()
  }

  async stop(why?: string): Promise<void> {
    this.#questions.stop()
    if (!this.#running) return
    this.#running = false
    this.#jobs.stop()
    this.#dialing.stop()
    await Promise.all([...this.#links.values()].map((link) => link.closeInOrder(why)))
    this.#options.outside?.detours.stop()
    await this.#inbound.stop()
  }

  port(): number {
    return this.#inbound.port()
  }

  send(to: NodeId, frame: Uint8Array, traffic: Traffic = { lane: 'urgent' }): boolean {
    return this.#links.get(to)?.send(frame, traffic) ?? false
  }

  flush(): void {
    for (const link of this.#links.values()) link.flush()
  }

  bufferedBytes(to: NodeId): number {
    return this.#links.get(to)?.bufferedBytes() ?? 0
  }

  hasRoom(to: NodeId): boolean {
    return this.#links.get(to)?.hasRoom() ?? false
  }

  width(to: NodeId): LinkWidth | null {
    const link = this.#links.get(to)
    const width = link?.width() ?? null
    return width && { ...width, site: link!.peer.certificate.site }
  }

  roundTripMs(to: NodeId, pings?: number): number | null {
    return this.#links.get(to)?.roundTripMs(pings) ?? null
  }

  usualTrip(to: NodeId): UsualTrip {
    return this.#links.get(to)?.usualTrip() ?? NO_TRIP
  }

  isOpen(to: NodeId): boolean {
    return this.#links.has(to)
  }

  isHeard(node: NodeId): boolean {
    return this.#links.get(node)?.isHeard() ?? false
  }

  protocolOf(node: NodeId): number | null {
    return this.#links.get(node)?.peer.protocol ?? null
  }

  whyMissing(node: NodeId): MissingLink | null {
    return this.#links.has(node) ? null : (this.#dialing.routeTo(node)?.whyMissing() ?? null)
  }

  open() {
    return [...this.#links.values()].map((link) => link.peer)
  }

  setPeers(peers: ReadonlyMap<NodeId, PeerAddress>): void {
    for (const node of this.#dialing.setPeers(peers)) this.#links.get(node)?.close('removed')
  }

  terminate(node: NodeId): void {
    this.#links.get(node)?.close('terminated')
  }

  async knock(node: NodeId, timeoutMs: number): Promise<KnockResult> {
    return this.#links.get(node)?.peer.relay === undefined ? this.#dialing.knock(node, timeoutMs) : 'unknown'
  }

  probe(node: NodeId, timeoutMs: number = PROBE_MS): Promise<ProbeResult> {
    return this.#dialing.probe(node, timeoutMs)
  }

  /** It follows the policies of the members. */
  #silentMs(): number {
    return this.#options.silentMs ?? LIMITS.linkSilentMs
  }

  /** RL5: watches the links that have another way. */
  #look(): void {
    for (const [node, link] of this.#links) {
      if (link.peer.relay === undefined && !this.#options.outside?.detours.waysTo(node).length) continue
      link.look()
      this.#dialing.dial(node)
    }
  }

  #earlier(node: NodeId, newcomer: Newcomer): Promise<Earlier> {
    const { answerMs = ANSWER_MS } = this.#options
    return earlierThan(newcomer, this.#links.get(node), ++this.#asked, Math.min(answerMs, HANDSHAKE_MS / 2))
  }

  /** LM3: an owner can certify any number of nodes. */
  #hasRoomFor({ node, cluster }: NodeCertificate): boolean {
    const others = this.open().filter((peer) => peer.cluster === cluster && peer.node !== node)
    return others.length < LIMITS.nodesPerCluster
  }

  /** The newest accepted link of a peer stays: its dialer has given up an older one, or the older one does not answer. */
  #opened(opened: OpenedSocket): void {
    const { node } = opened.peer
    if (!this.#running) {
      opened.webSocket.terminate()
      return
    }
    this.#links.get(node)?.close('replaced')
    const handler: LinkHandler = {
      onMessage: (frame) => this.#options.handler.onMessage(node, frame),
      onArriving: (lane) => this.#options.handler.onArriving?.(node, lane),
      onClose: (reason, said) => this.#closed(link, reason, said),
      onTwin: (place) => this.#options.handler.onTwin?.(node, place),
      mayKeep: (bytes) => {
        const queues = [...this.#links.values()].map((one) => (one === link ? bytes : one.keptBytes()))
        return beyondOwnQueues(queues) <= (this.#options.sharedBytes ?? DEFAULT_LIMITS.linkBytes)
      },
    }
    const { progressMs = PROGRESS_MS, lateMs = () => 0 } = this.#options
    const link = new Link(opened, handler, { silentMs: () => this.#silentMs(), progressMs, lateMs })
    this.#links.set(node, link)
    this.#dialing.routeTo(node)?.opened(link)
    this.#options.handler.onOpen(opened.peer)
    link.begin()
  }

  #closed(link: Link, reason: LinkCloseReason, said: string): void {
    const { node } = link.peer
    if (this.#links.get(node) === link) this.#links.delete(node)
    this.#dialing.linkClosed(link, reason)
    // Paths fail together, and masters are about to count on the links that are left (SP1).
    for (const other of this.#links.values()) other.trySoon()
    this.#options.handler.onClose(node, reason, said)
    if (reason !== 'replaced') this.#dialing.dial(node)
  }
}
