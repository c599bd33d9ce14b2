/** Verifies all signatures that transactions have: that of the sender, and those of the owners in a change of the members (MB3). */

import type { BulkOptions, SignedMessage, Verifier } from '@baton/shared/base/crypto/signing'
import type { HashFunction } from '@baton/shared/base/step'
import { transactionSignBytes } from '@baton/shared/core/chain/codec/transaction'
import { memberActionOf, type SignedTransaction } from '@baton/shared/core/chain/types'
import { changeSignBytes } from '@baton/shared/formats/members/change-codec'

/** One answer for each transaction. `options.isWanted` is asked with the places of transactions. */
export function verifyTransactions(
  hash: HashFunction,
  verifier: Pick<Verifier, 'verifyAll'>,
  transactions: readonly SignedTransaction[],
  options: BulkOptions = {},
): Promise<readonly boolean[]> {
  const messages = transactions.map(senderMessage)
  /** The place of the transaction of each further message. */
  const places: number[] = []
  for (let place = 0; place < transactions.length; place++) {
    const action = memberActionOf(transactions[place]!.transaction)
    if (action?.kind !== 'sign-change') continue
    const message = changeSignBytes(hash, action.change)
    for (const { key, signature } of action.signatures) {
      messages.push({ key, message, signature })
      places.push(place)
    }
  }
  if (places.length === 0) return verifier.verifyAll(messages, options)
  const { length } = transactions
  const isWanted = (at: number) => options.isWanted?.(at < length ? at : places[at - length]!) ?? true
  return verifier.verifyAll(messages, { ...options, isWanted }).then((answers) => {
    const valid = answers.slice(0, length)
    for (const [at, place] of places.entries()) if (answers[length + at] !== true) valid[place] = false
    return valid
  })
}

function senderMessage(signed: SignedTransaction): SignedMessage {
  return { key: signed.transaction.sender, message: transactionSignBytes(signed), signature: signed.signature }
}
