/**
 * Ed25519 verification by libsodium, which needs less than half the time of OpenSSL. The package `sodium-native` is optional. Signatures reach it only if ID6
 * allows them, and it must accept the same ones as OpenSSL: otherwise the chain forks.
 */
import { createRequire } from 'node:module'
import { fromHex } from '@baton/shared/base/crypto/bytes'

/** @param signature 64 bytes @param key 32 bytes */
export type SodiumVerify = (signature: Uint8Array, message: Uint8Array, key: Uint8Array) => boolean

export interface Sodium {
  readonly verify: SodiumVerify
  /** Path of the module, for threads. */
  readonly path: string
}

/**
 * Points of mixed order tell the two ways to verify apart (RFC 8032, 8.9). OpenSSL and the control plane verify without the cofactor, as this version of
 * libsodium does. A later one may not.
 */
const MIXED_ORDER = {
  message: new TextEncoder().encode('mixed order'),
  key: bytes('17ffad8068dc0de9935d36636f3ad1b5de6de3413b12388e453b05f2a4c1d3db'),
  valid: bytes(
    '7db0dc9222f3c183457ddde4c708de8e5ea6bf3d5c4404cca14b32729a05c32a' +
      'dd3c622bf80f144cc238ab0577b6f3980ad50fe701c45a704421ca539fbe8402',
  ),
  onlyWithCofactor: bytes(
    '6999d5cb5126005c325892f1c6eab824b310708befff12fbaf45dda050cb12f0' +
      '835c6a3464e161456b98f88b467328871cf42f8b233fdbe09445ecd86b30640d',
  ),
}

/** Null when the package is not installed or accepts other signatures. */
export function loadSodium(): Sodium | null {
  try {
    const require = createRequire(import.meta.url)
    const path = require.resolve('sodium-native')
    const { crypto_sign_verify_detached: verify } = require(path) as { crypto_sign_verify_detached: SodiumVerify }
    return agreesWithOpenssl(verify) ? { verify, path } : null
  } catch {
    return null
  }
}

export function agreesWithOpenssl(verify: SodiumVerify): boolean {
  const { message, key, valid, onlyWithCofactor } = MIXED_ORDER
  return verify(valid, message, key) && !verify(onlyWithCofactor, message, key)
}

function bytes(hex: string): Uint8Array {
  return fromHex(hex)!
}
