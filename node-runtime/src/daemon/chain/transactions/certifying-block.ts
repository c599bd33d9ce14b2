/**
 * LE33: only the next block certifies a result. So when no transaction follows a change, the masters decide one empty block soon, and later readers need not
 * wait. A reader that comes earlier asks for that block itself (`core/node/heights/readers.ts`).
 */
import { LIMITS } from '@baton/shared/base/limits'

export class CertifyingBlock {
  readonly #isNeeded: () => boolean
  readonly #isUrgent: () => boolean
  readonly #ask: () => void
  #timer: NodeJS.Timeout | undefined

  /**
   * @param isUrgent MB4: the block announces a change of the members, which is in force only after it
   * @param ask begins the height, if it still waits for work
   */
  constructor(isNeeded: () => boolean, isUrgent: () => boolean, ask: () => void) {
    this.#isNeeded = isNeeded
    this.#isUrgent = isUrgent
    this.#ask = ask
  }

  heightStarted(): void {
    this.stop()
    if (this.#isUrgent()) this.#ask()
    this.#timer = setTimeout(() => {
      if (this.#isNeeded()) this.#ask()
    }, LIMITS.certifyAfterMs)
  }

  stop(): void {
    clearTimeout(this.#timer)
  }
}
