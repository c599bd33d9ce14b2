/** The transactions that the clients of a world submit. They are not signed, because the world's driver accepts them as verified. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height, NetworkId, NodeId, PublicKey } from '@baton/shared/base/ids'
import { decodeSigned } from '@baton/shared/core/chain/codec/transaction'
import type { BundleAction } from '@baton/shared/core/chain/transactions/actions'
import type { SignedTransaction } from '@baton/shared/core/chain/types'
import { encodeSigned } from '../whole-forms.ts'
import { GENESIS_HASH } from './network.ts'
import { keyOf } from './statements.ts'

export interface Written {
  readonly key: string
  readonly value: string
}

/** @param until the last height of a transaction of format 2; null: format 1 */
export function putTransaction(
  network: NetworkId,
  sender: NodeId,
  nonce: string,
  put: Written,
  until: Height | null = null,
): SignedTransaction {
  const head = { network, sender: keyOf(sender), nonce }
  const action = { kind: 'put', ...put } as const
  const pair = { ...action, key: `${put.key}/pair`, value: 'v' }
  const transaction =
    until === null ? { ...head, action } : { ...head, genesis: GENESIS_HASH, until, actions: [action, pair] }
  return withoutSignature(transaction)
}

export function bundleTransaction(
  network: NetworkId,
  sender: PublicKey,
  nonce: string,
  actions: readonly BundleAction[],
  until: Height,
): SignedTransaction {
  return withoutSignature({ network, sender, nonce, genesis: GENESIS_HASH, until, actions })
}

function withoutSignature(transaction: SignedTransaction['transaction']): SignedTransaction {
  const decoded = decodeSigned(sha256, encodeSigned(transaction, new Uint8Array(64)))
  if (!decoded.ok) throw new Error(decoded.why)
  return decoded.value
}
