/**
 * Notices that the chain decides without the votes of this validator, although they are signed: from this host they arrive too late, or not at all. The host
 * of another node may be nearer to the other validators, or have a better line.
 */
import type { SignRequest } from '@baton/shared/formats/log/sign-state'

/** Blocks in a row. */
const MISSED_MAX = 10
/** Blocks for which a vote is remembered. */
const KEPT = 50
/** If the votes from no host arrive in time, handing over again and again would not help. */
const REST_MS = 600_000

export class CountedVotes {
  readonly #now: () => number
  /** Heights at which a block was precommitted, and whose blocks have not been looked at yet. */
  readonly #open = new Set<number>()
  #missed = 0
  #restsUntil = Number.NEGATIVE_INFINITY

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

  /** Returns true when the node should hand over. */
  decided(height: number, counted: boolean): boolean {
    this.#open.delete(height)
    this.#missed = counted ? 0 : this.#missed + 1
    if (this.#missed < MISSED_MAX || this.#now() < this.#restsUntil) return false
    this.#restsUntil = this.#now() + REST_MS
    this.#missed = 0
    return true
  }

  /** The node is master no more, or has just become it. */
  reset(): void {
    this.#open.clear()
    this.#missed = 0
  }
}
