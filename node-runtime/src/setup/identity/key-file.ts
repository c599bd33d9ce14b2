/** Private keys on disk: JWK (nodes) or PKCS#8 PEM, readable by their owner only (ID2). */
import { importPrivateJwk, importPrivatePem, type KeyPair } from '@baton/shared/base/crypto/keys'
import { BatonError, messageOf } from '@baton/shared/base/errors'
import { modeOpenToOthers } from '../../platform/files/open-to-others.ts'
import { readText } from '../../platform/text/read-text.ts'
import { shellWord } from '../../platform/text/shell-word.ts'

/**
 * @param mayBeOpen whether its mode does not count
 * @throws BatonError IDENTITY_INVALID when it is missing, readable by others, or not an Ed25519 key
 */
export async function readKeyFile(file: string, mayBeOpen?: (file: string) => boolean): Promise<KeyPair> {
  const text = readSecret(file, mayBeOpen)
  const read = await (text.includes('-----BEGIN') ? importPrivatePem(text) : importPrivateJwk(text))
  if (read.ok) return read.value
  throw new BatonError('IDENTITY_INVALID', `the key file ${file} cannot be used: ${read.why}`, {
    remedy: 'restore it from a copy, or make a new key and have the owner sign a certificate for it',
    details: { file },
  })
}

/** The text of a file that only its owner can read. @throws BatonError IDENTITY_INVALID */
export function readSecret(file: string, mayBeOpen?: (file: string) => boolean): string {
  let mode: string | null
  let text: string
  try {
    mode = modeOpenToOthers(file)
    text = readText(file)
  } catch (error) {
    const reason = messageOf(error)
    throw new BatonError('IDENTITY_INVALID', `cannot read the key file ${file}: ${reason}`, {
      remedy: 'check the path and the permissions of the key file',
      details: { file },
      cause: error,
    })
  }
  if (mode !== null && !mayBeOpen?.(file)) {
    throw new BatonError('IDENTITY_INVALID', `the key file ${file} has mode ${mode}: others can read or change it`, {
      why: 'whoever can read a private key can sign with it',
      remedy: `run: chmod 600 ${shellWord(file)}. If others use this host, also make a new key`,
      details: { file, mode },
    })
  }
  return text
}
