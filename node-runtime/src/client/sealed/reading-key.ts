/** The X25519 key with which a reader opens sealed records. It signs nothing. */

import { createPrivateKey, createPublicKey, generateKeyPairSync, type KeyObject } from 'node:crypto'
import type { KeyPair } from '@baton/shared/base/crypto/keys'
import { BatonError } from '@baton/shared/base/errors'
import { z } from 'zod'
import { reasonOf } from '../../platform/files/file-error.ts'
import { readText } from '../../platform/text/read-text.ts'

export interface ReadingKey {
  /** In base64url. */
  readonly publicKey: string
  readonly privateKey: KeyPair['privateKey']
}

const REMEDY = 'a reading key is not the key that signs: create one with `baton reader create --out FILE`'

/** @internal */
export const readingKey = z.custom<ReadingKey>((given) => {
  const { publicKey, privateKey } = (given ?? {}) as Partial<ReadingKey>
  return typeof publicKey === 'string' && privateKey?.type === 'private' && privateKey.algorithm.name === 'X25519'
}, 'must be a reading key, from loadReadingKey')
/** One key, or a list. @internal */
export const readingKeys = z.preprocess((given) => [given].flat(), z.array(readingKey).min(1, 'must not be empty'))

/** A new private key as the text of its file: a JWK. Secret. */
export function newReadingKey(): string {
  return JSON.stringify(generateKeyPairSync('x25519').privateKey.export({ format: 'jwk' }))
}

/** @throws BatonError IDENTITY_INVALID */
export async function loadReadingKey(file: string): Promise<ReadingKey> {
  let text: string
  try {
    text = readText(file)
  } catch (cause) {
    const message = `the reading key ${file} cannot be read: ${reasonOf(cause)}`
    throw new BatonError('IDENTITY_INVALID', message, { remedy: REMEDY, cause })
  }
  return importReadingKey(text, file)
}

/** @param text a JWK, or PKCS#8 in PEM @throws BatonError IDENTITY_INVALID */
export async function importReadingKey(text: string, name = 'the text'): Promise<ReadingKey> {
  const key = privateKeyIn(text)
  if (key?.asymmetricKeyType !== 'x25519') {
    throw new BatonError('IDENTITY_INVALID', `${name} is not a private X25519 key`, { remedy: REMEDY })
  }
  const document = key.export({ format: 'der', type: 'pkcs8' })
  return {
    publicKey: createPublicKey(key).export({ format: 'jwk' }).x!,
    privateKey: await crypto.subtle.importKey('pkcs8', document, 'X25519', false, ['deriveBits']),
  }
}

/** The error of a parser would quote the secret. */
function privateKeyIn(text: string): KeyObject | null {
  try {
    return createPrivateKey(text.includes('-----BEGIN') ? text : { key: JSON.parse(text), format: 'jwk' })
  } catch {
    return null
  }
}
