/** The data that the proofs of all transactions of a block share. */

import type { LongWork } from '../../../base/long-work.ts'
import { type MerkleTree, merkleTree } from '../../../base/merkle/merkle.ts'
import type { HashFunction } from '../../../base/step.ts'
import type { CheckedBlock } from '../state/stored-block.ts'
import type { ChainReader } from '../store.ts'
import { type DecidedHeader, evidenceOf } from './decided-header.ts'

export interface ProvenBlock extends CheckedBlock {
  readonly trees: { readonly transactions: MerkleTree; readonly receipts: MerkleTree }
  /** Null when the stored history of tokens begins after this block. */
  readonly evidence: DecidedHeader | null
}

/** @param checked must have a transaction */
export function* proveBlock(
  hash: HashFunction,
  reader: Pick<ChainReader, 'stateValue'>,
  checked: CheckedBlock,
): LongWork<ProvenBlock> {
  const treeOf = (leaves: readonly Uint8Array[]) => merkleTree(hash, leaves.length, (index) => leaves[index]!)
  const trees = { transactions: yield* treeOf(checked.block.transactions), receipts: yield* treeOf(checked.receipts) }
  return { ...checked, trees, evidence: evidenceOf(reader, checked) }
}
