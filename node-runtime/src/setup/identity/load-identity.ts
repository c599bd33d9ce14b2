/** The identity of this node: its key, its certificate, and the TLS certificate for its links (ID2, ID5). */

import { exportPrivatePem, type KeyPair } from '@baton/shared/base/crypto/keys'
import { BatonError, messageOf } from '@baton/shared/base/errors'
import type { ClusterId, Jws, NodeId, SiteId, UnixMs } from '@baton/shared/base/ids'
import { isoDate } from '@baton/shared/base/iso-date'
import type { NodeCertificate } from '@baton/shared/formats/statements/types'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { certificateExpired, verifyCertificate } from '@baton/shared/trust/certificate-chain'
import type { TlsIdentity } from '../../platform/sockets/tls-options.ts'
import { readText } from '../../platform/text/read-text.ts'
import { filesInData, type IdentityFiles, laterCertificateFile, peekFile } from './identity-files.ts'
import { readKeyFile } from './key-file.ts'
import { ensureX509File, storedX509 } from './x509-file.ts'

export interface NodeIdentity {
  readonly keys: KeyPair
  readonly certificate: NodeCertificate
  readonly certificateJws: Jws
  readonly tls: TlsIdentity
}

/** From the node's configuration. */
export interface IdentitySource extends IdentityFiles {
  readonly dataFolder: string
  readonly genesis: Trust
  readonly node: NodeId
  readonly cluster: ClusterId
  readonly site: SiteId
}

export interface ReadIdentity extends Omit<NodeIdentity, 'tls'>, IdentityFiles {
  /** Why a later certificate in the data folder is not in use, or null. */
  readonly ignored: string | null
}

/** @throws BatonError IDENTITY_INVALID with the file and what to do */
export async function loadIdentity(source: IdentitySource, now: UnixMs): Promise<NodeIdentity> {
  const read = await readIdentity(source)
  checkExpiry(read, now)
  const { keys, certificate, certificateJws } = read
  return { keys, certificate, certificateJws, tls: await makeTlsIdentity(keys, certificateJws, source) }
}

/**
 * HO5: the certificate in the data folder, if it is the later one and can be used; else the configured one. Writes nothing.
 * @throws BatonError IDENTITY_INVALID
 */
export async function readIdentity(source: IdentitySource): Promise<ReadIdentity> {
  const certificateFile = laterCertificateFile(source.certificateFile, source.dataFolder)
  if (certificateFile === source.certificateFile) return readWithEitherKey(source)
  try {
    return await readWithEitherKey({ ...source, certificateFile })
  } catch (error) {
    return {
      ...(await readWithEitherKey(source)),
      ignored: `${(error as Error).message}. The configured one is in use`,
    }
  }
}

async function readWithEitherKey(source: IdentitySource): Promise<ReadIdentity> {
  const { keyFile } = filesInData(source.dataFolder)
  const inData = await readKeyFile(keyFile).catch(() => null)
  const isInData = inData !== null && inData.publicKey === peekFile(source.certificateFile)?.key
  return readPair(isInData ? { ...source, keyFile } : source)
}

/** Checks key and certificate against each other, the configuration and genesis. */
async function readPair(source: IdentitySource): Promise<ReadIdentity> {
  const { certificateFile, keyFile, genesis } = source
  const keys = await readKeyFile(keyFile)
  const certificateJws = readCertificateFile(certificateFile)
  const verified = await verifyCertificate(genesis, certificateJws)
  if (!verified.ok) {
    throw invalid(certificateFile, verified.why, 'have the owner of the cluster sign a certificate for this node')
  }
  const certificate = verified.value
  if (certificate.key !== keys.publicKey) {
    throw invalid(
      certificateFile,
      `it is for another key than the one in ${keyFile}`,
      'use the key and the certificate that were made together',
    )
  }
  for (const name of ['node', 'cluster', 'site'] as const) {
    if (certificate[name] === source[name]) continue
    const why = `it is for ${name} "${certificate[name]}", but the configuration says "${source[name]}"`
    throw invalid(certificateFile, why, 'correct the configuration, or use the certificate of this node')
  }
  return { keys, certificate, certificateJws, keyFile, certificateFile, ignored: null }
}

/** @throws BatonError IDENTITY_INVALID */
export function checkExpiry({ certificate, certificateFile }: ReadIdentity, now: UnixMs): void {
  if (!certificateExpired(certificate, now)) return
  throw invalid(
    certificateFile,
    `it expired at ${isoDate(certificate.expiresAt)}`,
    'check the clock of this host. If the data folder was emptied, start the node while the control plane is in reach: it renews the certificate. Otherwise have the owner sign a new certificate (baton node certify; the owner key may have been replaced), install it (baton key install), and start the node',
  )
}

/** MB46: the configured key and certificate, for a node that cannot verify them yet. Its peers do. @throws BatonError IDENTITY_INVALID */
export async function unverifiedTlsIdentity(
  source: IdentityFiles & Pick<IdentitySource, 'dataFolder'>,
): Promise<TlsIdentity> {
  return makeTlsIdentity(await readKeyFile(source.keyFile), readCertificateFile(source.certificateFile), source)
}

/** Key and certificate for `node:tls`. The certificate is the one beside the configured certificate if that fits, and else is kept in the data folder. */
export async function makeTlsIdentity(
  keys: KeyPair,
  certificate: Jws,
  { certificateFile, dataFolder }: Pick<IdentitySource, 'certificateFile' | 'dataFolder'>,
): Promise<TlsIdentity> {
  const cert =
    storedX509(certificateFile, certificate, keys) ??
    (await ensureX509File(filesInData(dataFolder).certificateFile, certificate, keys))
  return { key: await exportPrivatePem(keys), cert }
}

function readCertificateFile(file: string): Jws {
  try {
    return readText(file).trim() as Jws
  } catch (error) {
    const reason = messageOf(error)
    throw invalid(file, `it cannot be read: ${reason}`, 'check `certificate` in the configuration', error)
  }
}

function invalid(file: string, why: string, remedy: string, cause?: unknown): BatonError {
  return new BatonError('IDENTITY_INVALID', `the node certificate ${file} cannot be used: ${why}`, {
    remedy,
    details: { file },
    cause,
  })
}
