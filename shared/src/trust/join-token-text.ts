/**
 * A join token as one line to copy (ID3): `baton-join:v1:` and, in base64url, what a new host needs. The line is secret
 * as long as the token is valid, because it contains the token's private key.
 */
import * as z from 'zod'
import { fromBase64Url, fromUtf8, toBase64Url, toUtf8 } from '../base/crypto/bytes.ts'
import { type KeyPair, keyPairFromSeed } from '../base/crypto/keys.ts'
import * as id from '../base/id-schemas.ts'
import type { Hash, Jws } from '../base/ids.ts'
import { LIMITS } from '../base/limits.ts'
import { type Failure, failure, type Result, success } from '../base/result.ts'
import type { JoinToken } from '../formats/statements/types.ts'
import { peekStatement } from './statements.ts'

const PREFIX = 'baton-join:v1:'

export interface JoinTokenText {
  /** Signed by the owner (`JoinToken`). */
  readonly statement: Jws
  /** The token's private key: 32 bytes in base64url. Secret. */
  readonly seed: string
  /** URL of the authority, without a slash at the end. */
  readonly authority: string
  /** Hash of the network's genesis document. */
  readonly genesis: Hash
}

export interface OpenedJoinToken {
  readonly statement: Jws
  /** The payload of `statement`, NOT verified until genesis is known. */
  readonly token: JoinToken
  readonly keys: KeyPair
  readonly authority: string
  readonly genesis: Hash
}

const schema = z.object({
  statement: id.jws,
  seed: z.string().length(43),
  authority: id.address.regex(/^https?:\/\//),
  genesis: id.hash,
})

export function writeJoinToken(parts: JoinTokenText): string {
  return PREFIX + toBase64Url(toUtf8(JSON.stringify(schema.parse(parts))))
}

/** Fails with `TOKEN_INVALID` unless the text is a complete token whose private key matches its statement. */
export async function readJoinToken(text: string): Promise<Result<OpenedJoinToken>> {
  const line = text.trim()
  if (!line.startsWith(PREFIX)) return invalid(`it does not begin with ${PREFIX}`)
  if (line.length > LIMITS.tokenTextCharacters) return invalid('it is too long')
  const parsed = schema.safeParse(jsonOf(line.slice(PREFIX.length)))
  if (!parsed.success) return invalid('it is damaged: copy the whole line')
  const { statement, seed, authority, genesis } = parsed.data
  const read = peekStatement('joinToken', statement)
  const bytes = fromBase64Url(seed)
  if (!read.ok) return invalid(read.why)
  if (bytes === null || bytes.length !== 32) return invalid('it is damaged: copy the whole line')
  const keys = await keyPairFromSeed(bytes)
  if (keys.publicKey !== read.payload.key) return invalid('its private key does not match its signed part')
  return success({ statement, token: read.payload, keys, authority, genesis })
}

function jsonOf(text: string): unknown {
  const bytes = fromBase64Url(text)
  const json = bytes === null ? null : fromUtf8(bytes)
  if (json === null) return undefined
  try {
    return JSON.parse(json)
  } catch {
    return undefined
  }
}

function invalid(why: string): Failure {
  return failure('TOKEN_INVALID', `this is not a valid join token: ${why}`)
}
