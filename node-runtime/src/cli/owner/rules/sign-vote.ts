/** Signs the vote of a member with an owner key, which may be in a key service that does not say which key it is. */

import { verifyEd25519 } from '@baton/shared/base/crypto/ed25519'
import { BatonError } from '@baton/shared/base/errors'
import type { ClusterId, PublicKey } from '@baton/shared/base/ids'
import { encodeTransaction } from '@baton/shared/core/chain/codec/transaction'
import type { BundleAction } from '@baton/shared/core/chain/transactions/actions'
import type { Trust } from '@baton/shared/trust/authority-keys'
import type { SignBytes } from '@baton/shared/trust/statements'
import { type ChainFacts, transactionFor } from '../../../client/chain-facts.ts'
import { type ReadyTransaction, readyTransaction } from '../../../client/sign.ts'

export interface Vote {
  readonly cluster: ClusterId
  readonly key: PublicKey
  readonly transaction: ReadyTransaction
}

/** @throws BatonError IDENTITY_INVALID when no owner key of the network has signed */
export async function signVote(
  actionOf: (cluster: ClusterId) => BundleAction,
  facts: ChainFacts,
  { clusters }: Pick<Trust, 'clusters'>,
  sign: SignBytes,
): Promise<Vote> {
  const owners = clusters.flatMap(({ cluster, ownerKeys }) => ownerKeys.map((key) => ({ cluster, key })))
  const voteOf = async ({ cluster, key }: (typeof owners)[number]) => {
    const transaction = transactionFor(facts, key, [actionOf(cluster)])
    const bytes = encodeTransaction(transaction)
    return { transaction, bytes, signature: await sign(bytes) }
  }
  // The first signature shows whose key it is: most often that of the first owner that could have it.
  const first = await voteOf(owners[0]!)
  for (const owner of owners) {
    if (!(await verifyEd25519(owner.key, first.bytes, first.signature))) continue
    const { transaction, bytes, signature } = owner === owners[0] ? first : await voteOf(owner)
    return { ...owner, transaction: readyTransaction(transaction, bytes, signature) }
  }
  throw new BatonError('IDENTITY_INVALID', 'the key that signed is not an owner key of this network', {
    remedy: 'if the owner key was replaced since genesis, also give --owner-changes',
  })
}
