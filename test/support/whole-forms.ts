/** The product encodes and proves piece by piece. These do it in one call, for tests. */
import { assert } from '@baton/shared/base/assert'
import type { Hash, Height } from '@baton/shared/base/ids'
import { finish } from '@baton/shared/base/long-work'
import { type InclusionProof, inclusionIn, merkleTree } from '@baton/shared/base/merkle/merkle'
import type { Result } from '@baton/shared/base/result'
import type { HashFunction } from '@baton/shared/base/step'
import { areResultParts, type ChainState, resultHash } from '@baton/shared/core/chain/chain'
import { joinBlock } from '@baton/shared/core/chain/codec/block'
import { encodeHeader } from '@baton/shared/core/chain/codec/block-header'
import { encodeCertificate } from '@baton/shared/core/chain/codec/certificate'
import { encodeTransaction, joinSignature } from '@baton/shared/core/chain/codec/transaction'
import { decidedHeader } from '@baton/shared/core/chain/proofs/decided-header'
import { proveBlock } from '@baton/shared/core/chain/proofs/proven-block'
import {
  type AnswerProof,
  answerYielding,
  type QueryAnswer,
  type QueryContext,
} from '@baton/shared/core/chain/proofs/queries'
import { verifyStateProof } from '@baton/shared/core/chain/proofs/state-proof'
import { type ProvenTransaction, proveIn } from '@baton/shared/core/chain/proofs/transaction-proof'
import { checkStoredBlock } from '@baton/shared/core/chain/state/stored-block'
import type { ChainReader } from '@baton/shared/core/chain/store'
import type { AnyTransaction, Block } from '@baton/shared/core/chain/types'
import { PEER_PROTOCOL, type PeerMessage } from '@baton/shared/formats/peer-messages'
import { encodePeerAs } from '@baton/shared/wire/peer-codec'

export function proveInclusion(hash: HashFunction, leaves: readonly Uint8Array[], index: number): InclusionProof {
  return inclusionIn(finish(merkleTree(hash, leaves.length, (at) => leaves[at]!)), index)
}

/** The bytes that are sent and stored. */
export function encodeSigned(transaction: AnyTransaction, signature: Uint8Array): Uint8Array {
  return joinSignature(encodeTransaction(transaction), signature)
}

/** Fails with `BAD_REQUEST` when the application does not know the path. */
export function answerQuery(chain: ChainState, path: string, context: QueryContext): Result<QueryAnswer> {
  return finish(answerYielding(chain, path, context))
}

/** Whether the state with the result hash `result` has `proof.value` at `proof.key`. Never throws. */
export function verifyAnswer(hash: HashFunction, result: Hash, proof: AnswerProof, buckets?: number): boolean {
  return (
    areResultParts(proof.result) &&
    resultHash(hash, proof.result) === result &&
    verifyStateProof(hash, proof.result.state, proof.key, proof.value, proof.state, buckets)
  )
}

/** Null when no executed block has the transaction. Throws `STORAGE_DAMAGED`. */
export function proveTransaction(hash: HashFunction, reader: ChainReader, id: Hash): ProvenTransaction | null {
  const found = reader.transaction(id)
  if (found === null) return null
  const proven = finish(proveBlock(hash, reader, finish(checkStoredBlock(hash, reader, found.height))))
  return proveIn(proven, decidedHeader(hash, reader, (found.height + 1) as Height), id, found.index)
}

export function encodeBlock(block: Omit<Block, 'bytes' | 'hash'>): Uint8Array {
  const commit = block.lastCommit === null ? null : encodeCertificate(block.lastCommit)
  return joinBlock(encodeHeader(block.header), block.credentials, commit, block.transactions)
}

/** Encodes in the newest version. The sender must keep lists and bodies within `LIMITS`, because the receiver refuses larger ones. */
export function encodePeer(message: PeerMessage): Uint8Array {
  const frame = encodePeerAs(PEER_PROTOCOL.max, message)
  assert(frame !== null, 'the newest version has every message')
  return frame
}
