/** Decodes the transactions of a block. */
import { sameBytes } from '../../../base/codec/same-bytes.ts'
import type { Hash } from '../../../base/ids.ts'
import { failure, type Result, success } from '../../../base/result.ts'
import type { HashFunction } from '../../../base/step.ts'
import { decodeSigned, transactionId } from '../codec/transaction.ts'
import type { SignedTransaction } from '../types.ts'

/** Looks up a transaction that was decoded before, for example in the mempool. */
export type KnownTransactions = (id: Hash) => SignedTransaction | undefined

/**
 * Decodes the transactions in the block's order. Returns the known object for a transaction with the same bytes, signature included, so that the
 * driver can tell which ones it has verified before. Fails with `PEER_MALFORMED`.
 */
export function openTransactions(
  hash: HashFunction,
  transactions: readonly Uint8Array[],
  known: KnownTransactions = () => undefined,
): Result<readonly SignedTransaction[]> {
  const opened: SignedTransaction[] = []
  for (const [index, bytes] of transactions.entries()) {
    const id = transactionId(hash, bytes)
    const candidate = known(id)
    if (candidate !== undefined && sameBytes(candidate.bytes, bytes)) {
      opened.push(candidate)
      continue
    }
    const decoded = decodeSigned(hash, bytes, id)
    if (!decoded.ok) return failure('PEER_MALFORMED', `transaction ${index}: ${decoded.why}`)
    opened.push(decoded.value)
  }
  return success(opened)
}
