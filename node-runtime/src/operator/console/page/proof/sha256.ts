/** Takes the place of `crypto/hash-node.ts` in the page. */

import { toHex } from '@baton/shared/base/crypto/bytes'
import type { Hash } from '@baton/shared/base/ids'
import type { HashFunction } from '@baton/shared/base/step'
import { sha256 as algorithm } from '@noble/hashes/sha2.js'

export const sha256: HashFunction = (...parts) => {
  const hash = algorithm.create()
  for (const part of parts) hash.update(part)
  return toHex(hash.digest()) as Hash
}
