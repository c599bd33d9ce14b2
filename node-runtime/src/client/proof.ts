/** Verifies from genesis alone that a transaction is on the chain, and with which result. The node that answers need not be trusted. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import * as id from '@baton/shared/base/id-schemas'
import type { Hash, Height } from '@baton/shared/base/ids'
import { verifyInclusion } from '@baton/shared/base/merkle/merkle'
import type { ClusterVote } from '@baton/shared/core/chain/blocks/cluster-votes'
import { decodeReceipt } from '@baton/shared/core/chain/codec/receipt'
import { decodeSigned, transactionId } from '@baton/shared/core/chain/codec/transaction'
import type { OpenedHeader } from '@baton/shared/core/chain/proofs/decided-header'
import { verifyTransactionProof } from '@baton/shared/core/chain/proofs/transaction-proof'
import type { AnyTransaction, Receipt } from '@baton/shared/core/chain/types'
import type { BookTrust } from '@baton/shared/trust/notice-book'
import * as z from 'zod'
import { bytes, evidenceSchema, notProven, openHeader, partsSchema, readSaid } from '../api/open-header.ts'

/** A transaction that more than two thirds of the clusters have decided. */
export interface ProvenTransaction {
  readonly id: Hash
  readonly height: Height
  readonly index: number
  /** Hash and date of its block. The date is the proposer's, and informative. */
  readonly block: Hash
  readonly time: number
  /** Who signed that block. That a cluster is missing means only that the node which has answered does not show its vote. */
  readonly votes: readonly ClusterVote[]
  /** The signed bytes. */
  readonly bytes: Uint8Array
  /** The same, decoded; null when a newer version than this one has to read it. */
  readonly transaction: AnyTransaction | null
  /** The result; null until the next block is decided, because that block certifies the result. */
  readonly receipt: Receipt | null
}

/** A path in a Merkle tree fits several positions, because no header has the number of transactions. So only the receipt proves `index`. */
export type DecidedTransaction =
  (ProvenTransaction & { readonly receipt: Receipt }) | (Omit<ProvenTransaction, 'index'> & { readonly receipt: null })

const inclusion = z.object({ index: id.count, size: id.count, path: z.array(id.hash).max(64) })
/** @internal */
export const transactionProofSchema = z.object({
  signed: bytes,
  receiptBytes: bytes,
  proof: z.object({
    transaction: inclusion,
    receipt: inclusion,
    parts: partsSchema,
  }),
  evidence: evidenceSchema,
})

/** ID10: where votes do not name genesis, a transaction of format 2 still shows whose block it is. @throws BatonError PROOF_INVALID */
export function transactionIn({ members }: BookTrust, bytes: Uint8Array): AnyTransaction | null {
  const signed = decodeSigned(sha256, bytes)
  if (!signed.ok) return null
  const { transaction } = signed.value
  if (!('genesis' in transaction) || transaction.genesis === members.genesis) return transaction
  throw notProven('it is from another network of this name, such as a rehearsal: its transaction names another genesis')
}

const sharedPartSchema = transactionProofSchema.pick({ evidence: true })
const ownPartSchema = transactionProofSchema.omit({ evidence: true })

/** @internal The verified headers of a block and of the next one, which all proofs of that block share. @throws BatonError PROOF_INVALID */
export async function openEvidence(trust: BookTrust, said: unknown) {
  const { evidence } = readSaid(sharedPartSchema, { evidence: said })
  if (evidence === null) throw notProven('the node does not have the masters of this block')
  const block = await openHeader(trust, evidence.block)
  const next = evidence.next && (await openHeader(trust, evidence.next))
  if (next !== null && next.header.previous !== block.hash) throw notProven('the next block follows another block')
  return { block, next }
}

/** @param shared those of the answer's block, if they are verified already @throws BatonError PROOF_INVALID when the answer does not prove the transaction */
export async function verifyProof(
  trust: BookTrust,
  wanted: Hash,
  answer: unknown,
  shared?: Promise<{ readonly block: OpenedHeader; readonly next: OpenedHeader | null }>,
): Promise<DecidedTransaction> {
  const { block, next } = await (shared ?? openEvidence(trust, Object(answer).evidence))
  const { signed, receiptBytes, proof } = readSaid(ownPartSchema, answer)
  if (transactionId(sha256, signed) !== wanted) throw notProven('the answer has another transaction')
  const { height, time, transactionsRoot } = block.header
  if (!verifyInclusion(sha256, transactionsRoot, signed, proof.transaction))
    throw notProven('the transaction is not in the block')
  const proven = {
    id: wanted,
    height,
    block: block.hash,
    time,
    votes: block.votes,
    bytes: signed,
    transaction: transactionIn(trust, signed),
  }
  if (next === null) return { ...proven, receipt: null }
  const { result } = next.header
  if (
    proof.parts.height !== height ||
    !verifyTransactionProof(sha256, { transactionsRoot, result }, { bytes: signed, receiptBytes, proof })
  ) {
    throw notProven('the receipt differs from the result that the network agreed on')
  }
  const receipt = decodeReceipt(receiptBytes)
  if (!receipt.ok) throw notProven(`the receipt is not valid: ${receipt.why}`)
  // The path of a receipt fits several positions too, so the receipt could be that of a neighbor.
  if (receipt.value.id !== wanted || receipt.value.height !== height)
    throw notProven('the receipt is of another transaction')
  return { ...proven, index: receipt.value.index, receipt: receipt.value }
}
