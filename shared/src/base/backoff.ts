/** A pause that doubles with each failure, up to a limit. */
export interface Pauses {
  readonly firstMs: number
  readonly mostMs: number
}

/** @param failures in a row, from 1 */
export function pauseAfter(failures: number, { firstMs, mostMs }: Pauses): number {
  return Math.min(firstMs * 2 ** (failures - 1), mostMs)
}

/** Spreads a pause from half to one and a half times its length, so that many who wait do not return together. @param draw from 0 to 1 */
export function jitter(ms: number, draw: number): number {
  return ms * (0.5 + draw)
}

/** Counts the failures too. */
export class Backoff {
  readonly #pauses: Pauses
  #failures = 0

  constructor(pauses: Pauses) {
    this.#pauses = pauses
  }

  /** Counts a failure, and returns the pause after it. */
  next(): number {
    this.#failures += 1
    return pauseAfter(this.#failures, this.#pauses)
  }

  reset(): void {
    this.#failures = 0
  }
}
