/** The state while a block is executed: the stored state, with the writes of the block's transactions so far. */

import type { ClusterId, Height, PublicKey } from '../../../base/ids.ts'
import { keepShape, UNUSED } from '../../../base/keep-shape.ts'
import type { ChangedMembers, StateView, StateWrite, TipView } from '../application.ts'
import type { ChainState } from '../chain.ts'
import type { ChainReader } from '../store.ts'
import { SYSTEM_PREFIX } from '../types.ts'
import { readCreator } from './earlier-records.ts'
import { rulesAt } from './rules-votes.ts'

/** The stored state after the last executed block. */
export function storedState(
  reader: Pick<ChainReader, 'stateValue'>,
  chain: Pick<ChainState, 'votes' | 'tip'>,
): TipView {
  return {
    rules: rulesAt(chain.votes, (chain.tip.height + 1) as Height),
    get: (key) => (key.startsWith(SYSTEM_PREFIX) ? null : reader.stateValue(key)),
    creator: (record) => readCreator(record, (key) => reader.stateValue(key)),
    mintsFor: (key) => chain.votes.minters.get(key) ?? null,
    changedMembers: () => chain.votes.changed ?? null,
  }
}

export class BlockState implements StateView {
  /** Set when a read failed. This node's disk is at fault then, not the transaction, so there must be no receipt. */
  storeFailure: { readonly cause: unknown } | null = null
  readonly #reader: Pick<ChainReader, 'stateValue'>
  readonly #chain: Pick<ChainState, 'votes'>
  /** Entries of the chain that the reader does not have yet. */
  readonly #fresh: ReadonlyMap<string, Uint8Array>
  readonly #read = new Map<string, Uint8Array | null>()
  readonly #written = new Map<string, Uint8Array | null>()

  static {
    keepShape(new BlockState(UNUSED, UNUSED))
  }

  constructor(
    reader: Pick<ChainReader, 'stateValue'>,
    chain: Pick<ChainState, 'votes'>,
    fresh: ReadonlyMap<string, Uint8Array> = new Map(),
  ) {
    this.#reader = reader
    this.#chain = chain
    this.#fresh = fresh
  }

  get(key: string): Uint8Array | null {
    const written = this.#written.get(key)
    if (written !== undefined) return written
    const known = this.#read.get(key)
    if (known !== undefined) return known
    const value = key.startsWith(SYSTEM_PREFIX) ? null : this.#stored(key)
    this.#read.set(key, value)
    return value
  }

  creator(record: string): PublicKey | null {
    return readCreator(record, (key) => this.#fresh.get(key) ?? this.#stored(key))
  }

  mintsFor(key: PublicKey): ClusterId | null {
    return this.#chain.votes.minters.get(key) ?? null
  }

  changedMembers(): ChangedMembers | null {
    return this.#chain.votes.changed ?? null
  }

  apply(writes: readonly StateWrite[]): void {
    for (const { key, value } of writes) this.#written.set(key, value)
  }

  /** What the transactions have read of the stored state. */
  reads(): ReadonlyMap<string, Uint8Array | null> {
    return this.#read
  }

  /** The last value of every key that was written. */
  changes(): ReadonlyMap<string, Uint8Array | null> {
    return this.#written
  }

  #stored(key: string): Uint8Array | null {
    try {
      return this.#reader.stateValue(key)
    } catch (cause) {
      this.storeFailure = { cause }
      throw cause
    }
  }
}
