/**
 * Dials one peer on every way that is wanted, the best one first. Each way is tried at once, then after doubling pauses with jitter. Handshakes on
 * several ways may overlap, but only one attempt at a time asks for the link.
 */
import { Backoff, jitter } from '@baton/shared/base/backoff'
import type { RefusedLink } from '@baton/shared/wire/peer-links'
import { HEAD_START_MS, REDIAL } from './constants.ts'
import type { OpenedSocket } from './link.ts'
import type { DialResult } from './outbound.ts'
import type { Way } from './way.ts'

export interface WantedWay {
  readonly way: Way
  /** The least time between two attempts. */
  readonly restMs: number
}

export interface DialerOptions {
  /** None while the present link is good. */
  readonly wanted: () => readonly WantedWay[]
  /** @param mayAsk call it after the handshake: false if the attempt must not ask for the link */
  readonly attempt: (way: Way, signal: AbortSignal, mayAsk: () => boolean) => Promise<DialResult>
  readonly onOpened: (opened: OpenedSocket) => void
  readonly onRefused: (refused: RefusedLink) => void
}

interface Attempts {
  /** When the attempt that is under way began; null without one. */
  since: number | null
  endedAt: number
  notBefore: number
  readonly backoff: Backoff
}

export class Dialer {
  readonly #options: DialerOptions
  readonly #stop = new AbortController()
  /** By the address of the way. */
  readonly #attempts = new Map<string, Attempts>()
  /** The way that has asked for the link, and has no answer yet. */
  #asking: Attempts | null = null
  /** The way of the last link. */
  #opened: Attempts | null = null
  #waiting: NodeJS.Timeout | undefined

  constructor(options: DialerOptions) {
    this.#options = options
  }

  /** Begins the attempt that is due, if there is one. Call it whenever the wanted ways may have changed. */
  dial(): void {
    clearTimeout(this.#waiting)
    if (this.#stop.signal.aborted || this.#asking !== null) return
    const wanted = this.#options.wanted()
    const now = performance.now()
    let next = Number.POSITIVE_INFINITY
    for (const { way, restMs } of wanted) {
      const attempts = this.#attemptsOn(way, wanted)
      const due = Math.max(attempts.notBefore, attempts.endedAt + restMs)
      if (attempts.since === null && due <= now) void this.#attempt(way, attempts)
      if (attempts.since === null) next = Math.min(next, due)
      else if (now < attempts.since + HEAD_START_MS) {
        next = attempts.since + HEAD_START_MS
        break
      }
    }
    if (next < Number.POSITIVE_INFINITY) this.#waiting = setTimeout(() => this.dial(), next - now)
  }

  /** The way of a short-lived link gets a pause. */
  linkClosed(): void {
    const attempts = this.#opened
    this.#opened = null
    if (attempts === null) return
    if (performance.now() - attempts.endedAt < REDIAL.mostMs) pause(attempts)
    else attempts.backoff.reset()
  }

  stop(): void {
    this.#stop.abort()
    clearTimeout(this.#waiting)
  }

  #attemptsOn({ address }: Way, wanted: readonly WantedWay[]): Attempts {
    const known = this.#attempts.get(address)
    if (known !== undefined) return known
    // Addresses change, so a new one replaces those that are idle and not wanted.
    for (const [other, { since }] of this.#attempts) {
      if (since === null && wanted.every(({ way }) => way.address !== other)) this.#attempts.delete(other)
    }
    const attempts = { since: null, endedAt: Number.NEGATIVE_INFINITY, notBefore: 0, backoff: new Backoff(REDIAL) }
    this.#attempts.set(address, attempts)
    return attempts
  }

  async #attempt(way: Way, attempts: Attempts): Promise<void> {
    attempts.since = performance.now()
    const result = await this.#options.attempt(way, this.#stop.signal, () => {
      if (this.#options.wanted().some((one) => one.way.address === way.address)) this.#asking ??= attempts
      return this.#asking === attempts
    })
    attempts.since = null
    attempts.endedAt = performance.now()
    if (this.#stop.signal.aborted) {
      if (result.result === 'opened') result.opened.webSocket.terminate()
      return
    }
    if (result.result === 'opened') {
      this.#options.onOpened(result.opened)
      this.#opened = attempts
    } else pause(attempts)
    if (result.result === 'refused') this.#options.onRefused(result.refused)
    if (this.#asking === attempts) this.#asking = null
    this.dial()
  }
}

function pause(attempts: Attempts): void {
  attempts.notBefore = performance.now() + jitter(attempts.backoff.next(), Math.random())
}
