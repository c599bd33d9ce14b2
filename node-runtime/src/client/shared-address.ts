/**
 * API9: an address at which several nodes answer, such as a load balancer. Each connection leads to one of them, so no probe can tell whether the node
 * of a late request is silent. The request is then repeated on other connections, and the first answer counts.
 */
import { onAbort } from './waiting.ts'

/** A request is late after twice the usual time. */
const LATE_MS = { least: 250, unknown: 500, most: 2_000 }
/** @internal Of one request. Until the balancer has noticed, a new connection may lead to the silent node too. */
export const REPEATS_MAX = 5
/** The weight of one answer in the usual time. */
const WEIGHT = 1 / 8

/** @internal */
export class SharedAddress {
  readonly #probe: () => void
  /** The first node that has answered. Null: it does not name itself. */
  #node: string | null | undefined
  #isShared = false
  #probedAt = Number.NEGATIVE_INFINITY
  /** By method, because a write waits for its block. */
  readonly #usualMs = new Map<string, number>()

  /** @param probe sends a small request on a new connection */
  constructor(probe: () => void) {
    this.#probe = probe
  }

  answeredBy(node: string | null): void {
    if (node !== null && node !== (this.#node ?? node)) this.#isShared = true
    this.#node ??= node
  }

  /**
   * Returns the first answer to the request or a repetition, and ends the others. A single node gets no request twice.
   * @param mayProbe false if other probes go to this address
   */
  async first<Answer>(
    method: string,
    send: (signal: AbortSignal) => Promise<Answer>,
    { signal, mayProbe, onRepeat }: { signal: AbortSignal; mayProbe: boolean; onRepeat: (() => void) | undefined },
  ): Promise<Answer> {
    const { promise, resolve, reject } = Promise.withResolvers<Answer>()
    const usualMs = this.#usualMs.get(method)
    const lateMs = Math.min(LATE_MS.most, Math.max(LATE_MS.least, 2 * (usualMs ?? LATE_MS.unknown / 2)))
    const open = new Set<AbortController>()
    let isSettled = false
    const begin = () => {
      const [own, sentAt] = [new AbortController(), performance.now()]
      // A repetition that reaches a dead node must not end a request that is only slow.
      const fail = open.size === 0 ? reject : () => undefined
      open.add(own)
      onAbort(signal, () => own.abort(signal.reason))
      send(own.signal).then((answer) => {
        if (isSettled) return
        isSettled = true
        open.delete(own)
        // The answers after a failover must not delay the next repetitions.
        const ms = Math.min(lateMs, performance.now() - sentAt)
        this.#usualMs.set(method, WEIGHT * ms + (1 - WEIGHT) * (this.#usualMs.get(method) ?? ms))
        resolve(answer)
      }, fail)
    }
    const late = setInterval(() => {
      if (this.#isShared && open.size <= REPEATS_MAX) {
        onRepeat?.()
        begin()
      } else if (mayProbe) this.#lookForOthers()
    }, lateMs)
    begin()
    try {
      return await promise
    } finally {
      clearInterval(late)
      for (const other of open) other.abort()
    }
  }

  #lookForOthers(): void {
    if (this.#isShared || this.#node === null || performance.now() - this.#probedAt < LATE_MS.least / 2) return
    this.#probedAt = performance.now()
    this.#probe()
  }
}
