import { importPrivateJwk, importPrivatePem, type KeyPair } from '@baton/shared/base/crypto/keys'
import { BatonError } from '@baton/shared/base/errors'

/** A private key from the text of its file: JWK, or PKCS#8 PEM. @param name for the error @throws BatonError IDENTITY_INVALID */
export async function importKey(text: string, name = 'the text'): Promise<KeyPair> {
  // A secret of a Worker that is not set arrives as undefined.
  const given = String(text).trim()
  const pair = given.includes('-----BEGIN') ? await importPrivatePem(given) : await importPrivateJwk(given)
  if (pair.ok) return pair.value
  throw new BatonError(pair.code, `${name} is not an Ed25519 private key: ${pair.why}`, {
    remedy: 'create a key with: baton key create --out FILE',
  })
}
