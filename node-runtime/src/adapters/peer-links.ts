/** Links to all peers over mutually authenticated TLS 1.3 (ID5). Implements the port in `shared/src/ports/peer-links.ts`. */

import { randomBytes } from 'node:crypto'
import type { Trust } from '@baton/shared/crypto/authority-keys'
import type { ProcessInstance } from '@baton/shared/crypto/session-proof'
import type { NodeCertificate } from '@baton/shared/crypto/statement-types'
import type { ClusterId, NodeId } from '@baton/shared/ids'
import { LIMITS } from '@baton/shared/limits'
import type { Clock } from '@baton/shared/ports/clock'
import type {
  LinkCloseReason,
  LinkedPeer,
  MissingLink,
  PeerAddress,
  PeerLinks,
  PeerLinksHandler,
  ProbeResult,
} from '@baton/shared/ports/peer-links'
import type { Traffic } from '@baton/shared/protocol/flow'
import { PEER_PROTOCOL } from '@baton/shared/protocol/peer'
import type { ProtocolRange } from '@baton/shared/protocol/versions'
import type { TlsIdentity } from '../identity/load-identity.ts'
import type { Admission, Objection } from './peer-links/admission.ts'
import {
  ANSWER_MS,
  HAND_OVER_MS,
  HANDSHAKE_MS,
  LOOKS_PER_SILENCE,
  PROBE_MS,
  PROGRESS_MS,
  STRANGERS_MAX,
} from './peer-links/constants.ts'
import { Dialer } from './peer-links/dialer.ts'
import { type Earlier, earlierThan, type Newcomer } from './peer-links/earlier.ts'
import { type Inbound, type InboundOptions, inboundLinks } from './peer-links/inbound.ts'
import { Link, type LinkHandler, type OpenedSocket } from './peer-links/link.ts'
import { type DialOptions, type DialResult, dial, handOver, type LinkRequest } from './peer-links/outbound.ts'
import { probeAddress } from './peer-links/probe.ts'
import { Route } from './peer-links/route.ts'
import { type TwinAnswer, TwinQuestions } from './peer-links/twin-questions.ts'
import { type Detours, type ProxyOf, type Way, wayTo } from './peer-links/way.ts'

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
  /** ID2, ID8: why a certificate is refused although it verifies, or null. Default: never refused. */
  readonly objection?: (certificate: NodeCertificate) => Objection | null
  readonly answer?: InboundOptions['answer']
  /** ID9: identifies this process of the node. Without it, nothing is sent about the process, and the newest link of a pair wins. */
  readonly instance?: () => ProcessInstance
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
}

export interface Outside {
  /** The cluster of this node. Its nodes connect to each other directly. */
  readonly cluster: ClusterId
  /** RL1: other members cannot connect to this node. */
  readonly isDialOnly: boolean
  readonly proxyOf: ProxyOf
  readonly detours: Detours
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
  readonly #routes = new Map<NodeId, Route>()
  readonly #dialers = new Map<NodeId, Dialer>()
  readonly #handedOverAt = new WeakMap<Route, number>()
  readonly #questions: TwinQuestions
  readonly #series = randomBytes(12).toString('base64url')
  #attempts = 0
  #asked = 0
  #peers: ReadonlyMap<NodeId, PeerAddress>
  #tls: TlsIdentity
  #running = false
  #looking: NodeJS.Timeout | undefined

  constructor(options: PeerLinksOptions) {
    this.#options = options
    this.#tls = options.tls
    this.#peers = new Map()
    this.setPeers(options.peers)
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
      isClosedTo: (cluster) => this.#isClosedTo(cluster),
      onRequest: (node, { asks, isDialOnly }) => {
        this.#routes.get(node)?.heard(isDialOnly)
        if (asks) this.#routes.get(node)?.asked()
        // The peer may have stopped to dial by itself.
        if (asks) this.#dialers.get(node)?.dial()
      },
      hasRoomFor: (certificate) => this.#hasRoomFor(certificate),
      instance: () => options.instance?.() ?? null,
      earlier: (node, newcomer) => this.#earlier(node, newcomer),
      answer: options.answer,
      onAddress: (node, statement) => options.handler.onAddress?.(node, statement),
      onStatements: async (statements) => (await options.handler.onStatements?.(statements)) ?? false,
      onOpened: (opened) => this.#opened(opened),
      onRefused: (refused) => options.handler.onRefused(refused),
    })
    this.#questions = new TwinQuestions({
      peers: () => this.#peers,
      silent: (node) => this.#routes.get(node)?.waits === true && !this.#links.has(node),
      ask: (peer, signal) => this.#ask(peer, signal),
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
    this.#options.outside?.detours.show(tls)
  }

  async start(): Promise<void> {
    await this.#inbound.start()
    this.#running = true
    this.#options.outside?.detours.start({
      onCall: (connection, relay) => this.#inbound.take(connection, relay),
      onChange: () => this.#dialAll(),
    })
    this.#look()
    this.setPeers(this.#peers)
    if (this.#options.instance !== undefined) this.#questions.start()
  }

  async stop(why?: string): Promise<void> {
    this.#questions.stop()
    if (!this.#running) return
    this.#running = false
    clearTimeout(this.#looking)
    for (const dialer of this.#dialers.values()) dialer.stop()
    this.#dialers.clear()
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

  whyMissing(node: NodeId): MissingLink | null {
    return this.#links.has(node) ? null : (this.#routes.get(node)?.whyMissing() ?? null)
  }

  open() {
    return [...this.#links.values()].map((link) => link.peer)
  }

  setPeers(peers: ReadonlyMap<NodeId, PeerAddress>): void {
    const gone = [...this.#peers.keys()].filter((node) => !peers.has(node))
    this.#peers = new Map(peers)
    this.#options.outside?.detours.setPeers(this.#peers)
    for (const node of gone) {
      this.#dialers.get(node)?.stop()
      this.#dialers.delete(node)
      this.#routes.delete(node)
      this.#links.get(node)?.close('removed')
    }
    for (const node of peers.keys()) {
      if (node === this.#options.self) continue
      const route = this.#routes.get(node) ?? this.#routeTo(node)
      this.#routes.set(node, route)
      if (this.#running && !this.#dialers.has(node)) this.#dialers.set(node, this.#dialerOf(node, route))
    }
    this.#dialAll()
  }

  terminate(node: NodeId): void {
    this.#links.get(node)?.close('terminated')
  }

  /** RL6: a connection through a relay would only show that the relay listens. */
  async probe(node: NodeId, timeoutMs: number = PROBE_MS): Promise<ProbeResult> {
    const peer = this.#peers.get(node)
    if (peer === undefined) return 'timeout'
    const direct = probeAddress(peer.address, timeoutMs)
    const relay = this.#routes.get(node)?.lastRelay ?? null
    const ended = relay === null ? undefined : this.#options.outside?.detours.hasEnded(node, relay, timeoutMs)
    if (ended === undefined) return direct
    const told = ended.then((hasEnded) => (hasEnded ? 'refused' : direct))
    return Promise.race([told, direct.then((result) => (result === 'timeout' ? told : result))])
  }

  /** It follows the policies of the members. */
  #silentMs(): number {
    return this.#options.silentMs ?? LIMITS.linkSilentMs
  }

  #isOutside(cluster: ClusterId): boolean {
    return (this.#options.outside?.cluster ?? cluster) !== cluster
  }

  #isClosedTo(cluster: ClusterId): boolean {
    return this.#options.outside?.isDialOnly === true && this.#isOutside(cluster)
  }

  /** A route lives only as long as its node is a peer. */
  #routeTo(node: NodeId): Route {
    const { self, outside } = this.#options
    const peer = () => this.#peers.get(node)!
    return new Route({
      isLower: self < node,
      isClosedToPeer: () => this.#isClosedTo(peer().cluster),
      isSaidClosed: () => peer().dialOnly === true && this.#isOutside(peer().cluster),
      link: () => this.#links.get(node),
      direct: () => wayTo(peer().address, this.#isOutside(peer().cluster) ? outside?.proxyOf(peer().address) : null),
      relays: () => outside?.detours.waysTo(node) ?? [],
    })
  }

  #dialerOf(node: NodeId, route: Route): Dialer {
    return new Dialer({
      wanted: () => route.wanted(),
      attempt: (way, signal, mayAsk) =>
        this.#dial(node, way, signal, () => (mayAsk() ? this.#requestLink(node) : null)),
      onOpened: (opened) => this.#opened(opened),
      onRefused: (refused) => this.#options.handler.onRefused(refused),
    })
  }

  #dialAll(): void {
    for (const dialer of this.#dialers.values()) dialer.dial()
  }

  /** RL5: watches the links that have another way. */
  #look(): void {
    this.#looking = setTimeout(() => this.#look(), this.#silentMs() / LOOKS_PER_SILENCE).unref()
    for (const [node, link] of this.#links) {
      if (link.peer.relay === undefined && !this.#options.outside?.detours.waysTo(node).length) continue
      link.look()
      this.#dialers.get(node)?.dial()
    }
  }

  /** ID9: asks on every way at once. The first answer of the peer itself counts. */
  async #ask(node: NodeId, stopped: AbortSignal): Promise<DialResult> {
    const answered = new AbortController()
    const stop = () => answered.abort()
    stopped.addEventListener('abort', stop, { once: true })
    const question = () => ({ kind: 'question', ownAddress: this.#options.ownAddress?.() }) as const
    const asked = (this.#routes.get(node)?.ways() ?? []).map(async (way) => {
      const answer = await this.#dial(node, way, answered.signal, question)
      if (answer.result !== 'no-twin' && (answer.result !== 'refused' || answer.refused.by === 'us')) throw answer
      return answer
    })
    const answer = await Promise.any(asked).catch(() => ({ result: 'unreachable' }) as const)
    stopped.removeEventListener('abort', stop)
    stop()
    return answer
  }

  async #dial(node: NodeId, way: Way, signal: AbortSignal, request: () => LinkRequest | null): Promise<DialResult> {
    const [peer, route] = [this.#peers.get(node), this.#routes.get(node)]
    if (peer === undefined || route === undefined) return { result: 'unreachable' }
    const { protocol = PEER_PROTOCOL, instance } = this.#options
    const own = { tls: this.#tls, instance: instance?.() ?? null, isDialOnly: this.#isClosedTo(peer.cluster) }
    const onDialOnly = (isDialOnly: boolean) => route.heard(isDialOnly)
    const result = await dial({
      ...own,
      node,
      peer,
      way,
      admission: this.#admission,
      protocol,
      request,
      onDialOnly,
      signal,
    })
    if (!signal.aborted && this.#routes.get(node) === route) route.attempted(way, result)
    if (result.result === 'refused' && result.refused.reason === 'unknown-member' && result.refused.by === 'them') {
      await this.#handOver(route, { node, peer, way, signal })
    }
    return result
  }

  /** MB42: at most once in `HAND_OVER_MS`, because a peer may refuse whatever it gets. */
  async #handOver(route: Route, to: Pick<DialOptions, 'node' | 'peer' | 'way' | 'signal'>): Promise<void> {
    const now = performance.now()
    if (now - (this.#handedOverAt.get(route) ?? -HAND_OVER_MS) < HAND_OVER_MS) return
    this.#handedOverAt.set(route, now)
    await handOver({ ...to, tls: this.#tls, admission: this.#admission }, this.#options.statements?.() ?? [])
  }

  /** RL5: a request that replaces an open link is announced there. */
  #requestLink(node: NodeId): LinkRequest {
    const attempt = { series: this.#series, number: ++this.#attempts }
    this.#links.get(node)?.announce(attempt)
    return { kind: 'link', attempt }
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
    }
    const { progressMs = PROGRESS_MS } = this.#options
    const link = new Link(opened, handler, { silentMs: () => this.#silentMs(), progressMs })
    this.#links.set(node, link)
    this.#routes.get(node)?.opened(link)
    this.#options.handler.onOpen(opened.peer)
    link.begin()
  }

  #closed(link: Link, reason: LinkCloseReason, said: string): void {
    const { node } = link.peer
    if (this.#links.get(node) === link) this.#links.delete(node)
    this.#routes.get(node)?.closed(link, reason)
    this.#dialers.get(node)?.linkClosed()
    this.#options.handler.onClose(node, reason, said)
    if (reason !== 'replaced') this.#dialers.get(node)?.dial()
  }
}
