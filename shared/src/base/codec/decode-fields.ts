/** Decodes one canonical CBOR array of fixed fields and checks it. */
import { failure, type Result, success } from '../result.ts'
import { decodeCanonical } from './cbor.ts'
import { FieldReader, MalformedField } from './field-reader.ts'

/**
 * Fails with `PEER_MALFORMED` when the fields do not fit, and never throws.
 * @param shape reads exactly the fields of the array
 * @param values as for `decodeCanonical`
 */
export function decodeFields<T>(bytes: Uint8Array, shape: (fields: FieldReader) => T, values?: number): Result<T> {
  const decoded = decodeCanonical(bytes, values)
  if (!decoded.ok) return failure('PEER_MALFORMED', decoded.why)
  try {
    return success(FieldReader.read(decoded.value, shape))
  } catch (error) {
    if (error instanceof MalformedField) return failure('PEER_MALFORMED', error.message)
    throw error
  }
}
