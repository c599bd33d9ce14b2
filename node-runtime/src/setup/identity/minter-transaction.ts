/**
 * The transaction that lets an owner's new key mint in place of the old one (LE13). It is signed where the old key is kept, and can be submitted from
 * anywhere.
 */

import { verifyEd25519 } from '@baton/shared/base/crypto/ed25519'
import { BatonError } from '@baton/shared/base/errors'
import type { Hash, Height } from '@baton/shared/base/ids'
import { encodeTransaction, joinSignature } from '@baton/shared/core/chain/codec/transaction'
import type { AnyTransaction } from '@baton/shared/core/chain/types'
import type { OwnerRotation } from '@baton/shared/formats/statements/types'
import type { SignBytes } from '@baton/shared/trust/statements'

/** What only a transaction of format 2 names. */
export interface Validity {
  /** Hash of the genesis document. */
  readonly genesis: Hash
  readonly until: Height
}

/**
 * @param validity for a transaction of format 2, which a network can require. Null: format 1, which can be executed at any height
 * @throws BatonError IDENTITY_INVALID when the old key did not sign it
 */
export async function minterTransaction(
  rotation: OwnerRotation,
  sign: SignBytes,
  validity: Validity | null,
): Promise<Uint8Array> {
  const { network, cluster, sequence, from, to } = rotation
  const common = { network, sender: from, nonce: `owner key ${sequence} of ${cluster}` }
  const action = { kind: 'replace-minter', to } as const
  const transaction: AnyTransaction =
    validity === null ? { ...common, action } : { ...common, ...validity, actions: [action] }
  const signed = encodeTransaction(transaction)
  const signature = await sign(signed)
  if (!(await verifyEd25519(from, signed, signature))) {
    throw new BatonError(
      'IDENTITY_INVALID',
      `the old owner key ${from} must sign this transaction, but another key did`,
      {
        remedy: `sign with the private key of ${from}`,
      },
    )
  }
  return joinSignature(signed, signature)
}
