/** The wire between the sites. All links between two sites share one queue in each direction, which empties at the wire's rate. */
import type { NodeId } from '@baton/shared/base/ids'
import type { Host } from './host.ts'

export interface WireOptions {
  readonly mbit: number
  readonly delayMs: number
  /** It lies between the members, not between the sites. */
  readonly isUplink?: boolean
}

/** What TCP, TLS and WebSocket add to a packet of flow control. */
const OVERHEAD = { bytes: 70, part: 0.04 } as const

export class SiteWire {
  mbit: number
  /** The bytes that have crossed the wire, by their receiver. */
  readonly received = new Map<NodeId, number>()
  /** Hosts with a narrow line of their own, in Mbit/s. */
  readonly narrow = new Map<Host, number>()
  readonly #delayMs: number
  readonly #isUplink: boolean
  /** When the queue of each direction is empty. */
  readonly #freeAt = new Map<string, number>()

  constructor({ mbit, delayMs, isUplink = false }: WireOptions) {
    this.mbit = mbit
    this.#delayMs = delayMs
    this.#isUplink = isUplink
  }

  joins(a: Host, b: Host): boolean {
    return this.#isUplink ? a.cluster !== b.cluster : a.site !== b.site
  }

  /** The queues are empty at once. What they had still arrives at its time. */
  widen(mbit: number): void {
    this.mbit = mbit
    this.#freeAt.clear()
  }

  /** Queues a packet, and returns when it arrives. */
  cross(from: Host, to: Host, length: number, now: number): number {
    const narrow = [from, to].find((host) => this.narrow.has(host))
    const direction = narrow === undefined ? `${from.site}>${to.site}` : narrow.node
    const mbit = narrow === undefined ? this.mbit : this.narrow.get(narrow)!
    const bytes = OVERHEAD.bytes + length * (1 + OVERHEAD.part)
    const begins = Math.max(now, this.#freeAt.get(direction) ?? 0)
    const ends = begins + (bytes * 8) / (mbit * 1_000)
    this.#freeAt.set(direction, ends)
    this.received.set(to.node, (this.received.get(to.node) ?? 0) + bytes)
    return ends + this.#delayMs
  }
}
