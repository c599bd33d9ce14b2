/** DI7: the status list of a DID as a W3C `BitstringStatusListCredential`, for verifiers other than Baton. */
import { BatonError } from '@baton/shared/base/errors'
import type { RecordEntry } from '@baton/shared/core/ledger/built-in/records'
import * as z from 'zod'
import { checked } from '../../platform/text/check-input.ts'
import type { SigningKey } from '../../setup/identity/signing-key.ts'
import type { BatonClient } from '../baton-client.ts'
import * as takes from '../call-arguments.ts'
import { checkedFields } from '../own-fields.ts'
import { freshOptions } from '../proven-change.ts'
import { CLOCKS_APART_MS, CONTEXT, signCredential } from './credential-jwt.ts'
import { DidError } from './did-error.ts'
import { methodOf } from './document.ts'
import { type Identifier, readIdentifier } from './identifier.ts'
import { dateOf, secondOf } from './request.ts'
import { type DidResolution, resolveAt } from './resolve.ts'
import { emptyList, encodeList, listIn } from './status-list.ts'
import type { DidReadOptions } from './versions.ts'

/** How long a verifier may rely on a list, by default. It sees no later revocation meanwhile. */
const VALID_MS = { resolved: 60_000, signed: 3_600_000 }
const VALID_MS_RANGE = { min: 60_000, max: 366 * 86_400_000 }

export type StatusListCredential = {
  '@context': string[]
  id: string
  type: string[]
  issuer: string
  validFrom: string
  validUntil: string
  credentialSubject: { id: string; type: 'BitstringStatusList'; statusPurpose: 'revocation'; encodedList: string }
}

export interface StatusListOptions extends DidReadOptions {
  readonly issuer: string
  /** As given to `issueCredential`. */
  readonly statusUrl?: string | undefined
  /** Default: one hour. */
  readonly validForMs?: number | undefined
}

/** @internal */
export const statusUrlSchema = z
  .string()
  .max(2_048)
  .refine((text) => {
    const url = /^https?:\/\/[^\s#]+$/.test(text) ? URL.parse(text) : null
    return url !== null && url.username === '' && url.password === ''
  }, 'must be an https:// or http:// address without a fragment or a password')

const optionsSchema = takes.STATE_OPTIONS.extend({
  issuer: z.string(),
  statusUrl: statusUrlSchema.optional(),
  validForMs: z
    .int()
    .min(VALID_MS_RANGE.min, 'must be a minute or more')
    .max(VALID_MS_RANGE.max, 'must be a year or less')
    .optional(),
})

/**
 * The list behind the DID URL `DID/status`. It has no signature: it is proven from genesis, like a DID document.
 * @param client with `genesis`
 * @throws BatonError as `resolveDid`
 */
export async function resolveStatusList(
  client: BatonClient,
  url: string,
  options?: DidReadOptions,
): Promise<StatusListCredential> {
  const did = /^(.*)\/status$/.exec(String(url))?.[1]
  if (did === undefined)
    throw new DidError('invalidDidUrl', 'it is not the DID URL of a status list', 'write DID/status')
  const id = readIdentifier(did)
  const reading = takes.options(options, takes.STATE_OPTIONS)
  const { didDocumentMetadata } = await resolveAt(client, id, {}, reading)
  // A deactivation ends all credentials.
  const bits = didDocumentMetadata.deactivated ? emptyList().fill(0xff) : (await proveStatus(client, id, reading)).bits
  return credentialOf(id, id.statusUrl, bits, VALID_MS.resolved)
}

/**
 * The present list as a JWT of the type `vc+jwt`, for a web server. Writes nothing.
 * @param client with `genesis`
 * @param key a signing key of the issuer
 * @throws BatonError BAD_REQUEST; as `resolveDid`
 */
export async function signStatusList(
  client: BatonClient,
  key: SigningKey,
  options: StatusListOptions,
): Promise<string> {
  checked(takes.signingKey(key), key, 'key')
  const { issuer, statusUrl, validForMs, ...reading } = checkedFields(
    optionsSchema,
    options,
    'options',
  ) as StatusListOptions
  const id = readIdentifier(issuer)
  requireSigner(await resolveAt(client, id, {}, reading), key)
  const { bits } = await proveStatus(client, id, reading)
  const list = credentialOf(id, statusUrl ?? id.statusUrl, bits, validForMs ?? VALID_MS.signed)
  return signCredential(key, id, {
    ...list,
    iss: issuer,
    iat: secondOf(Date.now()),
    exp: secondOf(Date.parse(list.validUntil)),
  })
}

function credentialOf({ did }: Identifier, url: string, bits: Uint8Array, validForMs: number): StatusListCredential {
  const now = Date.now()
  return {
    '@context': [CONTEXT],
    id: url,
    type: ['VerifiableCredential', 'BitstringStatusListCredential'],
    issuer: did,
    validFrom: dateOf(now - CLOCKS_APART_MS),
    validUntil: dateOf(now + validForMs),
    credentialSubject: {
      id: `${url}#list`,
      type: 'BitstringStatusList',
      statusPurpose: 'revocation',
      encodedList: encodeList(bits),
    },
  }
}

/** @internal @throws BatonError BAD_REQUEST */
export function requireSigner({ didDocument: { id, assertionMethod } }: DidResolution, key: SigningKey): void {
  if (assertionMethod.includes(methodOf(id, key.publicKey).id)) return
  throw new BatonError('BAD_REQUEST', `this key does not sign for ${id}`, {
    remedy: 'resolve the DID: it has other keys, or is deactivated',
  })
}

/** @internal */
export async function proveStatus(client: BatonClient, { did, statusRecord }: Identifier, options: DidReadOptions) {
  const { value, height } = await client.provenQuery(`record/${statusRecord}`, freshOptions(options))
  const record = value as RecordEntry | null
  if (record === null) throw new DidError('notFound', `${did} does not exist at height ${height}`)
  const bits = listIn(record.value)
  if (bits === null) throw new DidError('invalidDidDocument', `the record ${statusRecord} is no status list`)
  return { bits, version: record.version, height }
}
