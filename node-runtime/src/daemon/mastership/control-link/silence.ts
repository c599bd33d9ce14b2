/**
 * Limits how often an authority that does not answer is asked over HTTP. A node without a master repeats its claims, and its peers relay each of
 * them. A recovering authority must not be flooded by a whole network. Sessions are attempted beside this, at their own pace.
 */
import { jitter, pauseAfter } from '@baton/shared/base/backoff'
import type { Clock } from '@baton/shared/base/clock'
import { ASK_AGAIN } from './constants.ts'

export class Silence {
  readonly #clock: Clock
  readonly #random: () => number
  /** Requests in a row. */
  #unanswered = 0
  #nextAt = 0

  constructor(clock: Clock, random: () => number = Math.random) {
    this.#clock = clock
    this.#random = random
  }

  /** True when the authority may be asked now; during a silence, once per pause. */
  ask(): boolean {
    if (this.#unanswered === 0) return true
    if (this.#clock.now() < this.#nextAt) return false
    this.#wait()
    return true
  }

  /** A request was not answered. */
  lasts(): void {
    this.#unanswered += 1
    this.#wait()
  }

  /** The authority has answered, so requests are not limited. */
  ends(): void {
    this.#unanswered = 0
  }

  #wait(): void {
    this.#nextAt = this.#clock.now() + jitter(pauseAfter(this.#unanswered, ASK_AGAIN), this.#random())
  }
}
