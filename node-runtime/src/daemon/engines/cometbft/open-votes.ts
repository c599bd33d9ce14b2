/** The heights at which this master has precommitted a block, until their commits have shown whether its vote was counted. */

import type { SignRequest } from '@baton/shared/formats/log/sign-state'

/** Blocks for which a vote is remembered. */
const KEPT = 50

export class OpenVotes {
  readonly #open = new Set<number>()

  signed({ height, step, block }: SignRequest): void {
    if (step === 'precommit' && block !== null) this.#open.add(height)
  }

  /** Heights up to this one, oldest first. Older ones may have been deleted by the engine. */
  due(height: number): readonly number[] {
    for (const open of this.#open) if (open <= height - KEPT) this.#open.delete(open)
    return [...this.#open].filter((open) => open <= height).sort((a, b) => a - b)
  }

  decided(height: number): void {
    this.#open.delete(height)
  }

  /** The node has just become master. */
  reset(): void {
    this.#open.clear()
  }
}
