/** Decodes values from the node's own store. A value that cannot be decoded means that the store is damaged. */

import { decodeCanonical } from '../../../base/codec/cbor.ts'
import { FieldReader, MalformedField } from '../../../base/codec/field-reader.ts'
import { BatonError } from '../../../base/errors.ts'
import type { Height } from '../../../base/ids.ts'

/** Decodes a stored CBOR array; null when nothing is stored. Throws `STORAGE_DAMAGED`. */
export function storedField<T>(bytes: Uint8Array | null, shape: (fields: FieldReader) => T, values?: number): T | null {
  if (bytes === null) return null
  const decoded = decodeCanonical(bytes, values)
  if (!decoded.ok) throw damaged(decoded.why)
  try {
    return FieldReader.read(decoded.value, shape)
  } catch (error) {
    if (error instanceof MalformedField) throw damaged(error.message)
    throw error
  }
}

export const AFTER_DAMAGE =
  'keep the data folder, which may have keys and the last log. Run baton status; if another node of the cluster is healthy, stop this one and run baton rebuild'

export function damaged(why: string): BatonError {
  return new BatonError('STORAGE_DAMAGED', `stored chain data is damaged: ${why}`, {
    remedy: AFTER_DAMAGE,
  })
}

/** HI3: damage that a node fixes by itself. */
export function damagedBlock(height: Height, why: string): BatonError {
  return new BatonError('STORAGE_DAMAGED', `the stored block ${height} is damaged: ${why}`, {
    remedy: 'ask another node. A running node fetches the block again by itself; check its disk',
    details: { height },
  })
}

export function damagedState(what: string): BatonError {
  return new BatonError('STORAGE_DAMAGED', `the stored state is damaged: ${what} does not match its hash`, {
    remedy: 'ask another node. This one repairs itself, or baton status says what to do; check its disk',
  })
}
