/**
 * The self-signed X.509 certificate that a node shows on its links. It is for the node's Ed25519 key and contains the node certificate (a JWS signed
 * by the cluster's owner). TLS proves possession of the key; the JWS proves which node has this key (ID5).
 */

import type { KeyPair } from '@baton/shared/base/crypto/keys'
import { BatonError } from '@baton/shared/base/errors'
import type { Jws } from '@baton/shared/base/ids'
import { peekCertificate } from '@baton/shared/trust/certificate-chain'
import { CERTIFICATE_OID } from './x509-oid.ts'

/**
 * Returns PEM. Loading `@peculiar/x509` is slow, so the certificate is made once and stored beside the key (x509-file.ts).
 * @throws BatonError IDENTITY_INVALID when the certificate cannot be read
 */
export async function createX509(keys: KeyPair, certificate: Jws): Promise<string> {
  const read = peekCertificate(certificate)
  if (!read.ok) throw new BatonError('IDENTITY_INVALID', `the node certificate cannot be read: ${read.why}`)
  const { node, issuedAt, expiresAt } = read.value
  return selfSigned(keys, { name: node, from: issuedAt, until: expiresAt, certificate })
}

interface Subject {
  readonly name: string
  readonly from: number
  readonly until: number
  /** A relay has none. */
  readonly certificate?: Jws
}

/** Returns PEM. */
export async function selfSigned(keys: KeyPair, { name, from, until, certificate }: Subject): Promise<string> {
  const { Extension, X509CertificateGenerator } = await loadX509()
  const x509 = await X509CertificateGenerator.createSelfSigned({
    serialNumber: '01',
    name: `CN=${name}`,
    notBefore: new Date(from),
    notAfter: new Date(until),
    signingAlgorithm: { name: 'Ed25519' },
    keys: await forX509(keys),
    extensions:
      certificate === undefined ? [] : [new Extension(CERTIFICATE_OID, false, new TextEncoder().encode(certificate))],
  })
  return `${x509.toString('pem')}\n`
}

export async function loadX509() {
  // The library registers its parts with reflect-metadata, which must be loaded first.
  await import('reflect-metadata')
  return import('@peculiar/x509')
}

export async function forX509({ privateKey, publicKey: x }: KeyPair) {
  const publicKey = await crypto.subtle.importKey('jwk', { kty: 'OKP', crv: 'Ed25519', x }, 'Ed25519', true, ['verify'])
  return { privateKey, publicKey }
}
