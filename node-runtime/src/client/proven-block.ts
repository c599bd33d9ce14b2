/** Verifies from genesis alone what a block has, with which results, and who signed it. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { ClusterId, Hash, Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { merkleRoot } from '@baton/shared/base/merkle/merkle'
import type { ClusterVote } from '@baton/shared/core/chain/blocks/cluster-votes'
import { resultHash } from '@baton/shared/core/chain/chain'
import { decodeReceipt } from '@baton/shared/core/chain/codec/receipt'
import { transactionId } from '@baton/shared/core/chain/codec/transaction'
import type { Receipt } from '@baton/shared/core/chain/types'
import type { BookTrust } from '@baton/shared/trust/notice-book'
import * as z from 'zod'
import { bytes, evidenceSchema, notProven, openHeader, partsSchema, readSaid } from '../api/open-header.ts'
import type { BlockPage, BlockRange } from './block-range.ts'
import { type ProvenTransaction, transactionIn } from './proof.ts'

/** A block that more than two thirds of the clusters have decided. */
export interface ProvenBlock {
  readonly height: Height
  readonly hash: Hash
  /** Hash of the block before it. */
  readonly previous: Hash
  /** The proposer's date in ms, informative. */
  readonly time: number
  readonly proposer: ClusterId
  /**
   * One for each cluster. Which clusters signed, and with which node, is proven. That a cluster is missing means only that the node which has answered
   * does not show its vote.
   */
  readonly votes: readonly ClusterVote[]
  /** All of them, in order. Their receipts are null until the next block is decided. */
  readonly transactions: readonly ProvenTransaction[]
}

/** @internal */
export const blockProofSchema = z.object({
  transactions: z.array(bytes).max(LIMITS.blockTransactions),
  receipts: z.array(bytes).max(LIMITS.blockTransactions),
  parts: partsSchema,
  evidence: evidenceSchema,
})
const pageSchema = z.object({
  blocks: z.array(blockProofSchema).min(1).max(LIMITS.blocksPerPage),
  next: z.int().positive().nullable(),
})

/** @throws BatonError PROOF_INVALID when the answer does not prove the block of this height */
export async function verifyBlock(trust: BookTrust, wanted: Height, answer: unknown): Promise<ProvenBlock> {
  return openBlock(trust, wanted, readSaid(blockProofSchema, answer))
}

/** The first blocks of the range, without a gap. Only the last of them can lack its receipts. @throws BatonError PROOF_INVALID */
export async function verifyBlocks(
  trust: BookTrust,
  { from, to }: BlockRange,
  answer: unknown,
): Promise<BlockPage<ProvenBlock>> {
  const page = readSaid(pageSchema, answer)
  const after = (from + page.blocks.length) as Height
  if (to !== undefined && after > to + 1) throw notProven(`it has blocks above height ${to}`)
  // Without `to`, only the node knows where its chain ends.
  const next = (to === undefined ? page.next === null : after > to) ? null : after
  if (page.next !== next) throw notProven('it leaves out blocks')
  if (page.blocks.slice(0, -1).some(({ evidence }) => evidence?.next === null)) throw notProven('it leaves out results')
  const blocks: ProvenBlock[] = []
  for (const [at, said] of page.blocks.entries()) blocks.push(await openBlock(trust, (from + at) as Height, said))
  return { blocks, next }
}

async function openBlock(
  trust: BookTrust,
  wanted: Height,
  said: z.infer<typeof blockProofSchema>,
): Promise<ProvenBlock> {
  const { transactions, evidence } = said
  if (evidence === null) throw notProven('the node does not have the masters of this block')
  const { hash, header, votes } = await openHeader(trust, evidence.block)
  const { height, previous, time, proposer } = header
  if (height !== wanted) throw notProven(`it is the block of height ${height}`)
  if (merkleRoot(sha256, transactions) !== header.transactionsRoot) throw notProven('it has other transactions')
  const receipts = evidence.next === null ? null : await receiptsOf(trust, hash, height, said)
  const proven = transactions.map((signed, index): ProvenTransaction => {
    const id = transactionId(sha256, signed)
    const receipt = receipts?.[index] ?? null
    return {
      id,
      height,
      index,
      block: hash,
      time,
      votes,
      bytes: signed,
      transaction: transactionIn(trust, signed),
      receipt,
    }
  })
  return { height, hash, previous, time, proposer, votes, transactions: proven }
}

/** The next block certifies the result. */
async function receiptsOf(
  trust: BookTrust,
  block: Hash,
  height: Height,
  { transactions, receipts, parts, evidence }: z.infer<typeof blockProofSchema>,
): Promise<readonly Receipt[]> {
  const next = await openHeader(trust, evidence!.next!)
  if (next.header.previous !== block) throw notProven('the next block follows another block')
  const isResult = resultHash(sha256, { ...parts, height }) === next.header.result
  if (!isResult || receipts.length !== transactions.length || merkleRoot(sha256, receipts) !== parts.receipts) {
    throw notProven('the receipts differ from the result that the network agreed on')
  }
  return receipts.map((bytes) => {
    const receipt = decodeReceipt(bytes)
    if (!receipt.ok) throw notProven(`a receipt is not valid: ${receipt.why}`)
    return receipt.value
  })
}
