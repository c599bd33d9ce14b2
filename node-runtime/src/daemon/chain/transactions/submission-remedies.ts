/** What a client should do about a refused transaction. This also applies when another node refused it. */

import { BatonError, type ErrorCode } from '@baton/shared/base/errors'
import type { Hash } from '@baton/shared/base/ids'
import type { Reason } from '@baton/shared/formats/messages'

const REMEDIES: { readonly [Code in ErrorCode]?: string } = {
  BODY_TOO_LARGE: 'Split the record, or store a hash of it on the chain.',
  TRANSACTION_MALFORMED: 'Sign it again with a current client.',
  TRANSACTION_SIGNATURE: 'Sign the exact bytes with the key named as sender.',
  TRANSACTION_NETWORK: 'Sign it for this network: the network id is part of what is signed.',
  TRANSACTION_REJECTED: 'Read the current state, then sign a new transaction.',
  STORAGE_FULL: 'Send the same bytes to another node, or again when the operator of this one has made room.',
  MEMPOOL_FULL: 'Send more slowly, then send this one again.',
}

/** Every other code means that the network could not take the transaction: the same bytes may be sent again. */
function submissionRemedy(code: ErrorCode, { refusal, lacksResult }: Reason): string {
  if (refusal === 'MODULE_LIMIT') return 'Check its arguments, and notify whoever maintains the module.'
  if (lacksResult) return 'Do not sign it anew. Ask a node that has that block for its result, or read an archive.'
  return REMEDIES[code] ?? 'Send the same bytes again, here or to another node: a transaction is executed once.'
}

export function submissionError(code: ErrorCode, message: string, reason: Reason = {}): BatonError {
  return new BatonError(code, message, { remedy: submissionRemedy(code, reason), details: reason })
}

export function unknownOutcome(id: Hash, why: string): BatonError {
  return new BatonError('NOT_HELD', `transaction ${id}: ${why}`, {
    remedy: 'Its outcome is unknown: send the same bytes again, it is executed once.',
  })
}
