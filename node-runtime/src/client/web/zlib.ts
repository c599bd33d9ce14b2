/** What status lists need of `node:zlib`. */

import { sameBytes } from '@baton/shared/base/crypto/bytes'
import { gunzipSync as gunzip, gzipSync } from 'fflate'

export { gzipSync } from 'fflate'

/** @throws Error */
export function gunzipSync(bytes: Uint8Array, { maxOutputLength }: { readonly maxOutputLength: number }): Uint8Array {
  const plain = gunzip(bytes, { out: new Uint8Array(maxOutputLength + 1) })
  if (plain.length > maxOutputLength) throw new Error('it is too long')
  // fflate checks neither the checksum nor the length at the end.
  if (!sameBytes(bytes.subarray(-8), gzipSync(plain, { level: 0 }).subarray(-8))) throw new Error('it is damaged')
  return plain
}
