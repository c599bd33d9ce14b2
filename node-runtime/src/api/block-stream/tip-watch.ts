/** Tells subscribers the tip. They share one question to the main thread, which is asked only while one of them waits. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'

export class TipWatch {
  readonly #readableTip: () => Promise<Height>
  #next: Promise<Height> | null = null

  constructor(readableTip: () => Promise<Height>) {
    this.#readableTip = readableTip
  }

  /** The tip after a short pause. No answer comes while the main thread hangs, so the node then looks silent. */
  next(): Promise<Height> {
    this.#next ??= sleep(LIMITS.subscriberLookMs, undefined, { ref: false })
      .then(this.#readableTip)
      .finally(() => {
        this.#next = null
      })
    return this.#next
  }
}
