/**
 * Parses submitted transactions: signed bytes, either raw or inside JSON. The cost of a body is bounded before it is parsed, and a long body
 * is parsed in steps.
 */
import { byteStrings } from '@baton/shared/codec/cbor-head'
import type { LongWork } from '@baton/shared/core/long-work'
import { fromBase64Url } from '@baton/shared/crypto/bytes'
import { BatonError } from '@baton/shared/errors'
import { LIMITS } from '@baton/shared/limits'

/** Allows for base64url and the JSON around it. */
export const SINGLE_BODY_BYTES = Math.ceil((LIMITS.transactionBytes * 4) / 3) + 256
export const BATCH_BODY_BYTES = LIMITS.batchBytes

/** @throws BatonError BAD_REQUEST, TRANSACTION_MALFORMED, BODY_TOO_LARGE */
export function singleTransaction(body: Uint8Array, contentType: string | undefined): Uint8Array {
  if (isCbor(contentType)) return sized(body)
  const signed = (parseJson(body) as { signed?: unknown } | null)?.signed
  return sized(fromText(signed))
}

/**
 * A CBOR array of byte strings, or `{"signed": [base64url, …]}`.
 * @throws BatonError as above. An invalid transaction does not fail the batch, unless it is not even bytes (API4).
 */
export function* batchTransactions(body: Uint8Array, contentType: string | undefined): LongWork<readonly Uint8Array[]> {
  if (isCbor(contentType)) return cborList(body)
  const signed = (parseJson(body) as { signed?: unknown } | null)?.signed
  if (!Array.isArray(signed)) throw new BatonError('BAD_REQUEST', 'the body is not {"signed": ["base64url", …]}')
  checkCount(signed.length)
  const list: Uint8Array[] = []
  for (const text of signed) {
    list.push(fromText(text))
    yield
  }
  return list
}

function cborList(body: Uint8Array): readonly Uint8Array[] {
  const list = byteStrings(body, LIMITS.batchTransactions)
  if (list === null) throw new BatonError('BAD_REQUEST', 'the batch is not a canonical CBOR array of byte strings')
  checkCount(list.count)
  return list.members
}

function checkCount(count: number): void {
  if (count > 0 && count <= LIMITS.batchTransactions) return
  throw new BatonError('BAD_REQUEST', `a batch has 1 to ${LIMITS.batchTransactions} transactions, not ${count}`)
}

function fromText(signed: unknown): Uint8Array {
  if (typeof signed !== 'string') {
    throw new BatonError('BAD_REQUEST', 'the body is not {"signed": "base64url"}', {
      remedy: 'post the signed bytes as application/cbor, or {"signed": "…"} as application/json',
    })
  }
  const bytes = fromBase64Url(signed)
  if (bytes === null) throw new BatonError('TRANSACTION_MALFORMED', '"signed" is not unpadded base64url')
  return bytes
}

function sized(bytes: Uint8Array): Uint8Array {
  if (bytes.length <= LIMITS.transactionBytes) return bytes
  throw new BatonError(
    'BODY_TOO_LARGE',
    `the transaction has ${bytes.length} bytes, ${LIMITS.transactionBytes} are allowed`,
    { remedy: 'store large documents elsewhere and put only their hash on the chain' },
  )
}

function isCbor(contentType: string | undefined): boolean {
  return contentType === 'application/cbor' || contentType?.startsWith('application/cbor;') === true
}

function parseJson(body: Uint8Array): unknown {
  const text = Buffer.from(body.buffer, body.byteOffset, body.byteLength)
  if (hasMoreMarks(text, LIMITS.jsonMarks)) {
    throw new BatonError('BAD_REQUEST', `the JSON has more than ${LIMITS.jsonMarks} values`, {
      remedy: `send only the field "signed", with at most ${LIMITS.batchTransactions} transactions`,
    })
  }
  try {
    return JSON.parse(text.toString('utf8'))
  } catch {
    throw new BatonError('BAD_REQUEST', 'the body is not JSON', {
      remedy: 'post the signed bytes with content-type application/cbor, or {"signed": "base64url"} as JSON',
    })
  }
}

/** Bounds the number of values: each JSON value except the first follows one of these characters, which base64url does not contain. */
function hasMoreMarks(text: Buffer, limit: number): boolean {
  let left = limit
  for (const mark of [',', '[', '{']) {
    for (let at = text.indexOf(mark); at !== -1; at = text.indexOf(mark, at + 1)) if (left-- === 0) return true
  }
  return false
}
