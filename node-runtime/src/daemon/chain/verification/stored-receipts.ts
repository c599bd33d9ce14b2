/** HI3: only its whole block shows that a stored receipt is unchanged. That costs as much as the block is large, so it is not repeated without need. */

import type { Height, Instant } from '@baton/shared/base/ids'
import type { LongWork } from '@baton/shared/base/long-work'
import type { HashFunction } from '@baton/shared/base/step'
import { checkStoredBlock } from '@baton/shared/core/chain/state/stored-block'
import type { ChainReader } from '@baton/shared/core/chain/store'

/** A block that was just executed or checked needs no check. Clients and gossip ask most often for those, and a client's wait for its answer is shorter than this. */
const FRESH_MS = 30_000
const FRESH_BLOCKS = 1_024

export class StoredReceipts {
  readonly #hash: HashFunction
  readonly #reader: ChainReader
  readonly #now: () => Instant
  /** Oldest first. */
  readonly #freshSince = new Map<Height, Instant>()
  /** The store shows a block a moment before its execution is reported. */
  #reported: Height

  constructor(hash: HashFunction, reader: ChainReader, now: () => Instant) {
    this.#hash = hash
    this.#reader = reader
    this.#now = now
    this.#reported = reader.tip()
  }

  executed(height: Height): void {
    this.#reported = height
    this.#refresh(height)
  }

  /** Throws as `checkStoredBlock` does. */
  *check(height: Height): LongWork<void> {
    const since = this.#freshSince.get(height) ?? -Infinity
    if (height > this.#reported || this.#now() - since < FRESH_MS) return
    yield* checkStoredBlock(this.#hash, this.#reader, height)
    this.#refresh(height)
  }

  #refresh(height: Height): void {
    const fresh = this.#freshSince
    fresh.delete(height)
    fresh.set(height, this.#now())
    if (fresh.size > FRESH_BLOCKS) fresh.delete(fresh.keys().next().value!)
  }
}
