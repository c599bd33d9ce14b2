/**
 * Limits the events of one source in a time window, so that a faulty or hostile source cannot fill a log (RG11). Events
 * above the limit are counted, and the count is reported when the window ends.
 */
import type { Instant, Ms } from './ids.ts'

export interface EventBounds {
  /** Events per source and window. */
  readonly told: number
  readonly windowMs: Ms
  /** Sources with a window of their own. Events of all further sources are only counted, together. */
  readonly sources: number
}

export interface LeftOut<Source extends string> {
  /** Null for the sources that had no window of their own. */
  readonly source: Source | null
  readonly events: number
}

interface Window {
  readonly since: Instant
  told: number
  leftOut: number
}

export class EventBudget<Source extends string> {
  readonly #bounds: EventBounds
  readonly #windows = new Map<Source | null, Window>()

  constructor(bounds: EventBounds) {
    this.#bounds = bounds
  }

  /** Whether to report this event. If not, it is counted. */
  spend(source: Source, now: Instant): boolean {
    const { window, isKept } = this.#windowOf(source, now)
    const may = isKept && window.told < this.#bounds.told
    if (may) window.told += 1
    else window.leftOut += 1
    return may
  }

  /** Counts an event that is not reported for another reason. */
  leaveOut(source: Source, now: Instant): void {
    this.#windowOf(source, now).window.leftOut += 1
  }

  #windowOf(source: Source, now: Instant): { readonly window: Window; readonly isKept: boolean } {
    const isKept = this.#windows.has(source) || this.#windows.size < this.#bounds.sources
    const key = isKept ? source : null
    const window = this.#windows.get(key) ?? { since: now, told: 0, leftOut: 0 }
    this.#windows.set(key, window)
    return { window, isKept }
  }

  /** Ends expired windows and returns what they left out. */
  settle(now: Instant): readonly LeftOut<Source>[] {
    const left: LeftOut<Source>[] = []
    for (const [source, { since, leftOut }] of this.#windows) {
      if (now - since < this.#bounds.windowMs) continue
      this.#windows.delete(source)
      if (leftOut > 0) left.push({ source, events: leftOut })
    }
    return left
  }
}
