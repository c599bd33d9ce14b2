/** The wire between the sites. All links between two sites share one queue in each direction, which empties at the wire's rate. */
import type { NodeId } from '@baton/shared/base/ids'
import type { Host } from './host.ts'

export interface WireOptions {
  readonly mbit: number
  readonly delayMs: number
}

/** What TCP, TLS and WebSocket add to a packet of flow control. */
const OVERHEAD = { bytes: 70, part: 0.04 } as const

export class SiteWire {
  mbit: number
  /** The bytes that have crossed the wire, by their receiver. */
  readonly received = new Map<NodeId, number>()
  readonly #delayMs: number
  /** When the queue of each direction is empty. */
  readonly #freeAt = new Map<string, number>()

  constructor({ mbit, delayMs }: WireOptions) {
    this.mbit = mbit
    this.#delayMs = delayMs
  }

  /** The queues are empty at once. What they had still arrives at its time. */
  widen(mbit: number): void {
    this.mbit = mbit
    this.#freeAt.clear()
  }

  /** Queues a packet, and returns when it arrives. */
  cross(from: Host, to: Host, length: number, now: number): number {
    const direction = `${from.site}>${to.site}`
    const bytes = OVERHEAD.bytes + length * (1 + OVERHEAD.part)
    const begins = Math.max(now, this.#freeAt.get(direction) ?? 0)
    const ends = begins + (bytes * 8) / (this.mbit * 1_000)
    this.#freeAt.set(direction, ends)
    this.received.set(to.node, (this.received.get(to.node) ?? 0) + bytes)
    return ends + this.#delayMs
  }
}
