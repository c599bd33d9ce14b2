/** FL1, FL5: how long a packet may have waited for this thread lately, whether the thread was at work or had no processor. */
import { PROBE_MS } from './processor-wait.ts'

/** A wait counts for its own length after its end, and this much longer. So one long wait excuses only the receipts that it has held up. */
const COUNTS_MS = 250
/** A longer wait is an outage, and says no more about the load. */
const MOST_MS = 1_000

export class Lateness {
  #dueAt = Number.POSITIVE_INFINITY
  #waits: readonly { readonly ms: number; readonly until: number }[] = []

  /** Call it `PROBE_MS` after the last call. */
  probe(now: number): void {
    const ms = this.#runningMs(now)
    this.#waits = [...this.#waits.filter(({ until }) => until > now), { ms, until: now + ms + COUNTS_MS }]
    this.#dueAt = now + PROBE_MS
  }

  ms(now: number): number {
    return this.#waits.reduce((most, { ms, until }) => (until > now ? Math.max(most, ms) : most), this.#runningMs(now))
  }

  /** A wait has mostly begun before the probe was due. */
  #runningMs(now: number): number {
    const overdueMs = Math.max(0, now - this.#dueAt)
    return Math.min(overdueMs + Math.min(overdueMs, PROBE_MS), MOST_MS)
  }
}
