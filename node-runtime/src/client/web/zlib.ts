/** What status lists need of `node:zlib`. */

import { gunzipSync as gunzip } from 'fflate'

export { gzipSync } from 'fflate'

/** @throws Error */
export function gunzipSync(bytes: Uint8Array, { maxOutputLength }: { readonly maxOutputLength: number }): Uint8Array {
  const plain = gunzip(bytes, { out: new Uint8Array(maxOutputLength + 1) })
  if (plain.length > maxOutputLength) throw new Error('it is too long')
  return plain
}
