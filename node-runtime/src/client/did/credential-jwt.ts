/** DI5: a verifiable credential of the W3C data model 2.0 as a JWT of the type `vc+jwt`. Nothing here asks the ledger. */
import { fromBase64Url, fromUtf8, toBase64Url, toUtf8, utf8Length } from '@baton/shared/base/crypto/bytes'
import { BatonError } from '@baton/shared/base/errors'
import { isDeeper } from '@baton/shared/base/json-text'
import * as z from 'zod'
import { checked, checkInput, wrongField } from '../../platform/text/check-input.ts'
import { jsonIn } from '../../platform/text/json-in.ts'
import { type SigningKey, signWith } from '../../setup/identity/signing-key.ts'
import { methodOf } from './document.ts'
import { type Identifier, identifierIn } from './identifier.ts'
import { dateOf, secondOf } from './request.ts'
import { STATUS_BITS } from './status-list.ts'

export const JWT_CHARACTERS = 2 ** 20
/** The issuer's clock may be ahead of the verifier's. */
export const CLOCKS_APART_MS = 60_000
const LEVELS_MAX = 64
export const CONTEXT = 'https://www.w3.org/ns/credentials/v2'
const UNDEFINED_TERMS = 'https://www.w3.org/ns/credentials/undefined-terms/v2'
const STATUS_TYPE = 'BitstringStatusListEntry'
/** Credentials of earlier versions have this type. */
const LEGACY_STATUS_TYPE = 'BatonStatusListEntry'
const STATUSES_MAX = 16

/** What an issuer says. Times are in ISO 8601, with a zone. */
export interface Claims {
  /** Beside `VerifiableCredential`. */
  readonly type?: string | undefined
  readonly credentialSubject: Readonly<Record<string, unknown>>
  /** Default: now. */
  readonly validFrom?: string | undefined
  readonly validUntil?: string | undefined
}

/** Where verifiers find the status of a credential. */
export interface StatusOptions {
  /** Where the issuer publishes the result of `signStatusList`. Default: the DID URL that `resolveStatusList` reads. */
  readonly statusUrl?: string | undefined
}

export type Refusal =
  | 'MALFORMED'
  | 'OTHER_ISSUER'
  | 'UNKNOWN_ISSUER'
  | 'DEACTIVATED'
  | 'UNKNOWN_KEY'
  | 'SIGNATURE'
  | 'NOT_YET_VALID'
  | 'EXPIRED'
  | 'REVOKED'

/** A JWT that has the right form. Nothing in it is verified. */
export interface ReadCredential {
  readonly issuer: Identifier
  readonly keyId: string
  readonly signed: Uint8Array
  readonly signature: Uint8Array
  /** In ms since 1970. */
  readonly validFrom: number
  readonly validUntil: number
  readonly statuses: readonly { readonly type: readonly string[]; readonly [field: string]: unknown }[]
  readonly payload: Readonly<Record<string, unknown>>
}

const time = z.iso.datetime({ offset: true, error: 'must be a time such as 2026-11-30T02:00:00Z' })
const subject = z.record(z.string(), z.unknown()).refine((given) => Object.keys(given).length > 0, 'must not be empty')
const claimsSchema = z.strictObject({
  type: z
    .string()
    .regex(/^[A-Za-z]\w{0,99}$/, 'must be a word such as BankConfirmation')
    .optional(),
  credentialSubject: subject.refine(({ id }) => id === undefined || (typeof id === 'string' && URL.canParse(id)), {
    path: ['id'],
    message: 'must be a URL, such as a DID',
  }),
  validFrom: time.optional(),
  validUntil: time.optional(),
})
/** @internal */
export const numberSchema = z
  .int()
  .min(0)
  .max(STATUS_BITS - 1)

const headerSchema = z.object({
  alg: z.enum(['EdDSA', 'Ed25519']),
  // RFC 7515: a media type, whose `application/` may be left out.
  typ: z
    .string()
    .regex(/^(application\/)?vc\+jwt$/i, 'must be vc+jwt')
    .optional(),
  kid: z.string(),
  crit: z.never('names an extension that is not supported').optional(),
})
const listOf = <Item extends z.ZodType>(item: Item, most: number) =>
  z.preprocess((given) => (Array.isArray(given) ? given : [given]), z.array(item).min(1).max(most))
const types = listOf(z.string(), 1_024)
const ofVersion1 = z.never('belongs to the data model 1.1, and must be absent').optional()
const payloadSchema = z.object({
  '@context': z.tuple([z.literal(CONTEXT)], z.unknown()),
  type: types.refine((all) => all.includes('VerifiableCredential'), 'lacks VerifiableCredential'),
  issuer: z.union([z.string(), z.object({ id: z.string() }).transform(({ id }) => id)]),
  iss: z.string().optional(),
  credentialSubject: z.union([subject, z.array(subject).min(1)]),
  validFrom: time.optional(),
  validUntil: time.optional(),
  nbf: z.number().optional(),
  exp: z.number().optional(),
  vc: ofVersion1,
  vp: ofVersion1,
  credentialStatus: listOf(z.looseObject({ type: types }), STATUSES_MAX).optional(),
})
const entrySchema = z.object({
  statusPurpose: z.literal('revocation'),
  statusListIndex: z
    .string()
    .regex(/^\d{1,6}$/)
    .transform(Number)
    .pipe(numberSchema),
  statusSize: z.literal(1).optional(),
})

/** @throws BatonError BAD_REQUEST */
export function payloadOf(
  id: Identifier,
  number: number,
  given: Claims,
  now: number,
  status: StatusOptions = {},
): object {
  const { did } = id
  if (isDeeper(given, LEVELS_MAX)) throw wrongField('claims', `must have at most ${LEVELS_MAX} levels`)
  const { type, validFrom = dateOf(now), validUntil } = checked(claimsSchema, given, 'claims')
  if (validUntil !== undefined && Date.parse(validUntil) <= Math.max(now, Date.parse(validFrom))) {
    throw wrongField('claims.validUntil', 'must be in the future, and after validFrom')
  }
  const { credentialSubject } = given
  const payload = {
    '@context': [CONTEXT, UNDEFINED_TERMS],
    type: [...new Set(['VerifiableCredential', type ?? 'VerifiableCredential'])],
    issuer: did,
    validFrom,
    validUntil,
    credentialSubject,
    credentialStatus: entryOf(id, number, status),
    // Libraries for JWTs know only these.
    iss: did,
    sub: credentialSubject.id,
    iat: secondOf(now),
    // VC-JOSE advises against it, but without it they would accept the credential before its time.
    nbf: Date.parse(validFrom) > now ? secondOf(Date.parse(validFrom)) : undefined,
    exp: validUntil && secondOf(Date.parse(validUntil)),
  }
  const mostBytes = JWT_CHARACTERS / 2
  if (utf8Length(JSON.stringify(payload)) <= mostBytes) return payload
  throw wrongField('claims', `must have at most ${mostBytes / 1024} KiB: give the hash of a large document`)
}

/** Its id says that it stands for a bit on the ledger, wherever the list is published. */
function entryOf(id: Identifier, number: number, { statusUrl = id.statusUrl }: StatusOptions): object {
  const bit = { statusPurpose: 'revocation', statusListIndex: String(number) }
  return { id: `${id.statusUrl}#${number}`, type: STATUS_TYPE, ...bit, statusListCredential: statusUrl }
}

/**
 * Its bits in the issuer's list, and the types of further statuses. One that Baton does not know is passed over only beside one that it checks.
 * @throws BatonError CREDENTIAL_REFUSED
 */
export function statusIn({ issuer: { statusUrl }, statuses: entries }: ReadCredential) {
  const numbers: number[] = []
  const uncheckedStatus: string[] = []
  for (const entry of entries) {
    const isLegacy = entry.type.includes(LEGACY_STATUS_TYPE)
    if (!isLegacy && !entry.type.includes(STATUS_TYPE)) {
      uncheckedStatus.push(...entry.type)
      continue
    }
    const { statusListIndex } = partOf(entrySchema, entry, 'payload.credentialStatus')
    if (!isLegacy && entry.statusListCredential !== statusUrl && entry.id !== `${statusUrl}#${statusListIndex}`)
      throw refusal('MALFORMED', "its status is in another list than the issuer's on the ledger")
    numbers.push(statusListIndex)
  }
  if (numbers.length > 0 || entries.length === 0) return { numbers, uncheckedStatus }
  throw refusal('MALFORMED', 'it has only a kind of status that Baton cannot check')
}

/** @throws BatonError SIGNER_FAILED */
export async function signCredential(key: SigningKey, { did }: Identifier, payload: object): Promise<string> {
  const header = { alg: 'EdDSA', typ: 'vc+jwt', cty: 'vc', kid: methodOf(did, key.publicKey).id }
  const signed = [header, payload].map((part) => toBase64Url(toUtf8(JSON.stringify(part)))).join('.')
  return `${signed}.${toBase64Url(await signWith(key, toUtf8(signed)))}`
}

/** @throws BatonError CREDENTIAL_REFUSED */
export function readCredential(text: string): ReadCredential {
  const jwt = typeof text === 'string' && text.length <= JWT_CHARACTERS ? text.trim() : ''
  const [head, body, signature, ...more] = jwt.split('.', 4).map(fromBase64Url)
  if (!head || !body || !signature || more.length > 0) throw refusal('MALFORMED', 'it is no JWT of at most 1 MiB')
  const { kid } = partOf(headerSchema, jsonOf(head), 'header')
  const payload = jsonOf(body)
  const said = partOf(payloadSchema, payload, 'payload')
  const issuer = identifierIn(said.issuer)
  if (issuer === null || (said.iss ?? said.issuer) !== said.issuer) {
    throw refusal('MALFORMED', 'its issuer is not one plain DID of Baton')
  }
  const { validFrom, validUntil, nbf = -Infinity, exp = Infinity } = said
  return {
    issuer,
    keyId: kid.startsWith('#') ? issuer.did + kid : kid,
    signed: toUtf8(jwt.slice(0, jwt.lastIndexOf('.'))),
    signature,
    validFrom: Math.max(nbf * 1_000, validFrom === undefined ? -Infinity : Date.parse(validFrom)),
    validUntil: Math.min(exp * 1_000, validUntil === undefined ? Infinity : Date.parse(validUntil)),
    statuses: said.credentialStatus ?? [],
    payload: payload as ReadCredential['payload'],
  }
}

function jsonOf(bytes: Uint8Array): unknown {
  const value = jsonIn(fromUtf8(bytes) ?? '')
  return isDeeper(value, LEVELS_MAX) ? null : value
}

function partOf<Part>(schema: z.ZodType<Part>, value: unknown, name: string): Part {
  const read = checkInput(schema, value, name)
  if (read.ok) return read.value
  throw refusal('MALFORMED', `${read.field} ${read.why}`)
}

export function refusal(code: Refusal, why: string): BatonError {
  return new BatonError('CREDENTIAL_REFUSED', `the credential is refused: ${code}: ${why}`, {
    details: { refusal: code },
  })
}
