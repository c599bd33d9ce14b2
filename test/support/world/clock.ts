/** The clocks of one machine: a monotonic clock that runs slightly fast or slow, and a wall clock that may also jump. */
import type { Instant } from '@baton/shared/base/ids'

export class Clock {
  /** Seconds of this clock per true second: 1 ± 500 ppm. */
  rate = 1
  /** Sum of all jumps of the wall clock, in ms, and the highest that it ever was. */
  #offsetMs = 0
  #highestOffsetMs = 0
  readonly #trueNow: () => Instant

  constructor(trueNow: () => Instant) {
    this.#trueNow = trueNow
  }

  get offsetMs(): number {
    return this.#offsetMs
  }

  set offsetMs(ms: number) {
    this.#offsetMs = ms
    this.#highestOffsetMs = Math.max(this.#highestOffsetMs, ms)
  }

  now(): Instant {
    return (this.#trueNow() * this.rate) as Instant
  }

  wall(): number {
    return Math.floor(this.now() + this.offsetMs)
  }

  /** No earlier reading of the wall clock was above this. */
  highestWall(): number {
    return Math.floor(this.now() + this.#highestOffsetMs)
  }

  /** The true time in which this clock advances by `ms`. */
  inTrueMs(ms: number): number {
    return ms / this.rate
  }
}
