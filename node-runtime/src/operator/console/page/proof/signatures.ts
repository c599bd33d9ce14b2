/** Ed25519 without WebCrypto. In the page, it takes the place of `crypto/ed25519.ts` and of `jose`. */
import { fromBase64Url, sameBytes, toHex, toUtf8 } from '@baton/shared/base/crypto/bytes'
import { pointProblem, signatureProblem } from '@baton/shared/base/crypto/strict-ed25519'
import { Point } from '@noble/ed25519'
import { sha512 } from '@noble/hashes/sha2.js'

/** ID6. The `verify` of the library multiplies by the cofactor, and so accepts signatures that nodes refuse. */
export function verifyEd25519(key: string, message: Uint8Array, signature: Uint8Array): boolean {
  const bytes = fromBase64Url(key)
  if (bytes === null || pointProblem(bytes) !== null || signatureProblem(signature) !== null) return false
  const r = signature.subarray(0, 32)
  const k = scalar(sha512.create().update(r).update(bytes).update(message).digest())
  try {
    const expected = Point.BASE.multiplyUnsafe(scalar(signature.subarray(32))).subtract(
      Point.fromBytes(bytes).multiplyUnsafe(k),
    )
    return sameBytes(expected.toBytes(), r)
  } catch {
    // The key is not on the curve.
    return false
  }
}

function scalar(littleEndian: Uint8Array): bigint {
  return BigInt(`0x${toHex(littleEndian.toReversed())}`) % Point.CURVE().n
}

export async function importPublicKey(key: string): Promise<string> {
  return key
}

/** `peekStatement` has checked the header. @throws Error when `key` has not signed it */
export async function compactVerify(jws: string, key: string): Promise<void> {
  const end = jws.lastIndexOf('.')
  const signature = fromBase64Url(jws.slice(end + 1))
  if (signature === null || !verifyEd25519(key, toUtf8(jws.slice(0, end)), signature))
    throw new Error('wrong signature')
}

/** The page signs nothing. */
export const CompactSign = undefined
