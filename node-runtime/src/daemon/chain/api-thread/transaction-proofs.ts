/**
 * Proofs of transactions. The part that the transactions of one block share is made once, in steps, and kept for the blocks that were requested last.
 */

import type { Hash, Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { LongWork } from '@baton/shared/base/long-work'
import type { HashFunction } from '@baton/shared/base/step'
import type { DecidedHeader } from '@baton/shared/core/chain/proofs/decided-header'
import { type ProvenBlock, proveBlock } from '@baton/shared/core/chain/proofs/proven-block'
import { type ProvenTransaction, proveIn } from '@baton/shared/core/chain/proofs/transaction-proof'
import { transactionNotHere } from '@baton/shared/core/chain/state/first-block'
import { damaged } from '@baton/shared/core/chain/state/stored-field'
import type { ChainReader } from '@baton/shared/core/chain/store'
import type { StoredBlocks } from './stored-blocks.ts'

interface Kept {
  readonly proven: ProvenBlock
  /** Header of the block above; null until there is one. */
  next: DecidedHeader | null
}

export class TransactionProofs {
  readonly #hash: HashFunction
  readonly #reader: ChainReader
  readonly #blocks: StoredBlocks
  /** In the order of the last request, the newest at the end. */
  readonly #kept = new Map<Height, Kept>()

  constructor(hash: HashFunction, reader: ChainReader, blocks: StoredBlocks) {
    this.#hash = hash
    this.#reader = reader
    this.#blocks = blocks
  }

  /** Null when no executed block has it. @throws BatonError NOT_HERE, STORAGE_DAMAGED */
  *prove(id: Hash): LongWork<ProvenTransaction | null> {
    const found = this.#reader.transaction(id)
    if (found === null) {
      this.#reader.checkAbsent?.(id)
      return null
    }
    const lack = transactionNotHere(this.#reader, id)
    if (lack !== null) throw lack
    const { height, index } = found
    const kept = this.#kept.get(height) ?? { proven: yield* this.#proveBlock(height), next: null }
    this.#keep(height, kept)
    kept.next ??= this.#blocks.evidence((height + 1) as Height)
    return proveIn(kept.proven, kept.next, id, index)
  }

  *#proveBlock(height: Height): LongWork<ProvenBlock> {
    const checked = yield* this.#blocks.whole(height)
    if (!checked?.receipts.length) throw damaged(`a transaction names block ${height}, which has none`)
    return yield* proveBlock(this.#hash, this.#reader, checked)
  }

  #keep(height: Height, kept: Kept): void {
    this.#kept.delete(height)
    if (this.#kept.size >= LIMITS.provenBlocks) this.#kept.delete(this.#kept.keys().next().value!)
    this.#kept.set(height, kept)
  }
}
