/** Finds a node that is ahead of the node of a subscription. A node that is cut off or slow cannot tell that by itself. */
import type { Endpoint } from './endpoint.ts'

/** A block reaches all nodes that are well within this time. It is also the time that a node has for its answer. */
const BEHIND_MS = 1_000

export class LagWatch {
  readonly #others: () => readonly Endpoint[]
  readonly #signal: AbortSignal
  readonly #asked = new Set<Endpoint>()
  #ahead: { readonly endpoint: Endpoint; readonly height: number; readonly at: number } | null = null

  constructor(others: () => readonly Endpoint[], signal: AbortSignal) {
    this.#others = others
    this.#signal = signal
  }

  /**
   * Called each time the node of the subscription says that it has no block `next` yet. Asks one other node for its height, each in its turn.
   * @returns a node that has had that block for some time
   */
  aheadOf(next: number): Endpoint | null {
    if (this.#ahead !== null && this.#ahead.height >= next) {
      return performance.now() - this.#ahead.at >= BEHIND_MS ? this.#ahead.endpoint : null
    }
    const others = this.#others()
    if (others.every((endpoint) => this.#asked.has(endpoint))) this.#asked.clear()
    const endpoint = others.find((other) => !this.#asked.has(other))
    if (endpoint !== undefined) void this.#ask(endpoint)
    return null
  }

  async #ask(endpoint: Endpoint): Promise<void> {
    this.#asked.add(endpoint)
    const request = { method: 'GET', path: '/v1/status', withinMs: BEHIND_MS, signal: this.#signal } as const
    const status = (await endpoint.request(request).catch(() => null)) as { readonly height?: unknown } | null
    if (typeof status?.height === 'number') this.#ahead = { endpoint, height: status.height, at: performance.now() }
  }
}
