/** Makes a certificate authority and certificates in PEM, as an operator gets them from certbot or cert-manager. */
import 'reflect-metadata'
import type { webcrypto } from 'node:crypto'
import {
  BasicConstraintsExtension,
  type GeneralNameType,
  SubjectAlternativeNameExtension,
  X509Certificate,
  X509CertificateGenerator,
} from '@peculiar/x509'

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' }
const DAY_MS = 86_400_000

export interface Issued {
  readonly certificate: string
  readonly key: string
}

export interface TestAuthority {
  /** Its own certificate. */
  readonly ca: string
  readonly signingKey: webcrypto.CryptoKey
  /** @param notAfter default: in 30 days */
  issue(name: string, notAfter?: Date): Promise<Issued>
}

/** A copy of a root's certificate that another authority has signed. */
export async function crossSigned(root: TestAuthority, by: TestAuthority, notAfter: Date): Promise<string> {
  const { subject, publicKey, notBefore } = new X509Certificate(root.ca)
  const issuer = { issuer: new X509Certificate(by.ca).subject, signingKey: by.signingKey, signingAlgorithm: ALGORITHM }
  const extensions = [new BasicConstraintsExtension(true)]
  const copy = await X509CertificateGenerator.create({ subject, publicKey, notBefore, notAfter, ...issuer, extensions })
  return copy.toString('pem')
}

/** @param above makes it an intermediate authority */
export async function makeAuthority(name: string, above?: TestAuthority): Promise<TestAuthority> {
  const keys = (await crypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify'])) as webcrypto.CryptoKeyPair
  const notBefore = new Date(Date.now() - DAY_MS)
  const notAfter = new Date(Date.now() + 30 * DAY_MS)
  const dates = { notBefore, notAfter, signingAlgorithm: ALGORITHM }
  const root = await X509CertificateGenerator.create({
    ...dates,
    subject: `CN=${name}`,
    issuer: above === undefined ? `CN=${name}` : new X509Certificate(above.ca).subject,
    publicKey: keys.publicKey,
    signingKey: above?.signingKey ?? keys.privateKey,
    extensions: [new BasicConstraintsExtension(true)],
  })
  return {
    ca: root.toString('pem'),
    signingKey: keys.privateKey,
    async issue(subject, end = notAfter) {
      const own = (await crypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify'])) as webcrypto.CryptoKeyPair
      const names: { type: GeneralNameType; value: string }[] = [
        { type: 'dns', value: subject },
        { type: 'ip', value: '127.0.0.1' },
      ]
      const issued = await X509CertificateGenerator.create({
        ...dates,
        notAfter: end,
        subject: `CN=${subject}`,
        issuer: new X509Certificate(root.rawData).subject,
        publicKey: own.publicKey,
        signingKey: keys.privateKey,
        extensions: [new SubjectAlternativeNameExtension(names)],
      })
      return { certificate: issued.toString('pem'), key: await pemOf(own.privateKey) }
    },
  }
}

async function pemOf(key: webcrypto.CryptoKey): Promise<string> {
  const bytes = Buffer.from(await crypto.subtle.exportKey('pkcs8', key)).toString('base64')
  return `-----BEGIN PRIVATE KEY-----\n${bytes}\n-----END PRIVATE KEY-----\n`
}
