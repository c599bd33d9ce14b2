/** Checks, from genesis and the proven changes since, that the network has decided a block header. */

import { fromBase64Url } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import * as id from '@baton/shared/base/id-schemas'
import type { Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { DecidedHeader, OpenedHeader } from '@baton/shared/core/chain/proofs/decided-header'
import { credential } from '@baton/shared/formats/statements/schemas'
import type { BookTrust } from '@baton/shared/trust/notice-book'
import { verifyHeader } from '@baton/shared/trust/verify-header'
import * as z from 'zod'

export const bytes = z.string().transform((text, context) => {
  const decoded = fromBase64Url(text)
  if (decoded === null) context.addIssue('must be base64url')
  return decoded ?? new Uint8Array()
})

/** A `DecidedHeader` as it travels in JSON. */
export const headerSchema = z.object({
  header: bytes,
  certificate: bytes,
  credentials: z.array(credential).max(LIMITS.clusters),
})

export const height = id.count.transform((count) => count as Height)
/** Of the result of a height, and of the blocks that prove it. */
export const partsSchema = z.object({ previous: id.hash, state: id.hash, receipts: id.hash, height })
export const evidenceSchema = z.object({ block: headerSchema, next: headerSchema.nullable() }).nullable()

/** Keeps only the fields of the schema. @throws BatonError PROOF_INVALID */
export function readSaid<Read>(schema: z.ZodType<Read>, answer: unknown): Read {
  const parsed = schema.safeParse(answer)
  if (parsed.success) return parsed.data
  const { path, message } = parsed.error.issues[0]!
  throw notProven(`it is malformed${path.length === 0 ? '' : ` at ${path.join('.')}`}: ${message}`)
}

/** @throws BatonError PROOF_INVALID */
export async function openHeader(trust: BookTrust, said: DecidedHeader): Promise<OpenedHeader> {
  const opened = await verifyHeader(sha256, trust.members, trust, said)
  if (!opened.ok) throw notProven(opened.why)
  return opened.value
}

export function notProven(why: string): BatonError {
  return new BatonError('PROOF_INVALID', `the answer is not proven: ${why}`, {
    remedy: 'ask another node; if no node can prove it, compare your genesis.json with theirs',
  })
}

/** For what is known to exist: a node that does not have it has failed, and another one is asked. */
export function lacks(what: string) {
  return (error: unknown): never => {
    throw error instanceof BatonError && error.code === 'NOT_FOUND' ? notProven(`it lacks ${what}`) : error
  }
}
