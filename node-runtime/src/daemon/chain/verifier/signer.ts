/** Signs with the node's key, synchronously: a vote is signed in the iteration in which it is released (GU2). */
import { KeyObject, sign } from 'node:crypto'
import type { KeyPair } from '@baton/shared/base/crypto/keys'
import type { Signer } from '@baton/shared/base/crypto/signing'

export function nodeSigner({ privateKey, publicKey }: KeyPair): Signer {
  const key = KeyObject.from(privateKey)
  return {
    publicKey,
    sign: (message) => new Uint8Array(sign(null, message, key)),
  }
}
