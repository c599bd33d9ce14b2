/** Everything that a node begins towards its peers: links, questions and probes, each on the ways that the `Route` to that peer allows. */

import { randomBytes } from 'node:crypto'
import type { ClusterId, NodeId } from '@baton/shared/base/ids'
import type { KnockResult } from '@baton/shared/core/node/io'
import type { ProcessInstance } from '@baton/shared/formats/statements/session-proof'
import type { LinkCloseReason, PeerAddress, ProbeResult, RefusedLink } from '@baton/shared/wire/peer-links'
import type { TlsIdentity } from '../../../platform/sockets/tls-options.ts'
import { HAND_OVER_MS } from './constants.ts'
import { Dialer } from './dialer.ts'
import type { Link, OpenedSocket } from './link.ts'
import { type DialOptions, type DialResult, dial, handOver, type LinkRequest } from './outbound.ts'
import { knockAt, probeAddress } from './probe.ts'
import { Route } from './route.ts'
import { type Detours, type ProxyOf, type Way, wayTo } from './way.ts'

export interface Outside {
  /** The cluster of this node. Its nodes connect to each other directly. */
  readonly cluster: ClusterId
  /** RL1: other members cannot connect to this node. */
  readonly isDialOnly: boolean
  readonly proxyOf: ProxyOf
  readonly detours: Detours
}

export interface DialingOptions extends Pick<DialOptions, 'tls' | 'admission' | 'protocol'> {
  readonly outside: Outside | undefined
  readonly instance: () => ProcessInstance
  readonly ownAddress: () => string | undefined
  readonly statements: () => readonly string[]
  /** The open link with a peer. */
  readonly link: (node: NodeId) => Link | undefined
  readonly onOpened: (opened: OpenedSocket) => void
  readonly onRefused: (refused: RefusedLink) => void
}

export class Dialing {
  readonly #options: DialingOptions
  readonly #routes = new Map<NodeId, Route>()
  readonly #dialers = new Map<NodeId, Dialer>()
  readonly #handedOverAt = new WeakMap<Route, number>()
  /** The open questions about twins, each with the instance that it names. */
  readonly #questions = new Set<{ readonly node: NodeId; readonly instance: ProcessInstance }>()
  readonly #series = randomBytes(12).toString('base64url')
  #attempts = 0
  #peers: ReadonlyMap<NodeId, PeerAddress> = new Map()
  #tls: TlsIdentity
  #running = false

  constructor(options: DialingOptions) {
    this.#options = options
    this.#tls = options.tls
  }

  get peers(): ReadonlyMap<NodeId, PeerAddress> {
    return this.#peers
  }

  routeTo(node: NodeId): Route | undefined {
    return this.#routes.get(node)
  }

  /** Questions need no start. */
  start(): void {
    this.#running = true
    this.setPeers(this.#peers)
  }

  stop(): void {
    this.#running = false
    for (const dialer of this.#dialers.values()) dialer.stop()
    this.#dialers.clear()
  }

  show(tls: TlsIdentity): void {
    this.#tls = tls
  }

  /** Returns the nodes that are peers no more. */
  setPeers(peers: ReadonlyMap<NodeId, PeerAddress>): readonly NodeId[] {
    const gone = [...this.#peers.keys()].filter((node) => !peers.has(node))
    this.#peers = new Map(peers)
    this.#options.outside?.detours.setPeers(this.#peers)
    for (const node of gone) {
      this.#dialers.get(node)?.stop()
      this.#dialers.delete(node)
      this.#routes.delete(node)
    }
    for (const node of peers.keys()) {
      if (node === this.#options.admission.self) continue
      const route = this.#routes.get(node) ?? this.#newRoute(node)
      this.#routes.set(node, route)
      if (this.#running && !this.#dialers.has(node)) this.#dialers.set(node, this.#dialerOf(node, route))
    }
    this.dialAll()
    return gone
  }

  /** Begins an attempt if one is wanted and due. */
  dial(node: NodeId): void {
    this.#dialers.get(node)?.dial()
  }

  dialAll(): void {
    for (const dialer of this.#dialers.values()) dialer.dial()
  }

  /** A peer has asked for a link, or about twins. */
  requested(node: NodeId, { asks, isDialOnly }: { readonly asks: boolean; readonly isDialOnly: boolean }): void {
    this.#routes.get(node)?.heard(isDialOnly)
    if (!asks) return
    this.#routes.get(node)?.asked()
    // The peer may have stopped to dial by itself.
    this.dial(node)
  }

  linkClosed(link: Link, reason: LinkCloseReason): void {
    this.#routes.get(link.peer.node)?.closed(link, reason)
    this.#dialers.get(link.peer.node)?.linkClosed()
  }

  /** RL6: a connection through a relay would only show that the relay listens. */
  async probe(node: NodeId, timeoutMs: number): Promise<ProbeResult> {
    const peer = this.#peers.get(node)
    if (peer === undefined) return 'timeout'
    const direct = probeAddress(peer.address, timeoutMs)
    const relay = this.#routes.get(node)?.lastRelay ?? null
    const ended = relay === null ? undefined : this.#options.outside?.detours.hasEnded(node, relay, timeoutMs)
    if (ended === undefined) return direct
    const told = ended.then((hasEnded) => (hasEnded ? 'refused' : direct))
    return Promise.race([told, direct.then((result) => (result === 'timeout' ? told : result))])
  }

  /** EL14: only where this node would connect directly. */
  async knock(node: NodeId, timeoutMs: number): Promise<KnockResult> {
    const peer = this.#peers.get(node)
    if (peer === undefined) return 'unknown'
    const isIndirect = this.#isOutside(peer.cluster) && (peer.dialOnly || this.#options.outside?.proxyOf(peer.address))
    return isIndirect ? 'unknown' : knockAt(peer.address, timeoutMs)
  }

  #isOutside(cluster: ClusterId): boolean {
    return (this.#options.outside?.cluster ?? cluster) !== cluster
  }

  /** RL1: whether the nodes of that cluster cannot connect to this one. */
  isClosedTo(cluster: ClusterId): boolean {
    return this.#options.outside?.isDialOnly === true && this.#isOutside(cluster)
  }

  /** A route lives only as long as its node is a peer. */
  #newRoute(node: NodeId): Route {
    const { admission, outside, link } = this.#options
    const peer = () => this.#peers.get(node)!
    return new Route({
      isLower: admission.self < node,
      isClosedToPeer: () => this.isClosedTo(peer().cluster),
      isSaidClosed: () => peer().dialOnly === true && this.#isOutside(peer().cluster),
      link: () => link(node),
      direct: () => wayTo(peer().address, this.#isOutside(peer().cluster) ? outside?.proxyOf(peer().address) : null),
      relays: () => outside?.detours.waysTo(node) ?? [],
    })
  }

  #dialerOf(node: NodeId, route: Route): Dialer {
    return new Dialer({
      wanted: () => route.wanted(),
      attempt: (way, signal, mayAsk) =>
        this.#attempt(node, way, signal, () => (mayAsk() ? this.#requestLink(node) : null)),
      onOpened: this.#options.onOpened,
      onRefused: this.#options.onRefused,
    })
  }

  /** ID9: a stall changes the id. If a link with the new id overtook a question with the old one, the peer would see two processes. */
  instanceFor(peer: NodeId | undefined): ProcessInstance {
    return [...this.#questions].find(({ node }) => node === peer)?.instance ?? this.#options.instance()
  }

  /** ID9: asks on every way at once. The first answer of the peer itself counts. */
  async ask(node: NodeId, stopped: AbortSignal): Promise<DialResult> {
    const open = { node, instance: this.instanceFor(node) }
    this.#questions.add(open)
    const answered = new AbortController()
    const stop = () => answered.abort()
    stopped.addEventListener('abort', stop, { once: true })
    const question = () => ({ kind: 'question', ownAddress: this.#options.ownAddress() }) as const
    const asked = (this.#routes.get(node)?.ways() ?? []).map(async (way) => {
      const answer = await this.#attempt(node, way, answered.signal, question)
      if (answer.result !== 'no-twin' && (answer.result !== 'refused' || answer.refused.by === 'us')) throw answer
      return answer
    })
    const answer = await Promise.any(asked).catch(() => ({ result: 'unreachable' }) as const)
    this.#questions.delete(open)
    stopped.removeEventListener('abort', stop)
    stop()
    return answer
  }

  async #attempt(node: NodeId, way: Way, signal: AbortSignal, request: () => LinkRequest | null): Promise<DialResult> {
    const [peer, route] = [this.#peers.get(node), this.#routes.get(node)]
    if (peer === undefined || route === undefined) return { result: 'unreachable' }
    const { protocol, admission } = this.#options
    const own = { tls: this.#tls, instance: this.instanceFor(node), isDialOnly: this.isClosedTo(peer.cluster) }
    const onDialOnly = (isDialOnly: boolean) => route.heard(isDialOnly)
    const result = await dial({
      ...own,
      node,
      peer,
      way,
      admission,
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
    await handOver({ ...to, tls: this.#tls, admission: this.#options.admission }, this.#options.statements())
  }

  /** RL5: a request that replaces an open link is announced there. */
  #requestLink(node: NodeId): LinkRequest {
    const attempt = { series: this.#series, number: ++this.#attempts }
    this.#options.link(node)?.announce(attempt)
    return { kind: 'link', attempt }
  }
}
