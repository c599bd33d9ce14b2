/** API37: how many requests may wait for an answer at once. On Node each node has its own places. On the web, all nodes share those of the platform. */

import type { SilenceWatch } from './silence-watch.ts'
import { sleep } from './waiting.ts'

/** A request that wants a place, or has one. */
export interface Taker {
  readonly node: SilenceWatch
  /** Ends the request, once it is sent. */
  evict?: () => void
}

/** The connections that the platform has beyond the places. */
const SPARE = 2
/** A probe is ended only after this time, or the probes would end each other in a ring. */
const PROBE_KEPT_MS = 1_000
const LOOK_MS = 50

export class Places {
  readonly #count: number
  readonly #holders = new Set<Taker>()
  /** By node, oldest first. */
  readonly #waiting = new Map<SilenceWatch, Map<Taker, () => void>>()
  /** When each was sent, oldest first. */
  readonly #probes = new Map<AbortController, number>()

  /** By all nodes. */
  readonly areShared: boolean

  /** @param count 0: no limit */
  constructor(count: number, areShared = false) {
    this.areShared = areShared
    this.#count = count || Number.POSITIVE_INFINITY
  }

  /** False if none is free. */
  take(taker: Taker): boolean {
    if (this.#holders.size >= this.#count) return false
    this.#holders.add(taker)
    return true
  }

  /** Calls `granted` when the taker has a place. */
  queue(taker: Taker, granted: () => void): void {
    const queue = this.#waiting.get(taker.node) ?? new Map()
    this.#waiting.set(taker.node, queue.set(taker, granted))
    this.rebalance()
  }

  /** Ends one request at a node that is in a worse condition than that of a waiting request. */
  rebalance(): void {
    const [best] = (this.areShared && this.#best()) || []
    const worse = best && [...this.#holders].find(({ node, evict }) => evict && rankOf(node) > rankOf(best))
    const evict = worse?.evict
    delete worse?.evict
    evict?.()
  }

  /** Also for a taker that still waits. Its place goes to the node in the best condition. */
  leave(taker: Taker): void {
    this.#waiting.get(taker.node)?.delete(taker)
    if (!this.#holders.delete(taker)) return
    const best = this.#best()
    if (best === undefined) return
    const [node, queue] = best
    const [next, granted] = queue.entries().next().value!
    queue.delete(next)
    // Nodes in the same condition take turns.
    this.#waiting.delete(node)
    this.#waiting.set(node, queue)
    this.#holders.add(next)
    granted()
  }

  /**
   * A probe has no place. If it would find no connection, it ends the oldest probe. Otherwise a healthy node would count as silent too, and no request
   * would give way to it.
   */
  async probing<Answer>(probe: (signal: AbortSignal) => Promise<Answer>): Promise<Answer> {
    while (this.areShared && this.#holders.size + this.#probes.size >= this.#count + SPARE) {
      const [oldest, sentAt] = this.#probes.entries().next().value!
      if (performance.now() - sentAt < PROBE_KEPT_MS) await sleep(LOOK_MS)
      else if (this.#probes.delete(oldest)) oldest.abort()
    }
    const own = new AbortController()
    this.#probes.set(own, performance.now())
    return probe(own.signal).finally(() => this.#probes.delete(own))
  }

  #best() {
    return [...this.#waiting].filter(([, queue]) => queue.size > 0).sort(([a], [b]) => rankOf(a) - rankOf(b))[0]
  }
}

function rankOf({ condition }: SilenceWatch): number {
  return condition === 'silent' ? 2 : Number(condition === 'cut-off')
}
