/** Verifies all signatures that transactions have: that of the sender, and those of the owners in a change of the members (MB3). */

import type { BulkOptions, SignedMessage, Verifier } from '@baton/shared/base/crypto/signing'
import type { HashFunction } from '@baton/shared/base/step'
import { transactionSignBytes } from '@baton/shared/core/chain/codec/transaction'
import { memberActionOf, type SignedTransaction } from '@baton/shared/core/chain/types'
import { changeSignBytes } from '@baton/shared/formats/members/change-codec'

/** One answer for each transaction. `options.isWanted` is asked with the places of transactions. */
export async function verifyTransactions(
  hash: HashFunction,
  verifier: Pick<Verifier, 'verifyAll'>,
  transactions: readonly SignedTransaction[],
  { isWanted, ...options }: BulkOptions = {},
): Promise<readonly boolean[]> {
  const messages: SignedMessage[] = []
  /** The place of the transaction of each message. */
  const places: number[] = []
  for (const [place, signed] of transactions.entries()) {
    for (const message of messagesOf(hash, signed)) {
      messages.push(message)
      places.push(place)
    }
  }
  const wanted = isWanted && { isWanted: (at: number) => isWanted(places[at]!) }
  const answers = await verifier.verifyAll(messages, { ...options, ...wanted })
  const valid = transactions.map(() => true)
  for (const [at, place] of places.entries()) if (answers[at] !== true) valid[place] = false
  return valid
}

function messagesOf(hash: HashFunction, signed: SignedTransaction): readonly SignedMessage[] {
  const own = { key: signed.transaction.sender, message: transactionSignBytes(signed), signature: signed.signature }
  const action = memberActionOf(signed.transaction)
  if (action?.kind !== 'sign-change') return [own]
  const message = changeSignBytes(hash, action.change)
  return [own, ...action.signatures.map(({ key, signature }) => ({ key, message, signature }))]
}
