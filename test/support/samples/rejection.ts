import { BatonError } from '@baton/shared/base/errors'
import { readRefusal } from '@baton/shared/formats/messages'

/** A refusal at admission with the fields that a node adds to this sentence. */
export function rejection(why: string, details = {}): BatonError {
  const { rest: _, ...reason } = readRefusal(why)
  return new BatonError('TRANSACTION_REJECTED', why, { details: { ...reason, ...details } })
}
