/** Checks, from genesis alone, that the network has decided a block header. */
import { decodeCertificate } from '@baton/shared/codec/certificate'
import { voteSignBytes } from '@baton/shared/codec/vote'
import {
  type DecidedHeader,
  type OpenedHeader,
  openDecidedHeader,
} from '@baton/shared/core/ledger/proofs/decided-header'
import type { Trust } from '@baton/shared/crypto/authority-keys'
import { fromBase64Url } from '@baton/shared/crypto/bytes'
import { verifyCredential } from '@baton/shared/crypto/credential'
import { sha256 } from '@baton/shared/crypto/hash-node'
import { credential } from '@baton/shared/crypto/statement-schemas'
import type { Credential, Mastership } from '@baton/shared/crypto/statement-types'
import { BatonError } from '@baton/shared/errors'
import * as id from '@baton/shared/id-schemas'
import type { Height } from '@baton/shared/ids'
import { LIMITS } from '@baton/shared/limits'
import { z } from 'zod'
import { ed25519Verifier } from '../adapters/verifier/verifier.ts'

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
export async function openHeader(genesis: Trust, said: DecidedHeader): Promise<OpenedHeader> {
  const certificate = decodeCertificate(said.certificate)
  if (!certificate.ok) throw notProven(`the certificate is not valid: ${certificate.why}`)
  const masterships = await verifiedAll(genesis, said.credentials)
  const late = await verifiedAll(genesis, certificate.value.credentials)
  const clusters = genesis.clusters.map(({ cluster }) => cluster)
  const open = openDecidedHeader(sha256, { network: genesis.network, clusters }, said, masterships, late)
  if (!open.ok) throw notProven(open.why)
  const verifier = ed25519Verifier()
  const messages = open.value.checks.map(({ key, vote }) => {
    return { key, message: voteSignBytes(genesis.network, vote), signature: vote.signature }
  })
  if ((await verifier.verifyAll(messages)).includes(false)) throw notProven('a signature of the certificate is wrong')
  return open.value
}

async function verifiedAll(genesis: Trust, credentials: readonly Credential[]): Promise<readonly Mastership[]> {
  const verified = await Promise.all(credentials.map((one) => verifyCredential(genesis, one)))
  return verified.map((one) => {
    if (!one.ok) throw notProven(`a credential is not valid: ${one.why}`)
    return one.value
  })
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
