/**
 * The X.509 certificate of a node is stored beside its node certificate. The command that writes the node certificate makes both, so that a starting
 * node does not have to load the library. If it is missing or outdated, a node makes one in its data folder.
 */
import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import type { KeyPair } from '@baton/shared/base/crypto/keys'
import type { Jws } from '@baton/shared/base/ids'
import { replaceFile } from './durable-file.ts'
import { createX509 } from './x509-create.ts'
import { extensionValue } from './x509-extension.ts'
import { CERTIFICATE_OID_DER } from './x509-oid.ts'

/** `node.cert.jws` → `node.cert.x509.pem`. */
export function x509FileOf(certificateFile: string): string {
  return `${certificateFile.replace(/\.jws$/, '')}.x509.pem`
}

/** Returns the PEM beside `certificateFile`, and makes it first if it is missing or does not fit key and certificate. */
export async function ensureX509File(certificateFile: string, certificate: Jws, keys: KeyPair): Promise<string> {
  const stored = storedX509(certificateFile, certificate, keys)
  if (stored !== null) return stored
  const pem = await createX509(keys, certificate)
  writeQuietly(x509FileOf(certificateFile), pem)
  return pem
}

/** The PEM beside `certificateFile`; null if it is missing or does not fit key and certificate. */
export function storedX509(certificateFile: string, certificate: Jws, keys: KeyPair): string | null {
  try {
    const pem = readFileSync(x509FileOf(certificateFile), 'utf8')
    const x509 = new X509Certificate(pem)
    const value = extensionValue(x509.raw, CERTIFICATE_OID_DER)
    const fits =
      x509.publicKey.export({ format: 'jwk' }).x === keys.publicKey &&
      value !== null &&
      Buffer.from(value).toString('latin1') === certificate
    return fits ? pem : null
  } catch {
    return null
  }
}

function writeQuietly(file: string, pem: string): void {
  try {
    replaceFile(file, pem)
  } catch {
    // It is made again at the next start.
  }
}
