/** SHA-256 without Node. WebCrypto has no synchronous one, which the core needs. */

import { toHex } from '@baton/shared/base/crypto/bytes'
import type { Hash } from '@baton/shared/base/ids'
import type { HashFunction } from '@baton/shared/base/step'
import { sha256 as algorithm } from '@noble/hashes/sha2.js'

export const sha256: HashFunction = (...parts) =>
  toHex(parts.reduce((hash, part) => hash.update(part), algorithm.create()).digest()) as Hash
