/**
 * Tells a silent node from a slow one, and whether to avoid it (API9). When a node has answered none of its calls for longer than usual, it gets one
 * small request of its own, the probe. A node that answers the probe is only slow, unless it says that it is cut off. A node that is silent, is cut
 * off or has failed is avoided until it shows that it is back.
 */
import { pauseAfter } from '@baton/shared/base/backoff'
import { TIMING_PRESETS } from '@baton/shared/formats/genesis/genesis'
import { afterReads } from './waiting.ts'

/** An answer is late after twice the usual time. `unknown`: the node has not answered yet. `least` is for the preset `lan` and slower ones. */
const LATE_MS = { least: 100, unknown: 500, most: 2_000 }
/** A probe may take four times as long as the fastest answer, which covers the handshakes of a new connection. */
const PROBE_MS = { least: 250, unknown: 1_000, most: 2_000 }
/** That time is counted in looks, so that a stall of this process is not blamed on the node. */
const PROBE_LOOKS = 8
/** The time between two probes of a node that is avoided, or keeps its calls for long. It doubles while a node fails whenever it is back. */
const PROBE_AGAIN = { firstMs: 500, mostMs: 4_000 }
/** A client that lives for one call may be closed before its probe is answered, so what it was told of a node must expire. */
const REMEMBERED_MS = 10_000
/** The weight of one answer in the usual time. */
const WEIGHT = 1 / 8

/** `late`: a probe is on its way. `cut-off`: the node answers, but cannot serve now. */
export type Condition = 'well' | 'late' | 'cut-off' | 'silent'
/** Resolves when the node has answered in any way, and settles within a time limit. */
export type Probe = () => Promise<'well' | 'cut-off'>

export interface NodeMemory {
  /** When a client last found the node silent, unless it has answered since. */
  silentAt: number | null
  probedAt: number
}

export function newMemory(): NodeMemory {
  return { silentAt: null, probedAt: Number.NEGATIVE_INFINITY }
}

export class SilenceWatch {
  readonly #probe: Probe
  /** A client should not be slower to leave a master than its standby is. */
  readonly #suspectAfterMs: number
  /** What each open call does when the node is not well. */
  readonly #calls = new Set<() => void>()
  #condition: Condition = 'well'
  #hasFailed = false
  /** An earlier probe does not end the failure: a node that stutters answers probes, and the calls that it has lost. */
  #mayBeBackAt = 0
  /** How often the node has begun to fail since its last success. */
  #failures = 0
  /** When the node last answered, or when the wait for it began. */
  #quietSince = 0
  #usualMs: number | null = null
  #fastestMs: number | null = null
  /** The node whose times count until this one has answered. */
  #model: SilenceWatch = this
  /** Probes answered since the last answer to a call. Each doubles the wait for the next, so that a stalled chain is not flooded. */
  #answeredProbes = 0
  #isProbing = false
  #timer: NodeJS.Timeout | null = null

  readonly #memory: NodeMemory

  /**
   * @param suspectAfterMs the shortest of the network, if it is known
   * @param memory shared with other clients. A node that they found silent is avoided until it answers a probe
   */
  constructor(probe: Probe, suspectAfterMs = Number.POSITIVE_INFINITY, memory = newMemory()) {
    this.#memory = memory
    if (performance.now() - (memory.silentAt ?? Number.NEGATIVE_INFINITY) < REMEMBERED_MS) this.#condition = 'silent'
    this.#suspectAfterMs = suspectAfterMs
    this.#probe = probe
  }

  get condition(): Condition {
    return this.#condition
  }

  /** How long the node has answered nothing, while calls wait for it. */
  get quietMs(): number {
    return performance.now() - this.#quietSince
  }

  /** No call that waits at the node can expect an answer soon. */
  get isLost(): boolean {
    return this.#condition === 'silent' || this.#condition === 'cut-off'
  }

  get isAvoided(): boolean {
    return this.#hasFailed || this.isLost
  }

  /** It keeps a write until its cluster has a master again. */
  get isOnlyCutOff(): boolean {
    return this.#condition === 'cut-off' && !this.#hasFailed
  }

  /** This node gets a call in place of that one. It may be the silent master, and the times for an unknown node are longer than a failover. */
  standsInFor(other: SilenceWatch): void {
    if (this.#fastestMs === null && other.#fastestMs !== null) this.#model = other
  }

  /**
   * Watches the node while a call waits for it, also for a connection to it.
   * @param onTrouble called again and again while the node is not well
   * @returns to be called when the call has ended
   */
  watch(onTrouble: () => void): () => void {
    if (this.#calls.size === 0) this.#quietSince = performance.now()
    this.#calls.add(onTrouble)
    if (this.#timer === null) this.#after(this.#lateMs(), () => this.#look())
    return () => void this.#calls.delete(onTrouble)
  }

  /** The node has answered a call, `ms` after it was sent. */
  answered(ms: number, isSuccess: boolean): void {
    const isFirst = this.#fastestMs === null
    // The time of an answer that ends a silence says nothing about the next one.
    if (!this.isLost || this.#usualMs === null) this.#usualMs = WEIGHT * ms + (1 - WEIGHT) * (this.#usualMs ?? ms)
    this.#fastestMs = Math.min(this.#fastestMs ?? ms, ms)
    this.#model = this
    this.#answeredProbes = 0
    if (isSuccess && !this.#hasFailed) this.#failures = 0
    this.#heard('well')
    if (!isFirst && this.#calls.size > 0) this.#measureWay()
  }

  /** A write waits for its block, so its time says little about the way, and would make the client slower to leave a master than its standby is. */
  #measureWay(): void {
    const couldFall = this.#within(PROBE_MS, this.#fastestMs, 4) > this.#within(PROBE_MS, 0, 4)
    if (couldFall && performance.now() - this.#memory.probedAt >= PROBE_AGAIN.mostMs) this.#sendProbe(true)
  }

  /** A call has failed in a way in which it may not fail at another node. */
  failed(): void {
    if (!this.#hasFailed) this.#failures += 1
    this.#hasFailed = true
    this.#memory.probedAt = performance.now()
    this.#mayBeBackAt = this.#memory.probedAt + pauseAfter(this.#failures, PROBE_AGAIN)
  }

  /** Asks a node that is avoided whether it is back. No call goes there, so nothing else would tell. */
  askIfBack(): void {
    if (!this.isAvoided) return
    const pauseMs = pauseAfter(Math.max(1, this.#failures), PROBE_AGAIN)
    if (performance.now() - this.#memory.probedAt >= pauseMs) this.#sendProbe()
  }

  #look(): void {
    if (this.#calls.size === 0) return
    const since = this.#quietSince
    const leftMs = since + this.#lateMs() - performance.now()
    if (leftMs > 0) {
      this.#after(leftMs, () => this.#look())
      return
    }
    if (this.#condition === 'well') this.#becomes('late')
    this.#sendProbe()
    this.#awaitProbe(since, PROBE_LOOKS)
  }

  #awaitProbe(since: number, looksLeft: number): void {
    if (this.#quietSince !== since) this.#look()
    else if (looksLeft > 0) {
      this.#after(this.#within(PROBE_MS, this.#model.#fastestMs, 4) / PROBE_LOOKS, () =>
        this.#awaitProbe(since, looksLeft - 1),
      )
    } else {
      this.#becomes('silent')
      this.#look()
    }
  }

  #sendProbe(onlyMeasures = false): void {
    if (this.#isProbing) return
    this.#isProbing = true
    const sentAt = performance.now()
    this.#memory.probedAt = sentAt
    const answered = (condition: Condition) => {
      if (this.#fastestMs !== null) this.#fastestMs = Math.min(this.#fastestMs, performance.now() - sentAt)
      // Unless a call has become late since, the answer must neither end a failure nor delay the next probe.
      if (onlyMeasures && this.#condition === 'well') return
      this.#answeredProbes += 1
      if (sentAt >= this.#mayBeBackAt) this.#hasFailed = false
      this.#heard(condition)
    }
    void this.#probe()
      .then(answered, () => undefined)
      .finally(() => {
        this.#isProbing = false
      })
  }

  #heard(condition: Condition): void {
    this.#quietSince = performance.now()
    this.#becomes(condition)
  }

  #becomes(condition: Condition): void {
    this.#condition = condition
    this.#memory.silentAt = condition === 'silent' ? performance.now() : null
    if (condition !== 'well') for (const onTrouble of this.#calls) onTrouble()
  }

  #lateMs(): number {
    const suspectedMs = this.#suspectAfterMs + 2 * (this.#model.#fastestMs ?? LATE_MS.unknown)
    const usualMs = Math.min(this.#within(LATE_MS, this.#model.#usualMs, 2), suspectedMs)
    return Math.max(usualMs, Math.min(PROBE_AGAIN.firstMs, usualMs * 2 ** this.#answeredProbes))
  }

  #within({ least, unknown, most }: typeof LATE_MS, measuredMs: number | null, factor: number): number {
    const scale = Math.min(1, this.#suspectAfterMs / TIMING_PRESETS.lan.suspectAfterMs)
    return measuredMs === null ? unknown : Math.min(most, Math.max(least * scale, factor * measuredMs))
  }

  /** Node runs timers before it reads from sockets, so an answer that came while this process was busy is read first. */
  #after(ms: number, then: () => void): void {
    const read = () => {
      this.#timer = null
      then()
    }
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#timer = setTimeout(() => afterReads(read), ms)
    // Only Node's timers can keep a program alive.
    this.#timer.unref?.()
  }
}
