/** DI5: a verifiable credential of the W3C data model 2.0 as a JWT of the type `vc+jwt`. Nothing here asks the ledger. */
import { fromBase64Url, fromUtf8, toBase64Url, toUtf8 } from '@baton/shared/base/crypto/bytes'
import { BatonError } from '@baton/shared/base/errors'
import { isDeeper } from '@baton/shared/base/json-text'
import { z } from 'zod'
import { checked, checkInput, wrongField } from '../../platform/text/check-input.ts'
import { jsonIn } from '../../platform/text/json-in.ts'
import { type SigningKey, signWith } from '../../setup/identity/signing-key.ts'
import { methodOf } from './document.ts'
import { type Identifier, identifierIn } from './identifier.ts'
import { dateOf, secondOf } from './resolve.ts'
import { STATUS_BITS } from './status-list.ts'

export const JWT_CHARACTERS = 2 ** 20
const LEVELS_MAX = 64
const CONTEXT = 'https://www.w3.org/ns/credentials/v2'
const UNDEFINED_TERMS = 'https://www.w3.org/ns/credentials/undefined-terms/v2'
const STATUS_TYPE = 'BatonStatusListEntry'

/** What an issuer says. Times are in ISO 8601, with a zone. */
export interface Claims {
  /** Beside `VerifiableCredential`. */
  readonly type?: string | undefined
  readonly credentialSubject: Readonly<Record<string, unknown>>
  /** Default: now. */
  readonly validFrom?: string | undefined
  readonly validUntil?: string | undefined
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
  /** Its bit in the status list. Null: it cannot be revoked. */
  readonly number: number | null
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
  typ: z.literal('vc+jwt'),
  kid: z.string(),
  crit: z.never('names an extension that is not supported').optional(),
})
const payloadSchema = z.object({
  '@context': z.tuple([z.literal(CONTEXT)], z.unknown()),
  type: z.array(z.string()).refine((types) => types.includes('VerifiableCredential'), 'lacks VerifiableCredential'),
  issuer: z.union([z.string(), z.object({ id: z.string() }).transform(({ id }) => id)]),
  iss: z.string().optional(),
  credentialSubject: z.union([subject, z.array(subject).min(1)]),
  validFrom: time.optional(),
  validUntil: time.optional(),
  nbf: z.number().optional(),
  exp: z.number().optional(),
  credentialStatus: z
    .object({
      type: z.literal(STATUS_TYPE),
      statusPurpose: z.literal('revocation'),
      statusListIndex: z
        .string()
        .regex(/^\d{1,6}$/)
        .transform(Number)
        .pipe(numberSchema),
    })
    .optional(),
})

/** @throws BatonError BAD_REQUEST */
export function payloadOf({ did }: Identifier, number: number, given: Claims, now: number): object {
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
    credentialStatus: { type: STATUS_TYPE, statusPurpose: 'revocation', statusListIndex: String(number) },
    // Libraries for JWTs know only these.
    iss: did,
    sub: credentialSubject.id,
    iat: secondOf(now),
    nbf: secondOf(Date.parse(validFrom)),
    exp: validUntil && secondOf(Date.parse(validUntil)),
  }
  const mostBytes = JWT_CHARACTERS / 2
  if (Buffer.byteLength(JSON.stringify(payload)) <= mostBytes) return payload
  throw wrongField('claims', `must have at most ${mostBytes / 1024} KiB: give the hash of a large document`)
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
    number: said.credentialStatus?.statusListIndex ?? null,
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
