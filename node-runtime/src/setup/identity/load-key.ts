import type { KeyPair } from '@baton/shared/base/crypto/keys'
import { BatonError } from '@baton/shared/base/errors'
import { reasonOf } from '../../platform/files/file-error.ts'
import { readText } from '../../platform/text/read-text.ts'
import { importKey } from './import-key.ts'
import { openOwnerKey, SEALED_FORMAT } from './owner-key-file.ts'
import { readPassphrase } from './passphrase.ts'

/** Reads a private key: JWK (written by `baton key create`) or PKCS#8 PEM (owner keys). @throws BatonError IDENTITY_INVALID */
export async function loadKey(file: string): Promise<KeyPair> {
  return importKey(textIn(file), file)
}

/** Also a key with a passphrase, for which it asks. @throws BatonError IDENTITY_INVALID, PASSPHRASE_WRONG */
export async function loadAnyKey(file: string): Promise<KeyPair> {
  const text = textIn(file)
  if (!text.includes(SEALED_FORMAT)) return importKey(text, file)
  return openOwnerKey(file, text, () => readPassphrase(`Passphrase of ${file}: `))
}

function textIn(file: string): string {
  try {
    return readText(file)
  } catch (error) {
    throw new BatonError('IDENTITY_INVALID', `the key ${file} cannot be read: ${reasonOf(error)}`, {
      remedy: 'create a key with: baton key create --out FILE',
      cause: error,
    })
  }
}
