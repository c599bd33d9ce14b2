/** Links to all peers over mutually authenticated TLS 1.3 (ID5). Implements the port in `shared/src/ports/peer-links.ts`. */

import type { Trust } from '@baton/shared/crypto/authority-keys'
import type { ProcessInstance } from '@baton/shared/crypto/session-proof'
import type { NodeCertificate } from '@baton/shared/crypto/statement-types'
import type { NodeId } from '@baton/shared/ids'
import { LIMITS } from '@baton/shared/limits'
import type { Clock } from '@baton/shared/ports/clock'
import type {
  LinkCloseReason,
  LinkedPeer,
  PeerAddress,
  PeerLinks,
  PeerLinksHandler,
} from '@baton/shared/ports/peer-links'
import type { Traffic } from '@baton/shared/protocol/flow'
import { PEER_PROTOCOL } from '@baton/shared/protocol/peer'
import type { ProtocolRange } from '@baton/shared/protocol/versions'
import type { TlsIdentity } from '../identity/load-identity.ts'
import type { Admission, Objection } from './peer-links/admission.ts'
import { ANSWER_MS, HANDSHAKE_MS, PROBE_MS, PROGRESS_MS, STRANGERS_MAX } from './peer-links/constants.ts'
import { Dialer } from './peer-links/dialer.ts'
import { type Inbound, type InboundOptions, inboundLinks, type Newcomer } from './peer-links/inbound.ts'
import { twinQuestion } from './peer-links/instance.ts'
import { Link, type LinkHandler, type OpenedSocket } from './peer-links/link.ts'
import { type DialResult, dial } from './peer-links/outbound.ts'
import { probeAddress } from './peer-links/probe.ts'
import { type TwinAnswer, TwinQuestions } from './peer-links/twin-questions.ts'

export interface PeerLinksOptions {
  readonly self: NodeId
  readonly genesis: Trust
  readonly tls: TlsIdentity
  readonly clock: Clock
  /** Port 0: any free one. */
  readonly listen: { readonly host: string; readonly port: number }
  readonly peers: ReadonlyMap<NodeId, PeerAddress>
  readonly handler: PeerLinksHandler
  /** Default: the versions that this program supports. */
  readonly protocol?: ProtocolRange
  /** A connection that has not become a link after this time is closed. Default 5 s. */
  readonly handshakeMs?: number
  /** LM2: connections that are not links yet. Default 1,024. */
  readonly strangers?: number
  /** ID2, ID8: why a certificate is refused although it verifies, or null. Default: never refused. */
  readonly objection?: (certificate: NodeCertificate) => Objection | null
  readonly answer?: InboundOptions['answer']
  /** ID9: identifies this process of the node. Without it, nothing is sent about the process, and the newest link of a pair wins. */
  readonly instance?: () => ProcessInstance
  /** MB40: the address statement of this node. */
  readonly ownAddress?: () => string
  /** ID9: how long an earlier process of a peer has to answer before a newcomer takes its place. */
  readonly answerMs?: number
  /** EL1: a link on which nothing has arrived for this long is closed. Default 3 s. */
  readonly silentMs?: number
  /** FL3: how often the progress of a slow frame is reported. Default 50 ms. */
  readonly progressMs?: number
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
}

export function peerLinks(options: PeerLinksOptions): TlsLinks {
  return new TlsPeerLinks(options)
}

class TlsPeerLinks implements TlsLinks {
  readonly #options: PeerLinksOptions
  readonly #admission: Admission
  readonly #inbound: Inbound
  readonly #links = new Map<NodeId, Link>()
  readonly #dialers = new Map<NodeId, Dialer>()
  readonly #questions: TwinQuestions
  #asked = 0
  #peers: ReadonlyMap<NodeId, PeerAddress>
  #tls: TlsIdentity
  #running = false

  constructor(options: PeerLinksOptions) {
    this.#options = options
    this.#tls = options.tls
    this.#peers = options.peers
    this.#admission = {
      genesis: options.genesis,
      self: options.self,
      clock: options.clock,
      objection: options.objection ?? (() => null),
      clusterOf: (node) => {
        const peer = this.#peers.get(node)
        return peer?.claimed === true ? undefined : peer?.cluster
      },
    }
    this.#inbound = inboundLinks({
      listen: options.listen,
      tls: options.tls,
      admission: this.#admission,
      protocol: options.protocol ?? PEER_PROTOCOL,
      handshakeMs: options.handshakeMs ?? HANDSHAKE_MS,
      strangers: options.strangers ?? STRANGERS_MAX,
      hasRoomFor: (certificate) => this.#hasRoomFor(certificate),
      instance: () => options.instance?.() ?? null,
      earlier: (node, newcomer) => this.#earlier(node, newcomer),
      answer: options.answer,
      onAddress: (node, statement) => options.handler.onAddress?.(node, statement),
      onOpened: (opened) => this.#opened(opened),
      onRefused: (refused) => options.handler.onRefused(refused),
    })
    this.#questions = new TwinQuestions({
      peers: () => this.#peers,
      silent: (node) => node < options.self && !this.#links.has(node),
      ask: (peer, signal) => this.#dial(peer, signal, true),
      onTwin: (refused) => options.handler.onRefused(refused),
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
    this.#tls = tls
    this.#inbound.show(tls)
  }

  async start(): Promise<void> {
    await this.#inbound.start()
    this.#running = true
    this.setPeers(this.#peers)
    if (this.#options.instance !== undefined) this.#questions.start()
  }

  async stop(why?: string): Promise<void> {
    this.#questions.stop()
    if (!this.#running) return
    this.#running = false
    for (const dialer of this.#dialers.values()) dialer.stop()
    this.#dialers.clear()
    await Promise.all([...this.#links.values()].map((link) => link.closeInOrder(why)))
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

  windowBytes(to: NodeId): number | null {
    return this.#links.get(to)?.windowBytes() ?? null
  }

  roundTripMs(to: NodeId): number | null {
    return this.#links.get(to)?.roundTripMs() ?? null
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

  open() {
    return [...this.#links.values()].map((link) => link.peer)
  }

  setPeers(peers: ReadonlyMap<NodeId, PeerAddress>): void {
    const gone = [...this.#peers.keys()].filter((node) => !peers.has(node))
    this.#peers = new Map(peers)
    if (!this.#running) return
    for (const node of gone) {
      this.#dialers.get(node)?.stop()
      this.#dialers.delete(node)
      this.#links.get(node)?.close('removed')
    }
    for (const node of peers.keys()) {
      // The lower id dials, so that two links between the same two nodes never cross.
      if (node <= this.#options.self || this.#dialers.has(node)) continue
      const dialer = this.#dialerOf(node)
      this.#dialers.set(node, dialer)
      if (!this.#links.has(node)) dialer.dial()
    }
  }

  terminate(node: NodeId): void {
    this.#links.get(node)?.close('terminated')
  }

  async probe(node: NodeId, timeoutMs: number = PROBE_MS) {
    const peer = this.#peers.get(node)
    return peer === undefined ? 'timeout' : probeAddress(peer.address, timeoutMs)
  }

  #dialerOf(node: NodeId): Dialer {
    return new Dialer({
      attempt: (signal) => this.#dial(node, signal),
      onOpened: (opened) => this.#opened(opened),
      onRefused: (refused) => this.#options.handler.onRefused(refused),
    })
  }

  async #dial(node: NodeId, signal: AbortSignal, asks = false): Promise<DialResult> {
    const peer = this.#peers.get(node)
    if (peer === undefined) return { result: 'unreachable' }
    const { protocol = PEER_PROTOCOL, instance } = this.#options
    const said = instance?.() ?? null
    const own = { tls: this.#tls, instance: said, ownAddress: asks ? this.#options.ownAddress?.() : undefined }
    return dial({ ...own, node, peer, admission: this.#admission, protocol, asks, signal })
  }

  /**
   * ID9: a process closes its old link before it opens a new one, so an old link that still answers belongs to another process. A dead socket costs
   * one round trip, because the other host resets it. The newcomer has to wait only if that host does not answer at all.
   */
  async #earlier(node: NodeId, newcomer: Newcomer): Promise<string | null> {
    const link = this.#links.get(node)
    const { answerMs = ANSWER_MS } = this.#options
    if (link === undefined || link.instance === null) return null
    // It asks because it had no link, and may have opened this one meanwhile.
    if (newcomer.asks && link.instance.id === newcomer.id) return null
    const question = twinQuestion(++this.#asked, newcomer.place)
    const answered = await link.answers(question, Math.min(answerMs, HANDSHAKE_MS / 2))
    return answered ? link.place() : null
  }

  /** LM3: an owner can certify any number of nodes. */
  #hasRoomFor({ node, cluster }: NodeCertificate): boolean {
    const others = this.open().filter((peer) => peer.cluster === cluster && peer.node !== node)
    return others.length < LIMITS.nodesPerCluster
  }

  /** The newest accepted link of a peer stays: its dialer has already given up an older one, or the older one does not answer. */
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
    }
    const { silentMs = LIMITS.linkSilentMs, progressMs = PROGRESS_MS } = this.#options
    const link = new Link(opened, handler, { silentMs, progressMs })
    this.#links.set(node, link)
    this.#options.handler.onOpen(opened.peer)
    link.begin()
  }

  #closed(link: Link, reason: LinkCloseReason, said: string): void {
    const { node } = link.peer
    if (this.#links.get(node) === link) this.#links.delete(node)
    this.#options.handler.onClose(node, reason, said)
    if (this.#running) this.#dialers.get(node)?.dial()
  }
}
