/**
 * ID12: the TLS certificate that a node makes for its API. The node key is its issuer, and stays the same across renewals, so other programs can
 * trust it as a certificate authority. Baton's clients need no such file: the certificate contains the owner's statement about the node key.
 */
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { isIP } from 'node:net'
import { join } from 'node:path'
import { domainToASCII } from 'node:url'
import { toUtf8 } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { KeyPair } from '@baton/shared/base/crypto/keys'
import { baseOf } from '@baton/shared/trust/certificate-chain'
import { withReserve } from '../../platform/files/reserve.ts'
import { parseAddress } from '../../platform/sockets/address.ts'
import { API_CERTIFICATE_FILE, API_ISSUER_FILE, readSecrets } from '../config/api-secrets.ts'
import type { NodeConfig } from '../config/types.ts'
import { replaceFile } from './durable-file.ts'
import type { NodeIdentity } from './load-identity.ts'
import { forX509, loadX509 } from './x509-create.ts'
import { CERTIFICATE_OID } from './x509-oid.ts'

/** Every TLS library has this curve. */
const SERVER_KEY = { name: 'ECDSA', namedCurve: 'P-256' }
const ISSUER_LIFE = { notBefore: new Date(Date.UTC(2020, 0)), notAfter: new Date(Date.UTC(9999, 0)) }

/** Writes the files unless they fit the node's certificate and names. Loading the library is slow, so a start does not repeat that. @throws BatonError STORAGE_FAILED */
export async function keepApiCertificate(
  { dataFolder, advertise, api, node }: Pick<NodeConfig, 'dataFolder' | 'advertise' | 'api' | 'node'>,
  { keys, certificate, certificateJws }: Omit<NodeIdentity, 'tls'>,
): Promise<void> {
  const names = [...new Set([parseAddress(advertise.api)!.host, ...(api.names ?? []), 'localhost', '127.0.0.1'])]
  const mark = `# ${sha256(toUtf8([certificateJws, ...names].join()))}\n`
  const [file, issuerFile] = [join(dataFolder, API_CERTIFICATE_FILE), join(dataFolder, API_ISSUER_FILE)]
  if (isCurrent(file, issuerFile, mark)) return
  const x509 = await loadX509()
  const issuer = await apiIssuer(node, keys)
  const server = await crypto.subtle.generateKey(SERVER_KEY, true, ['sign'])
  const shown = await x509.X509CertificateGenerator.create({
    serialNumber: `01${randomBytes(15).toString('hex')}`,
    subject: `CN=${node}`,
    issuer: issuer.subject,
    notBefore: ISSUER_LIFE.notBefore,
    notAfter: new Date(certificate.expiresAt),
    signingAlgorithm: { name: 'Ed25519' },
    signingKey: keys.privateKey,
    publicKey: server.publicKey,
    extensions: [
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
      new x509.SubjectAlternativeNameExtension(
        names.map((name) => (isIP(name) ? { type: 'ip', value: name } : { type: 'dns', value: domainToASCII(name) })),
      ),
      await x509.AuthorityKeyIdentifierExtension.create(issuer.publicKey),
      new x509.Extension(CERTIFICATE_OID, false, toUtf8(baseOf(certificateJws)) as Uint8Array<ArrayBuffer>),
    ],
  })
  const key = x509.PemConverter.encode(await crypto.subtle.exportKey('pkcs8', server.privateKey), 'PRIVATE KEY')
  withReserve(dataFolder, () => {
    replaceFile(issuerFile, `${issuer.toString('pem')}\n`)
    // One file, so that a crash cannot leave a certificate beside the key of another.
    replaceFile(file, `${mark}${shown.toString('pem')}\n${issuer.toString('pem')}\n${key}\n`, true)
  })
}

/** The same for the same name and key. */
export async function apiIssuer(node: string, keys: KeyPair) {
  const x509 = await loadX509()
  const pair = await forX509(keys)
  return x509.X509CertificateGenerator.createSelfSigned({
    serialNumber: '01',
    name: `O=Baton, CN=${node}`,
    ...ISSUER_LIFE,
    signingAlgorithm: { name: 'Ed25519' },
    keys: pair,
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign, true),
      await x509.SubjectKeyIdentifierExtension.create(pair.publicKey),
    ],
  })
}

function isCurrent(file: string, issuerFile: string, mark: string): boolean {
  try {
    const [text, issuer] = [readFileSync(file, 'utf8'), readFileSync(issuerFile, 'utf8')]
    return (
      text.startsWith(mark) &&
      issuer !== '' &&
      text.includes(issuer) &&
      readSecrets({ certificate: text, key: text }).ok
    )
  } catch {
    return false
  }
}
