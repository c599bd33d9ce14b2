/** Answers queries about the state at the tip, with proofs against the result hash. Also verifies such proofs for clients. */

import { blockTransaction } from '../../../codec/block.ts'
import { decodeReceipt } from '../../../codec/receipt.ts'
import { decodeSigned } from '../../../codec/transaction.ts'
import { isErrorCode } from '../../../errors.ts'
import type { Hash, Height } from '../../../ids.ts'
import type { ChainReader } from '../../../ports/node-store.ts'
import { failure, type Result, success } from '../../../result.ts'
import { finish, type LongWork } from '../../long-work.ts'
import type { HashFunction } from '../../step.ts'
import type { Application, QueryView } from '../application.ts'
import { areResultParts, type ChainState, type ResultParts, resultHash } from '../chain.ts'
import { storedState } from '../execution/block-state.ts'
import { damaged } from '../state/stored-field.ts'
import { proveState, type StateProof, verifyStateProof } from './state-proof.ts'

/**
 * Proves the value of the state at `key`; null proves that there is none. The result hash of height H is in the header of block H+1, and so certified
 * with that block.
 */
export interface AnswerProof {
  readonly key: string
  readonly value: Uint8Array | null
  readonly state: StateProof
  readonly result: ResultParts
}

export interface QueryAnswer {
  readonly path: string
  readonly height: Height
  readonly result: Hash
  /** Plain data; null when the path has no value. */
  readonly value: unknown
  /** Null when no single entry of the state proves the answer. */
  readonly proof: AnswerProof | null
}

export interface QueryContext {
  readonly hash: HashFunction
  readonly reader: ChainReader
  readonly application: Application
}

/** Fails with `BAD_REQUEST` when the application does not know the path. */
export function answerQuery(chain: ChainState, path: string, context: QueryContext): Result<QueryAnswer> {
  return finish(answerYielding(chain, path, context))
}

/** Uses `chain` only in the first step, so that the answer is for the tip at that time. */
export function* answerYielding(chain: ChainState, path: string, context: QueryContext): LongWork<Result<QueryAnswer>> {
  const { hash, reader, application } = context
  const outcome = application.query(path, queryView(hash, reader, chain))
  if (!outcome.ok) return failure(isErrorCode(outcome.code) ? outcome.code : 'BAD_REQUEST', outcome.why)
  const { height, result, parts } = chain.tip
  const { key } = outcome
  const proof: AnswerProof | null =
    key === null
      ? null
      : { key, value: reader.stateValue(key), state: proveState(hash, chain.tree, reader, key), result: parts }
  const value = outcome.rest === undefined ? outcome.value : yield* outcome.rest
  return success({ path, height, result, value, proof })
}

/** Whether the state with the result hash `result` has `proof.value` at `proof.key`. Never throws. */
export function verifyAnswer(hash: HashFunction, result: Hash, proof: AnswerProof, buckets?: number): boolean {
  return (
    areResultParts(proof.result) &&
    resultHash(hash, proof.result) === result &&
    verifyStateProof(hash, proof.result.state, proof.key, proof.value, proof.state, buckets)
  )
}

export function queryView(
  hash: HashFunction,
  reader: ChainReader,
  chain: Pick<ChainState, 'votes' | 'tip'>,
): QueryView {
  return {
    ...storedState(reader, chain),
    executed: (id) => {
      const found = reader.transaction(id)
      if (found === null || found.receipt.length === 0) return null
      const stored = reader.block(found.height)
      const bytes = stored === null ? null : blockTransaction(stored.bytes, found.index)
      const signed = bytes === null ? null : decodeSigned(hash, bytes)
      const receipt = decodeReceipt(found.receipt)
      if (signed?.ok !== true || !receipt.ok) throw damaged(`transaction ${id} of block ${found.height}`)
      return { transaction: signed.value.transaction, receipt: receipt.value }
    },
  }
}
