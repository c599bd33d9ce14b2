/**
 * Proofs of transactions. The part that the transactions of one block share is made once, in steps, and kept for the blocks that were requested last.
 */
import { type DecidedHeader, decidedHeader } from '@baton/shared/core/ledger/proofs/decided-header'
import { type ProvenBlock, proveBlock } from '@baton/shared/core/ledger/proofs/proven-block'
import { type ProvenTransaction, proveIn } from '@baton/shared/core/ledger/proofs/transaction-proof'
import type { LongWork } from '@baton/shared/core/long-work'
import type { HashFunction } from '@baton/shared/core/step'
import type { Hash, Height } from '@baton/shared/ids'
import { LIMITS } from '@baton/shared/limits'
import type { ChainReader } from '@baton/shared/ports/node-store'

interface Kept {
  readonly proven: ProvenBlock
  /** Header of the block above; null until there is one. */
  next: DecidedHeader | null
}

export class TransactionProofs {
  readonly #hash: HashFunction
  readonly #reader: ChainReader
  readonly #genesisResult: Hash
  /** In the order of the last request, the newest at the end. */
  readonly #kept = new Map<Height, Kept>()

  constructor(hash: HashFunction, reader: ChainReader, genesisResult: Hash) {
    this.#hash = hash
    this.#reader = reader
    this.#genesisResult = genesisResult
  }

  /** Null when no executed block has it. Throws `STORAGE_DAMAGED`. */
  *prove(id: Hash): LongWork<ProvenTransaction | null> {
    const found = this.#reader.transaction(id)
    if (found === null || found.receipt.length === 0) return null
    const { height } = found
    const kept = this.#kept.get(height) ?? {
      proven: yield* proveBlock(this.#hash, this.#reader, this.#genesisResult, height),
      next: null,
    }
    this.#keep(height, kept)
    kept.next ??= decidedHeader(this.#hash, this.#reader, (height + 1) as Height)
    return proveIn(kept.proven, kept.next, this.#reader, id)
  }

  #keep(height: Height, kept: Kept): void {
    this.#kept.delete(height)
    if (this.#kept.size >= LIMITS.provenBlocks) this.#kept.delete(this.#kept.keys().next().value!)
    this.#kept.set(height, kept)
  }
}
