import { importPrivateJwk, importPrivatePem, type KeyPair } from '@baton/shared/crypto/keys'
import { BatonError } from '@baton/shared/errors'
import { reasonOf } from '../config/file-error.ts'
import { readText } from '../text/read-text.ts'

/** Reads a private key: JWK (written by `baton key create`) or PKCS#8 PEM (owner keys). @throws BatonError IDENTITY_INVALID */
export async function loadKey(file: string): Promise<KeyPair> {
  let text: string
  try {
    text = readText(file)
  } catch (error) {
    throw new BatonError('IDENTITY_INVALID', `the key ${file} cannot be read: ${reasonOf(error)}`, {
      remedy: 'create a key with: baton key create --out FILE',
      cause: error,
    })
  }
  const pair = text.includes('-----BEGIN') ? await importPrivatePem(text) : await importPrivateJwk(text)
  if (pair.ok) return pair.value
  throw new BatonError(pair.code, `${file} is not an Ed25519 private key: ${pair.why}`, {
    remedy: 'create a key with: baton key create --out FILE',
  })
}
