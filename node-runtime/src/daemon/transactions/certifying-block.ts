/**
 * LE33: only the next block certifies a result. So when no transaction follows a change, the masters decide one empty block soon, and readers need not
 * wait for the heartbeat block. Readers have no say in this, and cannot cause blocks.
 */
import { LIMITS } from '@baton/shared/limits'

export class CertifyingBlock {
  readonly #isNeeded: () => boolean
  readonly #ask: () => void
  #timer: NodeJS.Timeout | undefined

  /** @param ask begins the height, if it still waits for work */
  constructor(isNeeded: () => boolean, ask: () => void) {
    this.#isNeeded = isNeeded
    this.#ask = ask
  }

  heightStarted(): void {
    this.stop()
    this.#timer = setTimeout(() => {
      if (this.#isNeeded()) this.#ask()
    }, LIMITS.certifyAfterMs)
  }

  stop(): void {
    clearTimeout(this.#timer)
  }
}
