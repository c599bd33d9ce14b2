/** Reads the pages of a state (LE20). They come from outside. */
import { decodeFields } from '@baton/shared/base/codec/decode-fields'
import type { FieldReader } from '@baton/shared/base/codec/field-reader'
import { LIMITS } from '@baton/shared/base/limits'
import { compareKeys } from '@baton/shared/core/chain/state/key-order'

/**
 * Buckets with their hashes or leaves. All rows must rise, over all pages: otherwise one that is sent twice could take the place of another.
 * @param last of the page before
 * @throws Error when it is malformed
 */
export function readRows(page: Uint8Array, last: number): readonly (readonly [number, Uint8Array])[] {
  const rows = read(page, (row) => [row.count(), row.bytes(LIMITS.peerFrameBytes)] as const)
  if (!rows.every(([bucket], at) => bucket > (rows[at - 1]?.[0] ?? last))) throw outOfOrder()
  return rows
}

/** The same for entries, in the order of the bytes of their keys. */
export function readEntries(page: Uint8Array, last: string): readonly (readonly [string, Uint8Array])[] {
  const rows = read(page, (row) => [row.text(LIMITS.stateKeyCharacters), row.bytes(LIMITS.peerFrameBytes)] as const)
  if (!rows.every(([key], at) => compareKeys(key, rows[at - 1]?.[0] ?? last) > 0)) throw outOfOrder()
  return rows
}

function outOfOrder(): Error {
  return new Error('its pages are out of order')
}

function read<Row>(page: Uint8Array, shape: (row: FieldReader) => Row): readonly Row[] {
  const rows = decodeFields(page, (fields) => fields.list(LIMITS.statePageBytes, (item) => item.array(shape)))
  if (rows.ok) return rows.value
  throw new Error(page.length === 0 ? 'it does not have this state any more' : `its page cannot be read: ${rows.why}`)
}
