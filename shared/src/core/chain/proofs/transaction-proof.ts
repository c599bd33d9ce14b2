/** Proves that a transaction is in a decided block, and that the network has agreed on its receipt. */

import type { Hash, Height } from '../../../base/ids.ts'
import { type InclusionProof, inclusionIn, verifyInclusion } from '../../../base/merkle/merkle.ts'
import type { HashFunction } from '../../../base/step.ts'
import { areResultParts, type ResultParts, resultHash } from '../chain.ts'
import { decodeReceipt } from '../codec/receipt.ts'
import { damagedBlock } from '../state/stored-field.ts'
import type { Block, Receipt } from '../types.ts'
import type { DecidedHeader } from './decided-header.ts'
import type { ProvenBlock } from './proven-block.ts'

export interface TransactionProof {
  /** Proves the transaction's bytes against `transactionsRoot` of the block header. */
  readonly transaction: InclusionProof
  /** Proves the encoded receipt against `parts.receipts`. */
  readonly receipt: InclusionProof
  /** The parts of the height's result hash, which the next block's header repeats. */
  readonly parts: ResultParts
}

export interface ProvenTransaction {
  readonly id: Hash
  readonly height: Height
  readonly index: number
  readonly bytes: Uint8Array
  readonly receipt: Receipt
  /** The encoded receipt, as it was hashed. */
  readonly receiptBytes: Uint8Array
  readonly proof: TransactionProof
  readonly block: Block
  /** The encoded certificate that decided the block. */
  readonly certificate: Uint8Array
  readonly result: Hash
  /** Proves the block, and with the next block also the result, to anyone who has genesis. Null when the stored history of tokens begins after this block. */
  readonly evidence: { readonly block: DecidedHeader; readonly next: DecidedHeader | null } | null
}

/**
 * Proves a transaction of this block in the same time, however large the block is. Throws `STORAGE_DAMAGED`.
 * @param next the header of the next block; null while there is none
 */
export function proveIn(proven: ProvenBlock, next: DecidedHeader | null, id: Hash, index: number): ProvenTransaction {
  const { block, certificate, result, parts, trees, evidence } = proven
  const { height } = block.header
  const [bytes, receiptBytes] = [block.transactions[index], proven.receipts[index]]
  const receipt = receiptBytes === undefined ? null : decodeReceipt(receiptBytes)
  if (bytes === undefined || receiptBytes === undefined || receipt?.ok !== true || receipt.value.id !== id) {
    throw damagedBlock(height, `transaction ${id} is not at its place`)
  }
  return {
    id,
    height,
    index,
    bytes,
    receipt: receipt.value,
    receiptBytes,
    proof: { transaction: inclusionIn(trees.transactions, index), receipt: inclusionIn(trees.receipts, index), parts },
    block,
    certificate,
    result,
    evidence: evidence && { block: evidence, next },
  }
}

/**
 * Whether the block with `transactionsRoot` has the transaction, and the result hash `result` of that height includes its receipt. Never throws.
 */
export function verifyTransactionProof(
  hash: HashFunction,
  trusted: { readonly transactionsRoot: Hash; readonly result: Hash },
  proven: Pick<ProvenTransaction, 'bytes' | 'receiptBytes' | 'proof'>,
): boolean {
  const { bytes, receiptBytes, proof } = proven
  return (
    verifyInclusion(hash, trusted.transactionsRoot, bytes, proof.transaction) &&
    proof.receipt.index === proof.transaction.index &&
    verifyInclusion(hash, proof.parts.receipts, receiptBytes, proof.receipt) &&
    areResultParts(proof.parts) &&
    resultHash(hash, proof.parts) === trusted.result
  )
}
