/**
 * Tells a silent node from a slow one (API9). When a node has answered none of its calls for longer than usual, it gets one small request of its
 * own, the probe. A node that answers the probe is only slow. A node that does not is silent until it answers anything.
 */
import { TIMING_PRESETS } from '@baton/shared/genesis'

/** An answer is late after twice the usual time. `unknown`: the node has not answered yet. `least` is for the preset `lan` and slower ones. */
const LATE_MS = { least: 100, unknown: 500, most: 2_000 }
/** A probe may take four times as long as the fastest answer, which covers the handshakes of a new connection. */
const PROBE_MS = { least: 250, unknown: 1_000, most: 2_000 }
/** That time is counted in looks, so that a stall of this process is not blamed on the node. */
const PROBE_LOOKS = 8
/** The least time between two probes of a silent node. */
const PROBE_AGAIN_MS = 500
/** The weight of one answer in the usual time. */
const WEIGHT = 1 / 8

export class SilenceWatch {
  readonly #probe: () => Promise<unknown>
  /** Shortens the least times, so that a client is not slower to leave a master than its standby is. */
  readonly #haste: number
  /** What each open call does when the node is silent. */
  readonly #calls = new Set<() => void>()
  #isSilent = false
  /** When the node last answered, or when the wait for it began. */
  #quietSince = 0
  #usualMs: number | null = null
  #fastestMs: number | null = null
  /** Probes answered since the last answer to a call. Each doubles the wait for the next, so that a stalled chain is not flooded. */
  #answeredProbes = 0
  #isProbing = false
  #probedAt = Number.NEGATIVE_INFINITY
  #timer: NodeJS.Timeout | null = null

  /**
   * @param probe resolves when the node has answered in any way, and settles within a time limit
   * @param suspectAfterMs the shortest of the network, if it is known
   */
  constructor(probe: () => Promise<unknown>, suspectAfterMs = Number.POSITIVE_INFINITY) {
    this.#haste = Math.min(1, suspectAfterMs / TIMING_PRESETS.lan.suspectAfterMs)
    this.#probe = probe
  }

  get isSilent(): boolean {
    return this.#isSilent
  }

  /**
   * Watches the node while a call waits for it, also for a connection to it.
   * @param onSilent called again and again while the node is silent
   * @returns to be called when the call has ended
   */
  watch(onSilent: () => void): () => void {
    if (this.#calls.size === 0) this.#quietSince = performance.now()
    this.#calls.add(onSilent)
    if (this.#timer === null) this.#after(this.#lateMs(), () => this.#look())
    return () => void this.#calls.delete(onSilent)
  }

  /** The node has answered a call, `ms` after it was sent. */
  answered(ms: number): void {
    // The time of an answer that ends a silence says nothing about the next one.
    if (!this.#isSilent || this.#usualMs === null) this.#usualMs = WEIGHT * ms + (1 - WEIGHT) * (this.#usualMs ?? ms)
    this.#fastestMs = Math.min(this.#fastestMs ?? ms, ms)
    this.#answeredProbes = 0
    this.#heard()
  }

  /** Asks a silent node whether it is back. No call goes there, so nothing else would tell. */
  askIfBack(): void {
    if (this.#isSilent && performance.now() - this.#probedAt >= PROBE_AGAIN_MS) this.#sendProbe()
  }

  #look(): void {
    if (this.#calls.size === 0) return
    const since = this.#quietSince
    const leftMs = since + this.#lateMs() - performance.now()
    if (leftMs > 0) {
      this.#after(leftMs, () => this.#look())
      return
    }
    this.#sendProbe()
    this.#awaitProbe(since, PROBE_LOOKS)
  }

  #awaitProbe(since: number, looksLeft: number): void {
    if (this.#quietSince !== since) this.#look()
    else if (looksLeft > 0) {
      this.#after(this.#within(PROBE_MS, this.#fastestMs, 4) / PROBE_LOOKS, () =>
        this.#awaitProbe(since, looksLeft - 1),
      )
    } else {
      this.#isSilent = true
      for (const onSilent of this.#calls) onSilent()
      this.#look()
    }
  }

  #sendProbe(): void {
    if (this.#isProbing) return
    this.#isProbing = true
    this.#probedAt = performance.now()
    const answered = () => {
      this.#answeredProbes += 1
      this.#heard()
    }
    void this.#probe()
      .then(answered, () => undefined)
      .finally(() => {
        this.#isProbing = false
      })
  }

  #heard(): void {
    this.#isSilent = false
    this.#quietSince = performance.now()
  }

  #lateMs(): number {
    return Math.min(LATE_MS.most, this.#within(LATE_MS, this.#usualMs, 2) * 2 ** this.#answeredProbes)
  }

  #within({ least, unknown, most }: typeof LATE_MS, measuredMs: number | null, factor: number): number {
    return measuredMs === null ? unknown : Math.min(most, Math.max(least * this.#haste, factor * measuredMs))
  }

  /** Node runs timers before it reads from sockets, so an answer that came while this process was busy is read first. */
  #after(ms: number, then: () => void): void {
    const read = () => {
      this.#timer = null
      then()
    }
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#timer = setTimeout(() => setImmediate(read), ms).unref()
  }
}
