/** A key that signs: in this process, or behind a command (FO4). */
import { signEd25519, verifyEd25519 } from '@baton/shared/base/crypto/ed25519'
import type { KeyPair } from '@baton/shared/base/crypto/keys'
import { BatonError } from '@baton/shared/base/errors'
import type { PublicKey } from '@baton/shared/base/ids'

/** A key outside this process, such as in an HSM. */
export interface ExternalKey {
  readonly publicKey: PublicKey
  /** Resolves with the 64 bytes of the Ed25519 signature. */
  sign(message: Uint8Array): Promise<Uint8Array>
}

export type SigningKey = KeyPair | ExternalKey

/** @throws BatonError SIGNER_FAILED when the signature of an external key is not that of its public key */
export async function signWith(key: SigningKey, message: Uint8Array): Promise<Uint8Array> {
  if ('privateKey' in key) return signEd25519(key.privateKey, message)
  const given = await key.sign(message)
  // `instanceof` fails across the realms of a test runner.
  const signature = ArrayBuffer.isView(given) ? Uint8Array.from(given) : null
  if (signature !== null && (await verifyEd25519(key.publicKey, message, signature))) return signature
  throw new BatonError('SIGNER_FAILED', `the signer has not signed with the key ${key.publicKey}`, {
    remedy:
      'check that both name the same key, and that the signer signs the bytes themselves with Ed25519, not their hash',
  })
}
