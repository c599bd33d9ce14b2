/**
 * Links between hosts: reliable and in order, as `wire/peer-links.ts` promises. A cut link closes at both ends at
 * once. A clogged link stays open, and its messages arrive when it flows again. Closing a link loses the messages in
 * transit, unless they are taken late (`cut`). If a node has two copies, each peer is linked with one of them. Cuts and clogs go by node name, so they
 * affect both copies. A link that crosses a `SiteWire` runs the real flow control, so its order holds within each lane.
 */

import type { NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { trafficOf } from '@baton/shared/core/node/peers/traffic'
import type { LinkWidth, PeerMessage } from '@baton/shared/formats/peer-messages'
import { Flow } from '@baton/shared/wire/flow'
import { decodePeer } from '@baton/shared/wire/peer-codec'
import { encodePeer } from '../whole-forms.ts'
import type { Host } from './host.ts'
import type { Schedule } from './schedule.ts'
import type { SiteWire } from './site-wire.ts'

interface Link {
  readonly ends: readonly [Host, Host]
  open: boolean
  /** It has closed, and the ends still take what was in transit, as a daemon does that is busy with an earlier message. */
  isLate?: boolean
  /** When the last message of each end arrives. The next one never arrives earlier. */
  readonly arrival: [number, number]
  /** Messages that wait while a direction is clogged, by the end that sent them. */
  readonly waiting: readonly [(() => void)[], (() => void)[]]
  /** The flow control of each end; empty if the link crosses no wire. */
  readonly flows: Flow[]
}

/**
 * Unreliable links: messages are lost, duplicated or reordered while the link stays open. The core is promised better
 * links (`wire/peer-links.ts`), so only safety is checked under these faults.
 */
export interface Adversity {
  readonly loss: number
  readonly duplication: number
  readonly reordering: number
}

/** Two copies of a node, and the places whose messages to this name reach the second copy. */
export interface Twins {
  readonly first: Host
  readonly second: Host
  readonly reachedFrom: ReadonlySet<string>
}

/** A path that loses frames above `bytes`. */
interface SmallFrames {
  readonly bytes: number
  readonly silenceMs: number
}

/** Until a node dials again. */
const REDIAL_MS = 500
/** Until TCP sends a lost packet again. The messages behind it wait. */
const RESEND_MS = 200

export interface LinksPorts {
  readonly schedule: Schedule
  readonly wire: SiteWire | null
  /** Every message goes through the real codec, so a message that cannot be encoded does not arrive. */
  readonly codec: boolean
  readonly latencyMs: () => number
  /** Draws from [0, 1) for the faults of unreliable links. */
  readonly draw: () => number
  /** Whether both ends take a link with each other. */
  readonly admits: (a: Host, b: Host) => boolean
  readonly opened: (host: Host, peer: Host) => void
  readonly closed: (host: Host, peer: Host) => void
  readonly arrived: (host: Host, from: NodeId, message: PeerMessage) => void
}

export class Links {
  readonly #ports: LinksPorts
  readonly #links = new Map<string, Link>()
  readonly #cut = new Set<string>()
  /** Clogged directions, as `from>to`. */
  readonly #clogged = new Set<string>()
  /** The last fault that made each link swallow, until it is mended. */
  readonly #swallowing = new Map<string, object>()
  readonly #smallFrames = new Map<string, SmallFrames>()
  /** The paths for small frames whose fault has shown, because they have held up a frame, and their ends. */
  readonly stalled = new Map<SmallFrames, readonly Host[]>()
  adversity: Adversity | null = null
  /** The share of packets that are lost, and sent again. */
  loss = 0
  /** Names that two hosts share. */
  readonly #twins = new Map<NodeId, Twins>()
  /** A message to several peers is encoded and decoded once. */
  #carried: { readonly message: PeerMessage; readonly arrives: PeerMessage } | null = null

  constructor(ports: LinksPorts) {
    this.#ports = ports
  }

  isCut(a: string, b: string): boolean {
    return this.#cut.has(pair(a, b))
  }

  /** True when a connection attempt gets neither an answer nor a refusal and times out. */
  isSilent(a: string, b: string): boolean {
    return this.isCut(a, b) || this.#isClogged(a, b) || this.#isClogged(b, a)
  }

  isOpen(a: string, b: string): boolean {
    return this.#links.has(pair(a, b))
  }

  peersOf(host: Host): readonly Host[] {
    const peers: Host[] = []
    for (const { ends } of this.#links.values())
      if (ends.includes(host)) peers.push(ends[0] === host ? ends[1] : ends[0])
    return peers
  }

  /** True when a message would arrive soon. */
  flows(a: string, b: string): boolean {
    return this.#links.has(pair(a, b)) && !this.#isClogged(a, b) && !this.#isClogged(b, a)
  }

  /** Links each peer with the copy that it reaches, and closes its link to the other copy. */
  route(twins: Twins, peers: Iterable<Host>): void {
    const { first, second } = twins
    this.#twins.set(second.node, twins)
    for (const peer of peers) {
      const reached = this.#reached(peer, first)
      this.close(peer, reached === first ? second : first)
      this.open(peer, reached)
    }
  }

  open(a: Host, b: Host): void {
    if (a.node === b.node || !a.alive || !b.alive || this.isSilent(a.node, b.node)) return
    if (this.#reached(a, b) !== b || this.#reached(b, a) !== a) return
    if (this.#smallFrames.size > 0 && !this.#passes(a, b, LIMITS.linkTrialBytes)) return
    const key = pair(a.place, b.place)
    if (this.#links.has(key) || !this.#ports.admits(a, b)) return
    const link: Link = { ends: [a, b], open: true, arrival: [0, 0], waiting: [[], []], flows: [] }
    const { wire } = this.#ports
    if (wire?.joins(a, b) === true) link.flows.push(this.#flowOf(link, 0, wire), this.#flowOf(link, 1, wire))
    this.#links.set(key, link)
    this.#ports.opened(a, b)
    this.#ports.opened(b, a)
  }

  close(a: Host, b: Host): void {
    const key = pair(a.place, b.place)
    const link = this.#links.get(key)
    if (link === undefined) return
    link.open = false
    this.#links.delete(key)
    for (const [host, peer] of [link.ends, [link.ends[1], link.ends[0]]] as const) {
      if (!host.alive) continue
      this.#ports.closed(host, peer)
      // EL1: it tries its other links with the next ping.
      if (this.#smallFrames.size > 0) for (const other of this.peersOf(host)) this.#tryAfter(1, host, other)
    }
  }

  renew(): void {
    const ends = [...this.#links.values()].map((link) => link.ends)
    for (const [a, b] of ends) this.close(a, b)
    for (const [a, b] of ends) this.open(a, b)
  }

  /** @param late the messages in transit arrive after the end of the link */
  cut(a: Host, b: Host, late = false): void {
    const [one, other] = [this.#reached(b, a), this.#reached(a, b)]
    const link = this.#links.get(pair(one.place, other.place))
    if (late && link !== undefined) link.isLate = true
    this.#cut.add(pair(a.node, b.node))
    this.close(one, other)
  }

  /** Nothing arrives, and nothing tells the ends so. They close the link after `silenceMs` (EL1), unless it was mended by then. */
  swallow(a: Host, b: Host, silenceMs: number, isOneWay = false): void {
    const key = pair(a.node, b.node)
    const fault = {}
    this.#swallowing.set(key, fault)
    this.clog(a, b)
    if (!isOneWay) this.clog(b, a)
    this.#ports.schedule.after(silenceMs, () => {
      if (this.#swallowing.get(key) === fault) this.cut(a, b)
    })
  }

  passSmallFrames(a: Host, b: Host, path: SmallFrames): void {
    const key = pair(a.node, b.node)
    this.#smallFrames.set(key, path)
    // EL1: an open link repeats its trial, at the latest then.
    this.#tryAfter(LIMITS.linkTrialPings, a, b)
  }

  #tryAfter(pings: number, a: Host, b: Host): void {
    const key = pair(a.node, b.node)
    const path = this.#smallFrames.get(key)
    if (path === undefined) return
    this.#ports.schedule.after((pings * path.silenceMs) / 3, () => {
      const fails = this.#smallFrames.get(key) === path && !this.#passes(a, b, LIMITS.linkTrialBytes)
      if (fails && this.isOpen(a.node, b.node)) this.#stall(a, b, path)
    })
  }

  #passes(a: Host, b: Host, bytes: number): boolean {
    return bytes <= (this.#smallFrames.get(pair(a.node, b.node))?.bytes ?? bytes)
  }

  /** The link stands from here on, until it closes. Then its ends try a new one. */
  #stall(from: Host, to: Host, path: SmallFrames): void {
    const key = pair(from.node, to.node)
    if (this.#isClogged(from.node, to.node)) return
    this.clog(from, to)
    this.stalled.set(path, [from, to])
    this.#ports.schedule.after(path.silenceMs, () => {
      if (this.#smallFrames.get(key) !== path) return
      this.close(from, to)
      this.#clogged.delete(`${from.node}>${to.node}`)
      this.#ports.schedule.after(REDIAL_MS, () => this.open(from, to))
    })
  }

  /** Messages from `from` to `to` wait. The other direction still flows. */
  clog(from: Host, to: Host): void {
    this.#clogged.add(`${from.node}>${to.node}`)
  }

  /** Ends a cut, and clogs in both directions. */
  mend(a: Host, b: Host): void {
    this.#cut.delete(pair(a.node, b.node))
    this.#swallowing.delete(pair(a.node, b.node))
    this.#smallFrames.delete(pair(a.node, b.node))
    this.#clogged.delete(`${a.node}>${b.node}`)
    this.#clogged.delete(`${b.node}>${a.node}`)
    const [one, other] = [this.#reached(b, a), this.#reached(a, b)]
    const link = this.#links.get(pair(one.place, other.place))
    if (link !== undefined) for (const waiting of link.waiting) for (const arrive of waiting.splice(0)) arrive()
    this.open(one, other)
  }

  send(from: Host, to: NodeId, message: PeerMessage): void {
    const link = this.linkOf(from, to)
    if (link === undefined) return
    const path = this.#smallFrames.size === 0 ? undefined : this.#smallFrames.get(pair(from.node, to))
    if (path !== undefined && encodePeer(message).length > path.bytes) {
      this.#stall(from, link.ends[1 - link.ends.indexOf(from)]!, path)
    }
    const flow = link.flows[link.ends.indexOf(from)]
    if (flow !== undefined) {
      flow.send(
        encodePeer(message),
        trafficOf(from.state.guard, to, message, (input) => from.feed(input)),
      )
      return
    }
    const arrives = this.#carry(message)
    this.#say(link, from, (receiver) => this.#ports.arrived(receiver, from.node, arrives))
  }

  reaches(from: Host, to: NodeId): boolean {
    return this.linkOf(from, to) !== undefined
  }

  width(from: Host, to: NodeId): LinkWidth | null {
    const link = this.linkOf(from, to)
    const width = link?.flows[link.ends.indexOf(from)]?.width ?? null
    const peer = link?.ends[1 - link.ends.indexOf(from)]
    return width && { ...width, site: peer!.site }
  }

  /** Carries something that is not a peer message, under the same faults but without the codec. */
  carry(from: Host, to: NodeId, arrive: (receiver: Host) => void): void {
    const link = this.linkOf(from, to)
    if (link !== undefined) this.#say(link, from, arrive)
  }

  #flowOf(link: Link, end: 0 | 1, wire: SiteWire): Flow {
    const { schedule, arrived } = this.#ports
    const [host, peer] = [link.ends[end], link.ends[1 - end]!]
    const receive = (packet: Uint8Array) => {
      if (!link.flows[1 - end]!.receive(packet)) throw new Error(`${host.node} has broken the flow control`)
    }
    return new Flow({
      now: () => schedule.now,
      progressMs: host.state.config.election.heartbeatMs,
      lateMs: () => host.slowness.processorMs,
      write: (packet) => {
        const readAt = wire.cross(host, peer, packet.length, schedule.now) + peer.slowness.processorMs
        link.arrival[end] = Math.max(link.arrival[end], readAt)
        this.#carryOver(link, host, () => receive(packet), false)
      },
      onFrame: (frame) => arrived(host, peer.node, decoded(frame)),
      onArriving: (lane) => host.feed({ kind: 'arriving', peer: peer.node, lane }),
    })
  }

  #say(link: Link, from: Host, arrive: (receiver: Host) => void): void {
    const { adversity } = this
    const { draw } = this.#ports
    if (adversity !== null && draw() < adversity.loss) return
    this.#carryOver(link, from, arrive, adversity !== null && draw() < adversity.reordering)
    if (adversity !== null && draw() < adversity.duplication) this.#carryOver(link, from, arrive, true)
  }

  #carryOver(link: Link, from: Host, arrived: (receiver: Host) => void, outOfOrder: boolean): void {
    const end = link.ends[0] === from ? 0 : 1
    const receiver = link.ends[1 - end]!
    const { schedule, draw } = this.#ports
    const soonest = this.#arrivalOf(from, receiver) + (outOfOrder ? 20 * draw() : 0)
    const at = outOfOrder ? soonest : Math.max(soonest, link.arrival[end])
    if (!outOfOrder) link.arrival[end] = at
    const { life } = receiver
    const arrive = () => {
      const isClogged = this.#isClogged(from.node, receiver.node)
      if (!link.open && link.isLate) {
        // A stream has no gaps: after the first message that is lost, none arrives.
        const isUnbroken = !isClogged && link.waiting[end].length === 0
        link.isLate = isUnbroken && receiver.life === life && this.linkOf(from, receiver.node) === undefined
      }
      if (!link.open && !link.isLate) return
      if (isClogged) link.waiting[end].push(arrive)
      else if (receiver.alive) arrived(receiver)
    }
    schedule.after(at - schedule.now, arrive)
  }

  #arrivalOf(from: Host, to: Host): number {
    const { schedule, latencyMs, draw } = this.#ports
    const loss =
      this.loss + (from.cluster === to.cluster ? from.clusterLoss + to.clusterLoss : from.uplinkLoss + to.uplinkLoss)
    const lostMs = loss > 0 && draw() < loss ? RESEND_MS : 0
    return schedule.now + latencyMs() + from.slowness.linkMs + to.slowness.linkMs + lostMs
  }

  /** How long a ping would take now. It waits behind what the link is carrying. */
  pingMs(a: Host, b: Host): number {
    const { now } = this.#ports.schedule
    const link = this.linkOf(a, b.node)!
    const ways = link.ends.map((from, end) => Math.max(this.#arrivalOf(from, link.ends[1 - end]!), link.arrival[end]!))
    return ways[0]! + ways[1]! - 2 * now + (a.slowness.processorMs + b.slowness.processorMs) / 4
  }

  /** The copy of `to` that `from` reaches. */
  #reached(from: Host, to: Host): Host {
    if (this.#twins.size === 0) return to
    const twins = this.#twins.get(to.node)
    if (twins === undefined) return to
    return twins.reachedFrom.has(from.place) ? twins.second : twins.first
  }

  linkOf(from: Host, to: NodeId): Link | undefined {
    const twins = this.#twins.size === 0 ? undefined : this.#twins.get(to)
    return this.#links.get(pair(from.place, twins?.reachedFrom.has(from.place) ? twins.second.place : to))
  }

  #isClogged(from: string, to: string): boolean {
    return this.#clogged.size > 0 && this.#clogged.has(`${from}>${to}`)
  }

  #carry(message: PeerMessage): PeerMessage {
    if (!this.#ports.codec) return message
    if (this.#carried?.message === message) return this.#carried.arrives
    this.#carried = { message, arrives: decoded(encodePeer(message)) }
    return this.#carried.arrives
  }
}

function decoded(frame: Uint8Array): PeerMessage {
  const read = decodePeer(frame)
  if (!read.ok) throw new Error(read.why)
  return read.message
}

export function pair(a: string, b: string): string {
  return a < b ? `${a}|${b}` : `${b}|${a}`
}
