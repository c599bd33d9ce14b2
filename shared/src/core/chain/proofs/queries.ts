/** Answers queries about the state at the tip, with proofs against the result hash. Also verifies such proofs for clients. */

import { isErrorCode } from '../../../base/errors.ts'
import type { Hash, Height } from '../../../base/ids.ts'
import type { LongWork } from '../../../base/long-work.ts'
import { merkleRoot } from '../../../base/merkle/merkle.ts'
import { failure, type Result, success } from '../../../base/result.ts'
import type { HashFunction } from '../../../base/step.ts'
import type { Application, QueryView } from '../application.ts'
import type { ChainState, ResultParts } from '../chain.ts'
import { blockTransaction } from '../codec/block.ts'
import { decodeReceipt } from '../codec/receipt.ts'
import { decodeSigned } from '../codec/transaction.ts'
import { storedState } from '../execution/block-state.ts'
import { valueHashIn } from '../state/bucket.ts'
import { checkEntry, checkedRows } from '../state/checked-state.ts'
import { transactionNotHere } from '../state/first-block.ts'
import { endOfPrefix } from '../state/key-order.ts'
import { hashKey } from '../state/state-tree.ts'
import { readOf } from '../state/stored-block.ts'
import { storedResultParts } from '../state/stored-chain.ts'
import { damagedBlock } from '../state/stored-field.ts'
import type { ChainReader } from '../store.ts'
import { notingView } from './proven-view.ts'
import { proveState, type StateProof } from './state-proof.ts'

/** Proves the value of the state at `key`; null proves that there is none. */
export interface EntryProof {
  readonly key: string
  readonly value: Uint8Array | null
  readonly state: StateProof
}

/** The result hash of height H is in the header of block H+1, and so certified with that block. */
export interface AnswerProof extends EntryProof {
  readonly result: ResultParts
}

/** What proves the whole answer, together with `proof` (`proven-view.ts`). */
export interface QueryReads {
  /** Of the answer's height; of the height before it, if that has the same state and so is certified already. */
  readonly result: ResultParts
  /** What the query has read beside the entry of `proof`. */
  readonly entries: readonly EntryProof[]
}

export interface QueryAnswer {
  readonly path: string
  readonly height: Height
  readonly result: Hash
  /** Plain data; null when the path has no value. */
  readonly value: unknown
  /** The entry that the application names for this path; null when it names none. */
  readonly proof: AnswerProof | null
  readonly reads?: QueryReads
  /** Why the node cannot know whether this is the present state, such as `cut-off`. Missing: it can. */
  readonly stale?: string
}

export interface QueryContext {
  readonly hash: HashFunction
  readonly reader: ChainReader
  readonly application: Application
}

/**
 * Uses `chain` only in the first step, so that the answer is for the tip at that time.
 * @param receiptsAt gets the heights of the receipts that the caller must check (HI3). A history, which `rest` reads, checks each version against the next.
 * @throws BatonError STORAGE_DAMAGED
 */
export function* answerYielding(
  chain: ChainState,
  path: string,
  context: QueryContext,
  receiptsAt = new Set<Height>(),
): LongWork<Result<QueryAnswer>> {
  const { hash, reader, application } = context
  const keys = new Set<string>()
  const view = notingView(queryView(hash, reader, chain), keys)
  const heights = new Set<Height>()
  const executed: QueryView['executed'] = (id) => {
    const found = view.executed(id)
    if (found !== null) heights.add(found.receipt.height)
    return found
  }
  const outcome = application.query(path, { ...view, executed })
  if (!outcome.ok) return failure(isErrorCode(outcome.code) ? outcome.code : 'BAD_REQUEST', outcome.why)
  const { rest } = outcome
  // Before the proofs: a getter may read the state.
  const atOnce = rest === undefined ? outcome.value : null
  const { height, result, parts } = chain.tip
  const rows = checkedRows(hash, reader)
  const prove = (key: string) => {
    const [value, state] = [reader.stateValue(key), proveState(hash, chain.tree, rows, key)]
    checkEntry(hash, key, value, valueHashIn(state.leaves, hashKey(hash, key)))
    return { key, value, state }
  }
  const proof = outcome.key === null ? null : { ...prove(outcome.key), result: parts }
  const entries = [...keys].filter((key) => key !== outcome.key).map(prove)
  const reads = { result: certifiedParts(hash, reader, chain) ?? parts, entries }
  for (const read of heights) receiptsAt.add(read)
  return success({ path, height, result, value: rest === undefined ? atOnce : yield* rest, proof, reads })
}

/** LE33: the result of the height before the tip, if the tip is empty and has left the state as it was. Null: only a further block certifies the tip's state. */
export function certifiedParts(
  hash: HashFunction,
  reader: ChainReader,
  { tip, genesisResult }: Pick<ChainState, 'tip' | 'genesisResult'>,
): ResultParts | null {
  if (tip.height < 2 || tip.parts.receipts !== merkleRoot(hash, [])) return null
  const before = storedResultParts(reader, genesisResult, (tip.height - 1) as Height)
  return before?.state === tip.parts.state ? before : null
}

export function queryView(
  hash: HashFunction,
  reader: ChainReader,
  chain: Pick<ChainState, 'votes' | 'tip'>,
): QueryView {
  return {
    ...storedState(reader, chain),
    listed(prefix, after, limit) {
      const first = after === null ? reader.stateValue(prefix) : null
      const rest = reader.statesBetween(after ?? prefix, endOfPrefix(prefix), limit)
      return first === null ? rest : [[prefix, first] as const, ...rest].slice(0, limit)
    },
    executed(id) {
      const lack = transactionNotHere(reader, id)
      if (lack !== null) throw lack
      return readExecuted(hash, reader, id)
    },
  }
}

/** Null when this node has not executed the transaction. Throws `STORAGE_DAMAGED`. */
export function readExecuted(
  hash: HashFunction,
  reader: Pick<ChainReader, 'transaction' | 'checkAbsent' | 'block'>,
  id: Hash,
): ReturnType<QueryView['executed']> {
  const found = reader.transaction(id)
  if (found === null) reader.checkAbsent?.(id)
  if (found === null || found.receipt.length === 0) return null
  const { height, index } = found
  const stored = readOf(height, () => reader.block(height))
  const bytes = stored === null ? null : blockTransaction(stored.bytes, index)
  const signed = bytes === null ? null : decodeSigned(hash, bytes)
  if (signed?.ok !== true || signed.value.id !== id) throw damagedBlock(height, `transaction ${id} has changed`)
  const receipt = decodeReceipt(found.receipt)
  if (!receipt.ok || receipt.value.id !== id || receipt.value.height !== height || receipt.value.index !== index) {
    throw damagedBlock(height, `the receipt of ${id} has changed`)
  }
  return { transaction: signed.value.transaction, receipt: receipt.value }
}
