/** Keeps connections open to a node that gets no calls now, so that the calls of a failover do not wait for the handshakes of TLS. */

/** Less than the time after which the pool closes an idle connection. */
const REFRESH_MS = 20_000
/** One connection is added at a time, so that the handshakes delay no call. */
const GROW_MS = 100
/** A failover lasts about as long as this many writes, and so that many times the usual number of calls pile up. */
const PILE_UP = 4
const READY_MAX = 16

export class ReadyConnections {
  readonly #probe: () => Promise<unknown>
  #ready = 0
  #growAt = Number.NEGATIVE_INFINITY
  #refreshAt = Number.NEGATIVE_INFINITY

  /** @param probe a small request. It takes an idle connection of the pool, or opens one */
  constructor(probe: () => Promise<unknown>) {
    this.#probe = probe
  }

  /** The node gets calls, which keep its connections open. */
  used(now: number): void {
    this.#growAt = this.#refreshAt = now + REFRESH_MS
  }

  /** @param openCalls those that wait at the node whose place this one would take */
  keep(openCalls: number, now: number): void {
    const wanted = Math.min(READY_MAX, 1 + PILE_UP * openCalls)
    if (now < (wanted > this.#ready ? this.#growAt : this.#refreshAt)) return
    this.used(now)
    this.#ready = Math.min(wanted, this.#ready + 1)
    Promise.all(Array.from({ length: this.#ready }, this.#probe)).then(
      () => (this.#growAt = now + GROW_MS),
      () => (this.#ready = 0),
    )
  }
}
