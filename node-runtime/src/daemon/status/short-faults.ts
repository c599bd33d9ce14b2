/** Counts faults that end before they raise an alert. One is noise, but many show a line or a disk that is failing. */

import type { Instant } from '@baton/shared/base/ids'
import type { Reason } from './health.ts'

const COUNTED: readonly Reason['code'][] = ['stalled', 'not-following', 'no-majority', 'authority-down']
const WINDOW = { ms: 600_000, faults: 5 }

export class ShortFaults {
  #ended: readonly { readonly code: Reason['code']; readonly at: Instant }[] = []

  ended(code: Reason['code'], at: Instant): void {
    if (COUNTED.includes(code)) this.#ended = [...this.#recent(at), { code, at }]
  }

  /** A switch causes such faults, and changes the lines that count. */
  forget(): void {
    this.#ended = []
  }

  reasons(now: Instant): readonly Reason[] {
    const many = [...Map.groupBy(this.#recent(now), ({ code }) => code)].filter(
      ([, { length }]) => length >= WINDOW.faults,
    )
    const counts = many.map(([code, { length }]) => `${code} ${length} times`).join(', ')
    return many.length === 0
      ? []
      : [{ code: 'slow-node', cause: 'recurs', why: `short faults in the last ten minutes: ${counts}` }]
  }

  #recent(now: Instant) {
    return this.#ended.filter(({ at }) => now - at < WINDOW.ms)
  }
}
