/** SE2, SE3: the value of a sealed record. It is a JWE in general JSON serialization, as `shared/formats/sealed-format.md` specifies. */

import { fromBase64Url, fromUtf8, toBase64Url, toUtf8, utf8Length } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { HASH_PATTERN, type Hash } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { SEALED_TYPE } from '@baton/shared/core/ledger/built-in/sealed'
import { flattenedDecrypt, GeneralEncrypt } from 'jose'
import * as z from 'zod'
import { jsonIn } from '../../platform/text/json-in.ts'
import { readerNames } from '../action-fields.ts'
import type { ReadingKey } from './reading-key.ts'
import { SealError } from './seal-error.ts'

const ALGORITHMS = { alg: 'ECDH-ES+A256KW', enc: 'A256GCM' } as const
/** 32 bytes in base64url. */
const SALT_PATTERN = /^[\w-]{43}$/
const SALT_LINE_BYTES = 44
/** What a value has at most beside its three long texts: in all, and for each reader. */
const FRAME_BYTES = 140
const RECIPIENT_BYTES = 232
const HEADER_BYTES = 160

/** The one place where a sealed value opens. */
export interface Place {
  /** The hash of genesis. */
  readonly genesis: Hash
  readonly key: string
}

/** What a reader gets. It is also all that an auditor needs. */
export interface Content {
  readonly text: string
  /** Without it, the public digest would confirm a guessed text. */
  readonly salt: string
}

export interface Opened extends Content {
  /** As the writer has named them. */
  readonly readers: readonly string[]
}

export interface Recipient {
  readonly reader: string
  /** X25519, in base64url. */
  readonly readingKey: string
}

const base64 = z.string().regex(/^[\w-]+$/)
const jweSchema = z.strictObject({
  protected: base64,
  aad: base64,
  iv: base64.length(16),
  ciphertext: base64,
  tag: base64.length(22),
  recipients: z
    .array(z.strictObject({ header: z.looseObject({ kid: z.string() }), encrypted_key: base64 }))
    .min(1)
    .max(LIMITS.sealedReaders),
})
const headerSchema = z.strictObject({
  typ: z.literal(SEALED_TYPE),
  alg: z.literal(ALGORITHMS.alg),
  enc: z.literal(ALGORITHMS.enc),
  digest: z.string().regex(HASH_PATTERN),
  readers: readerNames,
  // With one recipient, libraries put it here.
  epk: z.unknown().optional(),
})

export interface Envelope {
  readonly digest: string
  readonly readers: readonly string[]
  readonly jwe: Readonly<Record<'protected' | 'aad' | 'iv' | 'ciphertext' | 'tag', string>> & {
    readonly recipients: readonly { readonly header: { readonly kid: string }; readonly encrypted_key: string }[]
  }
}

export function freshSalt(): string {
  return toBase64Url(crypto.getRandomValues(new Uint8Array(32)))
}

/** @throws SealError for a key with which nothing can be agreed */
export async function seal(place: Place, content: Content, recipients: readonly Recipient[]): Promise<string> {
  const readers = recipients.map(({ reader }) => reader)
  const jwe = new GeneralEncrypt(toUtf8(plaintextOf(content)))
    .setProtectedHeader({ typ: SEALED_TYPE, ...ALGORITHMS, digest: digestOf(place, content), readers })
    .setAdditionalAuthenticatedData(boundTo(place))
  for (const { readingKey: x } of recipients) {
    jwe.addRecipient({ kty: 'OKP', crv: 'X25519', x }).setUnprotectedHeader({ kid: x })
  }
  const sealed = await jwe.encrypt().catch(() => {
    throw new SealError(
      'INVALID_KEY',
      `nothing can be sealed for one of ${readers.join(', ')}`,
      'its key is a point of small order',
    )
  })
  return JSON.stringify(sealed)
}

/** An upper bound for the size of the value. */
export function sealedBytes(key: string, text: string, readers: readonly string[]): number {
  const encoded = (bytes: number) => Math.ceil((bytes * 4) / 3)
  const header = HEADER_BYTES + JSON.stringify(readers).length
  const texts = [header, 65 + utf8Length(key), SALT_LINE_BYTES + utf8Length(text)]
  return texts.reduce((sum, bytes) => sum + encoded(bytes), FRAME_BYTES + RECIPIENT_BYTES * readers.length)
}

/** Null: it fits into a record. The answer can follow the name of a field. */
export function whyTooLarge(key: string, text: string, readers: readonly string[]): string | null {
  if (sealedBytes(key, text, readers) <= LIMITS.recordValueBytes) return null
  const room = Math.floor(((LIMITS.recordValueBytes - sealedBytes(key, '', readers) - 1) * 3) / 4)
  return `has ${utf8Length(text)} bytes, and a sealed record with these readers has room for ${room}`
}

/** What everybody sees of a sealed value. Null: it is none. */
export function envelopeIn(value: string): Envelope | null {
  if (!value.includes('"recipients"')) return null
  const jwe = jweSchema.safeParse(compactJsonIn(value)).data
  const bytes = jwe === undefined ? null : fromBase64Url(jwe.protected)
  const header = bytes === null ? undefined : headerSchema.safeParse(compactJsonIn(fromUtf8(bytes) ?? '')).data
  return jwe === undefined || header === undefined ? null : { ...header, jwe }
}

/** A name that occurs twice could give two parsers two digests. It does not survive being written again. */
function compactJsonIn(text: string): unknown {
  const json = jsonIn(text)
  return JSON.stringify(json) === text ? json : null
}

/** @throws SealError */
export async function open(place: Place, value: string, keys: readonly ReadingKey[]): Promise<Opened> {
  const envelope = envelopeAt(place, value)
  const { recipients, ...shared } = envelope.jwe
  const { readers } = envelope
  let failure = cannotOpen('NOT_A_READER', place, `it is sealed for other keys, of ${readers.join(', ')}`)
  for (const key of keys) {
    const recipient = recipients.find(({ header }) => header.kid === key.publicKey)
    if (recipient === undefined) continue
    const decrypted = await flattenedDecrypt({ ...shared, ...recipient }, key.privateKey).catch(() => null)
    const plaintext = (decrypted && fromUtf8(decrypted.plaintext)) ?? ''
    const content = { salt: plaintext.slice(0, SALT_LINE_BYTES - 1), text: plaintext.slice(SALT_LINE_BYTES) }
    if (plaintext === plaintextOf(content) && isContentOf(envelope, place, content)) return { ...content, readers }
    failure = cannotOpen('DAMAGED', place, 'its writer has not sealed for this key the text that its digest names')
  }
  throw failure
}

/** @throws SealError when the value is not sealed, or for another place */
export function envelopeAt(place: Place, value: string): Envelope {
  const envelope = envelopeIn(value)
  if (envelope === null) throw cannotOpen('NOT_SEALED', place, 'its value is not sealed')
  if (envelope.jwe.aad === toBase64Url(boundTo(place))) return envelope
  throw cannotOpen('COPIED', place, 'its value was sealed for another record or network, and copied')
}

/** AES-GCM does not commit to its key: one ciphertext can open to two texts under two keys. The digest names one text. */
export function isContentOf({ digest }: Envelope, place: Place, content: Content): boolean {
  return SALT_PATTERN.test(content.salt) && content.text.isWellFormed() && digest === digestOf(place, content)
}

/** It covers the place, or whoever copied a digest could later claim to have known the text. */
function digestOf(place: Place, content: Content): Hash {
  return sha256(toUtf8(`${toBase64Url(boundTo(place))}.${plaintextOf(content)}`))
}

function boundTo({ genesis, key }: Place): Uint8Array {
  return toUtf8(`${genesis}/${key}`)
}

function plaintextOf({ salt, text }: Content): string {
  return `${salt}\n${text}`
}

function cannotOpen(refusal: SealError['refusal'], { key }: Place, why: string): SealError {
  return new SealError(refusal, `the record ${key} does not open`, why)
}
