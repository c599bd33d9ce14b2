/** Public keys that ID6 allows, parsed once. */
import { createPublicKey, type KeyObject } from 'node:crypto'
import { fromBase64Url } from '@baton/shared/base/crypto/bytes'
import { pointProblem } from '@baton/shared/base/crypto/strict-ed25519'
import type { PublicKey } from '@baton/shared/base/ids'

export interface KnownKey {
  readonly bytes: Uint8Array
  /** For OpenSSL; null when the point is not on the curve. Parsing costs half a verification. */
  readonly parsed: () => KeyObject | null
}

/** Number of keys to keep. */
const CACHED_KEYS = 4_096

export class KnownKeys {
  readonly #keys = new Map<PublicKey, KnownKey | null>()

  /** Null for a key that ID6 refuses. */
  find(key: PublicKey): KnownKey | null {
    const known = this.#keys.get(key)
    if (known !== undefined) return known
    const found = admitted(key)
    if (this.#keys.size >= CACHED_KEYS) this.#keys.delete(this.#keys.keys().next().value!)
    this.#keys.set(key, found)
    return found
  }
}

function admitted(key: PublicKey): KnownKey | null {
  const bytes = fromBase64Url(key)
  if (bytes === null || pointProblem(bytes) !== null) return null
  let parsed: KeyObject | null | undefined
  return {
    bytes,
    parsed() {
      if (parsed === undefined) parsed = parse(key)
      return parsed
    },
  }
}

function parse(key: PublicKey): KeyObject | null {
  try {
    return createPublicKey({ key: { kty: 'OKP', crv: 'Ed25519', x: key }, format: 'jwk' })
  } catch {
    return null
  }
}
