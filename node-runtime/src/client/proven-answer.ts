/** Checks the proof of a query answer: the stored value of a key, or that the state has no such key. */
import {
  type AnswerProof,
  type QueryAnswer,
  verifyAnswer as verifyEntry,
} from '@baton/shared/core/ledger/proofs/queries'
import { sha256 } from '@baton/shared/crypto/hash-node'
import * as id from '@baton/shared/id-schemas'
import type { Hash, Height } from '@baton/shared/ids'
import { z } from 'zod'
import { bytes, notProven } from './open-header.ts'

/** What the state of a decided height holds. */
export interface ProvenAnswer {
  readonly path: string
  readonly height: Height
  /** The key in the state that the application reads for this path. */
  readonly key: string
  /** The stored bytes; null: the state has no such key. */
  readonly stored: Uint8Array | null
  /** The same as plain data. This is the reading of the node that has answered: only `stored` is proven. */
  readonly value: unknown
}

const answerSchema = z.object({
  path: z.string(),
  height: id.count,
  result: id.hash,
  value: z.unknown(),
  proof: z
    .object({
      key: z.string(),
      value: bytes.nullable(),
      state: z.object({ leaves: bytes, siblings: z.array(bytes).max(64) }),
      result: z.object({ previous: id.hash, state: id.hash, receipts: id.hash, height: id.count }),
    })
    .nullable(),
}) as unknown as z.ZodType<QueryAnswer>

type ReadAnswer = QueryAnswer & { readonly proof: AnswerProof }

/**
 * Whether `answer`, as `BatonClient.query` returns it, is what the state with this result hash holds. The header of block H + 1 has the result
 * of height H.
 */
export function verifyAnswer(answer: QueryAnswer, result: Hash): boolean {
  const { success, data } = answerSchema.safeParse(answer)
  return success && data.proof !== null && isProven({ ...data, proof: data.proof }, result)
}

function isProven({ proof, height }: ReadAnswer, result: Hash): boolean {
  return proof.result.height === height && verifyEntry(sha256, result, proof)
}

/** @throws BatonError PROOF_INVALID when no result hash can prove the answer */
export function provableAnswer(answer: QueryAnswer): ReadAnswer {
  const parsed = answerSchema.safeParse(answer)
  if (!parsed.success) throw notProven(`it is malformed: ${parsed.error.issues[0]?.message}`)
  const { proof } = parsed.data
  if (proof === null) throw notProven('it is made from several entries of the state, which have no common proof')
  return { ...parsed.data, proof }
}

/** @throws BatonError PROOF_INVALID */
export function provenAnswer(answer: QueryAnswer, result: Hash): ProvenAnswer {
  const read = provableAnswer(answer)
  if (!isProven(read, result)) throw notProven('it differs from the state that the network agreed on')
  const { path, height, proof, value } = read
  return { path, height, key: proof.key, stored: proof.value, value }
}

export function queryPath(path: string): string {
  return `/v1/query?path=${encodeURIComponent(path)}`
}
