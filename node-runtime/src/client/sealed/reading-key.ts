/** The X25519 key with which a reader opens sealed records. It signs nothing. */

import { fromBase64, fromHex, toBase64Url } from '@baton/shared/base/crypto/bytes'
import type { KeyPair } from '@baton/shared/base/crypto/keys'
import { BatonError } from '@baton/shared/base/errors'
import { x25519 } from '@noble/curves/ed25519.js'
import * as z from 'zod'

export interface ReadingKey {
  /** In base64url. */
  readonly publicKey: string
  readonly privateKey: KeyPair['privateKey']
}

/** @internal */
export const READING_KEY_REMEDY =
  'a reading key is not the key that signs: create one with `baton reader create --out FILE`'

/** @internal */
export const readingKey = z.custom<ReadingKey>((given) => {
  const { publicKey, privateKey } = (given ?? {}) as Partial<ReadingKey>
  return typeof publicKey === 'string' && privateKey?.type === 'private' && privateKey.algorithm.name === 'X25519'
}, 'must be a reading key, from loadReadingKey')
/** One key, or a list. @internal */
export const readingKeys = z.preprocess((given) => [given].flat(), z.array(readingKey).min(1, 'must not be empty'))

/** A new private key as the text of its file: a JWK. Secret. */
export function newReadingKey(): string {
  const { secretKey, publicKey } = x25519.keygen()
  return JSON.stringify({ crv: 'X25519', d: toBase64Url(secretKey), x: toBase64Url(publicKey), kty: 'OKP' })
}

/** @param text a JWK, or PKCS#8 in PEM @throws BatonError IDENTITY_INVALID */
export async function importReadingKey(text: string, name = 'the text'): Promise<ReadingKey> {
  try {
    const document = new Uint8Array(pkcs8In(text))
    const imported = (isExtractable: boolean) =>
      crypto.subtle.importKey('pkcs8', document, 'X25519', isExtractable, ['deriveBits'])
    const { x } = await crypto.subtle.exportKey('jwk', await imported(true))
    return { publicKey: x!, privateKey: await imported(false) }
  } catch {
    // The error of a parser would quote the secret.
    throw new BatonError('IDENTITY_INVALID', `${name} is not a private X25519 key`, { remedy: READING_KEY_REMEDY })
  }
}

/** RFC 8410: all of such a document before its 32 bytes. */
const PKCS8_START = '302e020100300506032b656e04220420'

function pkcs8In(text: string): Iterable<number> {
  const pem = /-----BEGIN PRIVATE KEY-----([^-]*)-/.exec(text)
  if (pem !== null) return fromBase64(pem[1]!)
  const { d } = z.object({ crv: z.literal('X25519'), d: z.string().max(44) }).parse(JSON.parse(text))
  return [...fromHex(PKCS8_START)!, ...fromBase64(d)]
}
