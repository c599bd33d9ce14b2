/**
 * Notices that the chain decides without the votes of this validator, although they are signed: from this host they arrive too late, or not at all. The host
 * of another node may be nearer to the other validators, or have a better line.
 */

import { LIMITS } from '@baton/shared/base/limits'
import type { SignRequest } from '@baton/shared/formats/log/sign-state'

/** Blocks for which a vote is remembered. */
const KEPT = 50
/** A node that has given way cannot see whether its votes would count again. If those of no host do, to hand over again and again would not help. */
const REMEMBERED_MS = 600_000

export class CountedVotes {
  readonly #now: () => number
  /** Heights at which a block was precommitted, and whose blocks have not been looked at yet. */
  readonly #open = new Set<number>()
  #missed = 0
  #missedAt = Number.NEGATIVE_INFINITY

  constructor(now: () => number) {
    this.#now = now
  }

  signed({ height, step, block }: SignRequest): void {
    if (step === 'precommit' && block !== null) this.#open.add(height)
  }

  /** Heights up to this one whose blocks show whether the vote was counted, oldest first. Older ones may have been deleted by the engine. */
  due(height: number): readonly number[] {
    for (const open of this.#open) if (open <= height - KEPT) this.#open.delete(open)
    return [...this.#open].filter((open) => open <= height).sort((a, b) => a - b)
  }

  decided(height: number, counted: boolean): void {
    this.#open.delete(height)
    this.#missed = counted ? 0 : this.#missed + 1
    this.#missedAt = this.#missed >= LIMITS.missedBlocks ? this.#now() : Number.NEGATIVE_INFINITY
  }

  /** SP4: the same for all nodes that have missed enough, so that none of them gives way to another. */
  missed(): number {
    return this.#now() - this.#missedAt < REMEMBERED_MS ? LIMITS.missedBlocks : 0
  }

  /** The node is master no more, or has just become it. */
  reset(): void {
    this.#open.clear()
    this.#missed = 0
  }
}
