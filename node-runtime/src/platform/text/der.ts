/** Keys and certificates in DER, as OpenSC from 0.27 on, Java and Windows export them. */
import { createPrivateKey, createPublicKey, X509Certificate } from 'node:crypto'

const SEQUENCE = 0x30
/** Far above an RSA key of 16,384 bits. */
const BYTES_MAX = 64 * 1024

const READERS: readonly ((key: Buffer) => string | Buffer)[] = [
  (key) => createPrivateKey({ key, format: 'der', type: 'pkcs8' }).export({ format: 'pem', type: 'pkcs8' }),
  (key) => createPublicKey({ key, format: 'der', type: 'spki' }).export({ format: 'pem', type: 'spki' }),
  (key) => new X509Certificate(key).toString(),
]

/** Null unless the bytes are exactly one key or certificate. */
export function pemOfDer(bytes: Buffer): string | null {
  if (bytes[0] !== SEQUENCE || bytes.length > BYTES_MAX || lengthOf(bytes) !== bytes.length) return null
  for (const read of READERS) {
    try {
      return String(read(bytes))
    } catch {
      // It may be of the next kind.
    }
  }
  return null
}

/** Of the first element, with its head. */
function lengthOf(bytes: Buffer): number {
  const [, first = 0, second = 0, third = 0] = bytes
  if (first < 0x80) return 2 + first
  return first === 0x81 ? 3 + second : 4 + 256 * second + third
}
