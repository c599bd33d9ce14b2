/**
 * Lets a proposal wait a moment for more transactions. Without this, each transaction of a light load gets a block of its own, which takes several
 * times as much space. The other masters' propose timeouts run meanwhile, so the wait is short, and only round 0 has one.
 *
 * A wait is useless if each client sends its next transaction only after the last one was answered. So the proposer waits only while waits have
 * brought transactions, and otherwise tries one now and then.
 */
import type { Instant, Ms, Round } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { Mempool } from './mempool.ts'

/** After a node was lost or a cluster got a new master, nothing waits for this long: that master votes again some blocks later. */
const HURRY_MS = 2_000
/** This node stops waiting after so many waits in vain. */
const TRIES = 6
/** Its proposals until it tries one wait again. Twice as many after each try in vain. */
const PAUSE = { least: 16, most: 256 } as const

interface Filling {
  readonly propose: () => void
  readonly timer: NodeJS.Timeout
  readonly halfway: Instant
}

export class BlockFiller {
  readonly #mempool: Pick<Mempool, 'oldestSince' | 'bytes'>
  readonly #proposeMs: () => Ms
  readonly #gatherMs: Ms
  #filling: Filling | null = null
  #triesLeft = 0
  #pause: number = PAUSE.least
  #pauseLeft: number = PAUSE.least
  #hurryUntil = 0

  /** @param proposeMs the propose timeout of round 0, which follows the cluster's policy */
  constructor(mempool: Pick<Mempool, 'oldestSince' | 'bytes'>, proposeMs: () => Ms, gatherMs: Ms = LIMITS.gatherMs) {
    this.#mempool = mempool
    this.#proposeMs = proposeMs
    this.#gatherMs = gatherMs
  }

  /** Calls `propose` at once or after the wait. A new call ends an earlier wait without its proposal, because its round is over. */
  fill(round: Round, propose: () => void): void {
    this.stop()
    const leftMs = round === 0 && performance.now() >= this.#hurryUntil ? this.#leftMs() : 0
    if (leftMs === 0 || !this.#isWorthIt()) {
      propose()
      return
    }
    const halfway = (performance.now() + leftMs / 2) as Instant
    this.#triesLeft--
    this.#filling = { propose, halfway, timer: setTimeout(() => this.#finish(), leftMs) }
  }

  /** A node was lost, or a cluster has a new master. */
  hurry(): void {
    this.#hurryUntil = performance.now() + HURRY_MS
    this.#finish()
  }

  /** Transactions have entered the mempool. */
  arrived(): void {
    if (this.#filling === null) return
    const isFull = this.#mempool.bytes >= LIMITS.gatheredBytes
    // Clients that wait for their answers all send again right after a block, and then no others follow.
    if (isFull || performance.now() >= this.#filling.halfway) {
      this.#triesLeft = TRIES
      this.#pause = PAUSE.least
      this.#pauseLeft = PAUSE.least
    }
    if (isFull) this.#finish()
  }

  stop(): void {
    clearTimeout(this.#filling?.timer)
    this.#filling = null
  }

  #finish(): void {
    const filling = this.#filling
    this.stop()
    filling?.propose()
  }

  /** 0 when less than half of the wait is left: it would gain little, and tell little about the load. */
  #leftMs(): number {
    const { oldestSince, bytes } = this.#mempool
    if (oldestSince === null || bytes >= LIMITS.gatheredBytes) return 0
    const longestMs = Math.min(this.#gatherMs, this.#proposeMs() / 5)
    const leftMs = oldestSince + longestMs - performance.now()
    return leftMs < longestMs / 2 ? 0 : leftMs
  }

  #isWorthIt(): boolean {
    if (this.#triesLeft > 0) return true
    this.#pauseLeft--
    if (this.#pauseLeft > 0) return false
    this.#pause = Math.min(this.#pause * 2, PAUSE.most)
    this.#pauseLeft = this.#pause
    this.#triesLeft = 1
    return true
  }
}
