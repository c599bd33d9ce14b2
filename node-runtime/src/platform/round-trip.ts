/** The round trip of a connection: the fastest of its latest answers. A queue or a busy process only ever adds time, so it is not taken for distance. */

import type { UsualTrip } from '@baton/shared/formats/speed'

/** With fewer answers than `least`, all may have been late. */
const ANSWERS = { least: 3, kept: 16 }

/** SP4: the figure of a node's speed is the fastest of so many pings, which take as many seconds. */
export const PINGS = 6

export class RoundTrip {
  readonly #answersMs: number[] = []

  /** Null until there are enough answers. */
  get ms(): number | null {
    return this.ofLast()
  }

  /** Fewer answers show sooner that a connection has become slow. */
  ofLast(answers: number = ANSWERS.kept): number | null {
    return this.#answersMs.length < ANSWERS.least ? null : Math.min(...this.#answersMs.slice(-answers))
  }

  get usual(): UsualTrip {
    const last = this.#answersMs.slice(-PINGS)
    const medianMs = last.toSorted((a, b) => a - b)[PINGS / 2 - 1]!
    return {
      meanMs: last.reduce((sum, ms) => sum + ms, 0) / Math.max(1, last.length),
      lastingMs: last.length < PINGS ? 0 : Math.min(medianMs, last.at(-1)!),
    }
  }

  /** An answer has come `ms` after its question. */
  answered(ms: number): void {
    if (this.#answersMs.push(ms) > ANSWERS.kept) this.#answersMs.shift()
  }
}
