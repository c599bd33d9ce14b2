/** The key and the value of a record, as transactions of both formats contain them. */

import { type FieldReader, MalformedField } from '../../../base/codec/field-reader.ts'
import { toUtf8 } from '../../../base/crypto/bytes.ts'
import { LIMITS } from '../../../base/limits.ts'

export function readRecordKey(fields: FieldReader): string {
  const value = fields.text(LIMITS.recordKeyCharacters)
  if (value.length === 0) throw new MalformedField('the record key is empty')
  return value
}

export function readRecordValue(fields: FieldReader): string {
  const value = fields.text(LIMITS.recordValueBytes)
  // A UTF-16 unit takes at most three bytes, so only long values are measured.
  if (value.length * 3 > LIMITS.recordValueBytes && toUtf8(value).length > LIMITS.recordValueBytes) {
    throw new MalformedField(`the value has more than ${LIMITS.recordValueBytes} bytes`)
  }
  return value
}
