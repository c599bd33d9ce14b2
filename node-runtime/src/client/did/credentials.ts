/** DI5: issues, verifies and revokes verifiable credentials. The ledger has the issuer's keys and one bit for each credential, and none of its content. */

import { verifyEd25519 } from '@baton/shared/base/crypto/ed25519'
import { BatonError } from '@baton/shared/base/errors'
import type { Height } from '@baton/shared/base/ids'
import * as z from 'zod'
import { checked } from '../../platform/text/check-input.ts'
import type { SigningKey } from '../../setup/identity/signing-key.ts'
import type { BatonClient } from '../baton-client.ts'
import * as takes from '../call-arguments.ts'
import { checkedFields } from '../own-fields.ts'
import { executed } from '../proven-change.ts'
import {
  CLOCKS_APART_MS,
  type Claims,
  numberSchema,
  payloadOf,
  type ReadCredential,
  readCredential,
  refusal,
  type StatusOptions,
  signCredential,
  statusIn,
} from './credential-jwt.ts'
import { DidError } from './did-error.ts'
import { jwkOf } from './document.ts'
import { readIdentifier, remedyForControllers } from './identifier.ts'
import { dateOf, secondOf } from './request.ts'
import { type DidResolution, resolveAt, VERSION_OPTIONS } from './resolve.ts'
import { proveStatus, requireSigner, statusUrlSchema } from './status-credential.ts'
import { isSet, withSet, writeList } from './status-list.ts'
import type { DidReadOptions } from './versions.ts'

/** Revocations at the same time write the same record. */
const REVOKE_ATTEMPTS = 8

/** A credential of an issuer. */
export interface CredentialName {
  readonly issuer: string
  /** From 0 to 131,071, chosen by the issuer. Credentials with the same number are revoked together. */
  readonly number: number
}

export interface VerifyOptions extends DidReadOptions {
  /** The DID that the verifier trusts for such claims. */
  readonly issuer: string
  /** Checks key and validity at this time in ms since 1970, at which the verifier knows that the credential existed. Default: now. */
  readonly at?: number
}

export interface VerifiedCredential {
  readonly issuer: string
  /** Null: it cannot be revoked. */
  readonly number: number | null
  /** The types of further statuses that it has, and that Baton does not know. */
  readonly uncheckedStatus?: readonly string[]
  /** The proven state that has no revocation and no deactivation. */
  readonly provenHeight: number
  readonly provenAt: string
  readonly credential: Readonly<Record<string, unknown>>
}

const nameSchema = z.strictObject({ issuer: z.string(), number: numberSchema })
const statusSchema = z.strictObject({ statusUrl: statusUrlSchema.optional() })
const verifySchema = takes.STATE_OPTIONS.extend({ issuer: z.string(), at: z.int().min(0).optional() })

/**
 * Returns the JWT. Writes nothing, and sends nothing of the claims.
 * @param client with `genesis`
 * @throws BatonError BAD_REQUEST, also for a credential that would not verify; as `resolveDid`
 */
export async function issueCredential(
  client: BatonClient,
  key: SigningKey,
  name: CredentialName,
  claims: Claims,
  options: StatusOptions = {},
): Promise<string> {
  checked(takes.signingKey(key), key, 'key')
  const { issuer, number } = checkedFields(nameSchema, name, '', ['statusUrl'])
  const id = readIdentifier(issuer)
  const payload = payloadOf(id, number, claims, Date.now(), checkedFields(statusSchema, options, 'options'))
  requireSigner(await resolveAt(client, id, {}, {}), key)
  if (isSet((await proveStatus(client, id, {})).bits, number)) {
    throw new BatonError('BAD_REQUEST', `number ${number} of ${issuer} is revoked`, {
      remedy: 'give each credential a new number',
    })
  }
  return signCredential(key, id, payload)
}

/** @param client with `genesis` @throws BatonError CREDENTIAL_REFUSED with `details.refusal`; any other means that nothing is known */
export async function verifyCredential(
  client: BatonClient,
  jwt: string,
  options: VerifyOptions,
): Promise<VerifiedCredential> {
  const { issuer, at, ...reading } = checkedFields(verifySchema, options, 'options', VERSION_OPTIONS) as VerifyOptions
  const id = readIdentifier(issuer)
  const read = readCredential(jwt)
  if (read.issuer.did !== issuer) throw refusal('OTHER_ISSUER', `its issuer is ${read.issuer.did}`)
  try {
    const resolved = await resolveAt(client, id, at === undefined ? {} : { second: secondOf(at) }, reading)
    await checkSignature(read, resolved)
    checkValidity(read, at ?? Date.now())
    const { numbers, uncheckedStatus } = statusIn(read)
    const status = numbers.length === 0 ? null : await proveStatus(client, id, reading)
    const revoked = status && numbers.find((number) => isSet(status.bits, number))
    if (typeof revoked === 'number') throw refusal('REVOKED', `its issuer has revoked number ${revoked}`)
    const { provenHeight, provenAt } = resolved.didResolutionMetadata
    const unchecked = uncheckedStatus.length > 0 && { uncheckedStatus }
    return { issuer, number: numbers[0] ?? null, ...unchecked, provenHeight, provenAt, credential: read.payload }
  } catch (error) {
    throw error instanceof DidError && error.code === 'NOT_FOUND' ? refusal('UNKNOWN_ISSUER', error.message) : error
  }
}

async function checkSignature({ issuer, keyId, signed, signature }: ReadCredential, resolved: DidResolution) {
  const { deactivated, versionId } = resolved.didDocumentMetadata
  if (deactivated) throw refusal('DEACTIVATED', `${issuer.did} is deactivated`)
  const method = resolved.didDocument.verificationMethod.find(({ id }) => id === keyId)
  if (method === undefined) throw refusal('UNKNOWN_KEY', `version ${versionId} of ${issuer.did} does not have its key`)
  if (!(await verifyEd25519(jwkOf(method).x, signed, signature))) {
    throw refusal('SIGNATURE', 'it was changed, or another key has signed it')
  }
}

function checkValidity({ validFrom, validUntil }: ReadCredential, at: number): void {
  if (at + CLOCKS_APART_MS < validFrom) throw refusal('NOT_YET_VALID', `it is not yet valid at ${dateOf(at)}`)
  if (at >= validUntil) throw refusal('EXPIRED', `it is no longer valid at ${dateOf(at)}`)
}

/**
 * Can be repeated. Returns a height at which the credential is revoked.
 * @param client with `genesis`
 * @throws BatonError as `rotateDid`
 */
export async function revokeCredential(
  client: BatonClient,
  controller: SigningKey,
  name: CredentialName,
): Promise<{ readonly height: Height }> {
  const { issuer, number } = checkedFields(nameSchema, name, '')
  const id = readIdentifier(issuer)
  let minHeight = 0
  for (let attempt = 1; ; attempt++) {
    const { bits, version, height } = await proveStatus(client, id, { minHeight })
    if (isSet(bits, number)) return { height }
    const put = {
      kind: 'put',
      key: id.statusRecord,
      value: writeList(withSet(bits, number)),
      ifVersion: version,
    } as const
    try {
      return await executed(client, controller, id, [put], {
        NOT_AUTHORIZED: remedyForControllers(id),
        VERSION_CONFLICT: 'repeat it',
      })
    } catch (error) {
      const isConflict = error instanceof BatonError && error.details.refusal === 'VERSION_CONFLICT'
      if (!isConflict || attempt === REVOKE_ATTEMPTS) throw error
      minHeight = height + 1
    }
  }
}
