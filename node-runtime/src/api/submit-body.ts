/** Reads submitted transactions from the body of a request: signed bytes, either raw or inside JSON. */
import { byteStrings } from '@baton/shared/base/codec/cbor-head'
import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import type { LongWork } from '@baton/shared/base/long-work'

/** Allows for base64url and the JSON around it. */
export const SINGLE_BODY_BYTES = Math.ceil((LIMITS.transactionBytes * 4) / 3) + 256
export const BATCH_BODY_BYTES = LIMITS.batchBytes

/** Both throw BatonError BAD_REQUEST, TRANSACTION_MALFORMED. */
export interface BodyFormat {
  single(body: Uint8Array): Uint8Array
  /** An invalid transaction does not fail the batch, unless it is not even bytes (API4). */
  batch(body: Uint8Array): LongWork<readonly Uint8Array[]>
}

const CBOR_BODY: BodyFormat = {
  single: (body) => body,
  *batch(body) {
    const list = byteStrings(body, LIMITS.batchTransactions)
    if (list === null) throw new BatonError('BAD_REQUEST', 'the batch is not a canonical CBOR array of byte strings')
    if (list.count === 0 || list.count > LIMITS.batchTransactions) {
      throw new BatonError(
        'BAD_REQUEST',
        `a batch has 1 to ${LIMITS.batchTransactions} transactions, not ${list.count}`,
      )
    }
    yield
    return list.members
  },
}

let jsonBody: Promise<BodyFormat> | undefined

export function bodyFormat(contentType: string | undefined): BodyFormat | Promise<BodyFormat> {
  if (contentType === 'application/cbor' || contentType?.startsWith('application/cbor;') === true) return CBOR_BODY
  jsonBody ??= import('./submit-json.ts').then(({ JSON_BODY }) => JSON_BODY)
  return jsonBody
}

/** @throws BatonError BODY_TOO_LARGE */
export function sized(bytes: Uint8Array): Uint8Array {
  if (bytes.length <= LIMITS.transactionBytes) return bytes
  throw new BatonError(
    'BODY_TOO_LARGE',
    `the transaction has ${bytes.length} bytes, ${LIMITS.transactionBytes} are allowed`,
    { remedy: 'store large documents elsewhere and put only their hash on the chain' },
  )
}
