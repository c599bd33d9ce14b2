/** RL1, RL5: how this node reaches one peer. It knows which of the two dials, which ways are worth an attempt, and why there is no link. */
import { pauseAfter } from '@baton/shared/base/backoff'
import type { LinkCloseReason, MissingLink } from '@baton/shared/wire/peer-links'
import { ASK_MS } from './constants.ts'
import type { WantedWay } from './dialer.ts'
import type { Link } from './link.ts'
import type { DialResult } from './outbound.ts'
import type { Way } from './way.ts'

export interface RoutePorts {
  /** This node has the lower id. */
  readonly isLower: boolean
  /** The peer cannot connect to this node. */
  readonly isClosedToPeer: () => boolean
  /** What the configuration or an address statement says. It may be outdated. */
  readonly isSaidClosed: () => boolean
  readonly link: () => Link | undefined
  readonly direct: () => Way
  readonly relays: () => readonly Way[]
}

/** A peer that only dials is tried this seldom, in case that has changed. */
const DOUBT_MS = 10_000
/** Between attempts to replace a link through a relay by a direct one. */
const RETURN_EVERY_MS = 2_000
/** A link stays at its relay for a time that doubles with each direct link that lasts less than `mostMs`. */
const HOLD = { firstMs: 2_000, mostMs: 60_000 } as const
/** For this long, a relay that has failed comes after the others. */
const SHUNNED_MS = 60_000
/** A sign of life counts until two questions about twins have failed to renew it. */
const SIGN_MS = 2.5 * ASK_MS

const FIREWALL = 'baton network firewall prints the rules'
const ITS_PORT = `the other side runs, but its peer port is closed to this side. Open the port, or set links.dialOnly there; ${FIREWALL}`
const OWN_PORT = `the other side runs, but does not reach the peer port of this side. Open the port, or set links.dialOnly here; ${FIREWALL}`
const NO_RELAY =
  'both sides only dial, and no relay has both. Check that a relay of links.relays runs, and that the other side does'

export class Route {
  readonly #ports: RoutePorts
  /** What the peer itself has said last about being closed to this node. */
  #isClosed: boolean | null = null
  /** When each relay has failed last. */
  readonly #failedAt = new Map<string, number>()
  #briefLinks = 0
  #openedAt = 0
  #sign: (MissingLink & { readonly at: number }) | null = null
  /** The relay of the last link; null if that was direct. */
  lastRelay: string | null = null

  constructor(ports: RoutePorts) {
    this.#ports = ports
  }

  /** Whether this node must wait for the peer to dial. The lower id dials, unless the higher one only dials. So two links never cross. */
  get waits(): boolean {
    return this.#ports.isLower ? this.#isPeerClosed : !this.#ports.isClosedToPeer()
  }

  /** For a question, which either side may ask. */
  ways(): readonly Way[] {
    return [...(this.#isPeerClosed ? [] : [this.#ports.direct()]), ...this.#relays()]
  }

  wanted(): readonly WantedWay[] {
    const { isLower, link, direct } = this.#ports
    const every = (restMs: number, ways: readonly Way[]) => ways.map((way) => ({ way, restMs }))
    const present = link()
    if (present === undefined) {
      if (this.waits) return isLower ? every(DOUBT_MS, [...this.#relays(), direct()]) : []
      return [...every(0, this.ways()), ...every(DOUBT_MS, this.#isPeerClosed ? [direct()] : [])]
    }
    const { dialed, relay } = present.peer
    if (dialed === undefined) return []
    if (present.isFailing())
      return every(
        0,
        this.ways().filter(({ kind, address }) => (kind === 'relay' ? address : undefined) !== relay),
      )
    const mayReturn =
      relay !== undefined &&
      !this.#isPeerClosed &&
      performance.now() - this.#openedAt >= pauseAfter(this.#briefLinks, HOLD)
    return every(RETURN_EVERY_MS, mayReturn ? [direct()] : [])
  }

  /** Null: nothing is known beyond the missing link. */
  whyMissing(): MissingLink | null {
    if (this.#sign !== null && performance.now() - this.#sign.at < SIGN_MS) {
      return { runs: this.#sign.runs, why: this.#sign.why }
    }
    const needsRelay = this.#isPeerClosed && this.#ports.isClosedToPeer()
    return needsRelay && this.#ports.relays().length === 0 ? { runs: false, why: NO_RELAY } : null
  }

  /** The peer has said in a request or an answer whether it only dials. */
  heard(isDialOnly: boolean): void {
    this.#isClosed = isDialOnly
  }

  /** The peer has asked about twins, as it does while it waits for this node in vain. */
  asked(): void {
    if (!this.waits) this.#note(true, this.#isPeerClosed ? NO_RELAY : ITS_PORT)
  }

  attempted(way: Way, result: DialResult): void {
    const hasFailed = result.result === 'unreachable' || result.result === 'refused'
    if (hasFailed && way.kind === 'relay') this.#shun(way.address)
    if (result.result === 'no-twin' && this.waits && !this.#ports.isLower) this.#note(true, OWN_PORT)
    else if (result.result === 'unreachable' && way.kind === 'proxy' && result.why !== undefined)
      this.#note(false, result.why)
  }

  opened({ peer }: Link): void {
    this.#openedAt = performance.now()
    this.#sign = null
    this.lastRelay = peer.relay ?? null
  }

  closed(link: Link, reason: LinkCloseReason): void {
    const { relay } = link.peer
    const isBrief = performance.now() - this.#openedAt < HOLD.mostMs
    if (relay === undefined) this.#briefLinks = isBrief ? this.#briefLinks + 1 : 1
    else if (reason !== 'replaced' || link.isFailing()) this.#shun(relay)
  }

  get #isPeerClosed(): boolean {
    return this.#isClosed ?? this.#ports.isSaidClosed()
  }

  #relays(): readonly Way[] {
    const now = performance.now()
    for (const [relay, at] of this.#failedAt) if (now - at >= SHUNNED_MS) this.#failedAt.delete(relay)
    const failedAt = ({ address }: Way) => this.#failedAt.get(address) ?? 0
    return this.#ports.relays().toSorted((a, b) => failedAt(a) - failedAt(b))
  }

  #shun(relay: string): void {
    this.#failedAt.set(relay, performance.now())
  }

  #note(runs: boolean, why: string): void {
    if (this.#ports.link() === undefined) this.#sign = { runs, why, at: performance.now() }
  }
}
