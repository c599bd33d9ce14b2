/** Encodes receipts: `[id, height, index, true, data or null]` or `[id, height, index, false, code, why]`. */

import { decodeCanonical, encodeCanonical } from '../../../base/codec/cbor.ts'
import { FieldReader, MalformedField } from '../../../base/codec/field-reader.ts'
import { hashToBytes } from '../../../base/codec/hash-bytes.ts'
import { LIMITS } from '../../../base/limits.ts'
import { failure, type Result, success } from '../../../base/result.ts'
import type { Receipt } from '../types.ts'

const CODE_CHARACTERS = 64

export function encodeReceipt(receipt: Receipt): Uint8Array {
  const { id, height, index } = receipt
  const bytes = hashToBytes(id)
  return encodeCanonical(
    receipt.ok
      ? [bytes, height, index, true, receipt.data ?? null]
      : [bytes, height, index, false, receipt.code, receipt.why],
  )
}

/** Decodes bytes from any source and never throws. Fails with `PEER_MALFORMED`. */
export function decodeReceipt(bytes: Uint8Array): Result<Receipt> {
  const decoded = decodeCanonical(bytes)
  if (!decoded.ok) return failure('PEER_MALFORMED', decoded.why)
  try {
    return success(readReceipt(decoded.value))
  } catch (error) {
    if (error instanceof MalformedField) return failure('PEER_MALFORMED', error.message)
    throw error
  }
}

function readReceipt(value: unknown): Receipt {
  // The application's data can be any plain value. The fields before it are checked.
  if (Array.isArray(value) && value.length === 5 && value[3] === true) {
    const { id, height, index } = FieldReader.read(value.slice(0, 3), readHead)
    return value[4] === null ? { id, height, index, ok: true } : { id, height, index, ok: true, data: value[4] }
  }
  return FieldReader.read(value, (fields) => {
    const head = readHead(fields)
    if (fields.boolean()) throw new MalformedField('a successful receipt has one field of data')
    return { ...head, ok: false, code: fields.text(CODE_CHARACTERS), why: fields.text(LIMITS.whyCharacters) }
  })
}

function readHead(fields: FieldReader): Pick<Receipt, 'id' | 'height' | 'index'> {
  return { id: fields.hash(), height: fields.height(), index: fields.count() }
}
