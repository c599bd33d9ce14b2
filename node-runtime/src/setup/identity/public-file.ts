/** Files that people hand to each other. A private key among them is refused, and never shown. */
import { createPublicKey } from 'node:crypto'
import { existsSync, statSync } from 'node:fs'
import { parseAccount } from '@baton/shared/base/codec/account'
import { BatonError } from '@baton/shared/base/errors'
import { publicKey } from '@baton/shared/base/id-schemas'
import type { PublicKey } from '@baton/shared/base/ids'
import { reasonOf } from '../../platform/files/file-error.ts'
import { readText } from '../../platform/text/read-text.ts'

/** PEM, JWK, and a key with a passphrase. */
const PRIVATE_KEY = /PRIVATE KEY-----|"d"\s*:|"baton-owner-key\//
const KEY_FILE_BYTES = 16 * 1024

/** @throws BatonError CONFIG_UNREADABLE, BAD_REQUEST for a private key */
export function readPublicFile(file: string, bytesMax: number): string {
  let text: string
  try {
    const found = statSync(file)
    if (!found.isFile()) throw new Error('it is not a file')
    if (found.size > bytesMax) throw new Error(`it has ${found.size} bytes, and such a file has at most ${bytesMax}`)
    text = readText(file)
  } catch (error) {
    throw new BatonError('CONFIG_UNREADABLE', `${file} cannot be read: ${reasonOf(error)}`, { cause: error })
  }
  refusePrivateKey(file, text)
  return text
}

/**
 * Reads a public key, an account, or a file with one of them or with PEM, as an HSM exports it.
 * @throws BatonError BAD_REQUEST, CONFIG_UNREADABLE
 */
export function publicKeyOption(option: string, given: string): PublicKey {
  refusePrivateKey(option, given)
  const isFile = existsSync(given)
  const text = (isFile ? readPublicFile(given, KEY_FILE_BYTES) : given).trim()
  const read = parseAccount(text.includes('-----BEGIN') ? keyInPem(option, text) : text)
  if (read.ok && publicKey.safeParse(read.value).success) return read.value
  const why = read.ok ? 'not an acceptable Ed25519 public key (ID6)' : read.why
  throw new BatonError('BAD_REQUEST', `${option} ${given}: ${isFile ? 'its text is' : 'no such file, and'} ${why}`, {
    remedy: 'give what `baton key create` has printed, or a file with the public key as PEM',
  })
}

/** Reads no pipe, which could not be read a second time. */
export function isPublicKeyFile(file: string): boolean {
  try {
    return readPublicFile(file, KEY_FILE_BYTES).includes('BEGIN PUBLIC KEY')
  } catch {
    return false
  }
}

function keyInPem(option: string, pem: string): string {
  try {
    const { crv, x } = createPublicKey(pem).export({ format: 'jwk' })
    if (crv === 'Ed25519') return x!
  } catch {
    // The same error as for another kind of key.
  }
  throw new BatonError('BAD_REQUEST', `${option}: the PEM text has no Ed25519 public key`)
}

function refusePrivateKey(name: string, text: string): void {
  if (!PRIVATE_KEY.test(text)) return
  throw new BatonError('BAD_REQUEST', `${name} has a PRIVATE key, where only public keys belong`, {
    remedy:
      'if it came from another host or party, tell them to make a new key. `baton key show FILE` prints the public key of your own file',
  })
}
