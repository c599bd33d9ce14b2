/** Verifies from genesis alone what entries the state of a height has, or lacks. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Hash, Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { merkleRoot } from '@baton/shared/base/merkle/merkle'
import { areResultParts, type ResultParts, resultHash } from '@baton/shared/core/chain/chain'
import type { EntryProof } from '@baton/shared/core/chain/proofs/queries'
import { verifyStateProof } from '@baton/shared/core/chain/proofs/state-proof'
import type { BlockMark } from '@baton/shared/formats/members/continuation'
import { peekToken } from '@baton/shared/trust/continuation-notice'
import type { BookTrust } from '@baton/shared/trust/notice-book'
import * as z from 'zod'
import { bytes, headerSchema, height, notProven, openHeader, partsSchema } from '../api/open-header.ts'

export interface ProvenState {
  readonly height: Height
  /** Date of the block that certifies the state. */
  readonly time: number
  /** Of that block. */
  readonly mark: BlockMark
  /** Null: the state has no such key. */
  readonly entries: ReadonlyMap<string, Uint8Array | null>
}

const entrySchema = z.object({
  key: z.string(),
  value: bytes.nullable(),
  state: z.object({ leaves: bytes, siblings: z.array(bytes).max(64) }),
})

/** The proofs in a node's answer to a query. @internal */
export const saidStateSchema = z.object({
  height,
  proof: entrySchema.extend({ result: partsSchema }).nullable(),
  reads: z.object({ result: partsSchema, entries: z.array(entrySchema).max(LIMITS.listedEntries) }).optional(),
})

/** Entries, the result that has their state root, and the header that certifies that result. @internal */
export const stateProofSchema = z.object({
  entries: z.array(entrySchema).max(LIMITS.listedEntries + 1),
  result: partsSchema,
  header: headerSchema,
})

/** @throws BatonError PROOF_INVALID */
export async function openState(
  trust: BookTrust,
  proof: z.infer<typeof stateProofSchema>,
  open = openHeader,
): Promise<ProvenState> {
  const { header } = await open(trust, proof.header)
  const entries = provenEntries(header.result, proof.result, proof.entries)
  if (entries === null) throw notProven('it differs from the state that the network agreed on')
  // Only transactions change what an application can read.
  const isEmpty = header.transactionsRoot === merkleRoot(sha256, [])
  const mark = { height: header.height, tokens: proof.header.credentials.flatMap((one) => peekToken(one) ?? []) }
  return { height: isEmpty ? header.height : proof.result.height, time: header.time, mark, entries }
}

/** Null unless the state with this result hash has every one of them. */
export function provenEntries(
  result: Hash,
  parts: ResultParts,
  entries: readonly EntryProof[],
): ProvenState['entries'] | null {
  const isProven =
    areResultParts(parts) &&
    resultHash(sha256, parts) === result &&
    entries.every(({ key, value, state }) => verifyStateProof(sha256, parts.state, key, value, state))
  return isProven ? new Map(entries.map(({ key, value }) => [key, value])) : null
}
