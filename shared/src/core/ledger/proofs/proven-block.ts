/** The data that the proofs of all transactions of a block share. */
import { decodeStoredBlock } from '../../../codec/block.ts'
import { transactionId } from '../../../codec/transaction.ts'
import type { Hash, Height } from '../../../ids.ts'
import type { ChainReader } from '../../../ports/node-store.ts'
import type { LongWork } from '../../long-work.ts'
import { type MerkleTree, merkleTree, treeRoot } from '../../merkle/merkle.ts'
import type { HashFunction } from '../../step.ts'
import type { ResultParts } from '../chain.ts'
import { readResultParts } from '../state/stored-chain.ts'
import { damaged } from '../state/stored-field.ts'
import type { Block } from '../types.ts'
import { type DecidedHeader, decidedHeader } from './decided-header.ts'

export interface ProvenBlock {
  readonly block: Block
  /** The encoded certificate of the block. */
  readonly certificate: Uint8Array
  readonly result: Hash
  readonly parts: ResultParts
  readonly transactions: MerkleTree
  readonly receipts: MerkleTree
  /** Null when the store has no history of tokens. */
  readonly evidence: DecidedHeader | null
}

/** Reads an executed block, which must have a transaction, and its receipts. Throws `STORAGE_DAMAGED`. */
export function* proveBlock(
  hash: HashFunction,
  reader: ChainReader,
  genesisResult: Hash,
  height: Height,
): LongWork<ProvenBlock> {
  const stored = reader.block(height)
  const decoded = stored === null ? null : decodeStoredBlock(hash, stored.bytes)
  if (stored === null || decoded?.ok !== true) throw damaged(`block ${height}`)
  yield
  const block = decoded.value
  const bodies = block.transactions
  const transactions = yield* merkleTree(hash, bodies.length, (index) => bodies[index]!)
  const receipts = yield* merkleTree(hash, bodies.length, (index) => {
    const found = reader.transaction(transactionId(hash, bodies[index]!))
    if (found === null) throw damaged(`a receipt of block ${height} is missing`)
    return found.receipt
  })
  const parts = readResultParts(reader, genesisResult, height)
  if (treeRoot(receipts) !== parts.receipts) throw damaged(`the receipts of block ${height}`)
  yield
  const evidence = decidedHeader(hash, reader, height)
  return { block, certificate: stored.certificate, result: stored.result, parts, transactions, receipts, evidence }
}
