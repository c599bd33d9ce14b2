/** The identity of this node: its key, its certificate, and the TLS certificate for its links (ID2, ID5). */

import { lstatSync } from 'node:fs'
import { exportPrivatePem, type KeyPair } from '@baton/shared/base/crypto/keys'
import { BatonError, messageOf } from '@baton/shared/base/errors'
import type { ClusterId, Jws, NodeId, SiteId, UnixMs } from '@baton/shared/base/ids'
import { isoDate } from '@baton/shared/base/iso-date'
import type { NodeCertificate } from '@baton/shared/formats/statements/types'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { certificateExpired, verifyCertificate } from '@baton/shared/trust/certificate-chain'
import { canTighten } from '../../platform/files/open-to-others.ts'
import type { TlsIdentity } from '../../platform/sockets/tls-options.ts'
import { readText } from '../../platform/text/read-text.ts'
import { filesInData, type IdentityFiles, isLater, laterCertificateFile, peekFile } from './identity-files.ts'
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

type NodeFiles = IdentityFiles & Pick<IdentitySource, 'dataFolder'>

export interface ReadIdentity extends Omit<NodeIdentity, 'tls'>, IdentityFiles {
  /** Why a certificate in the data folder is not in use, or null. */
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
 * HO5: the later one of the configured certificate and that in the data folder, with its key. Writes nothing.
 * @throws BatonError IDENTITY_INVALID
 */
export async function readIdentity(source: IdentitySource): Promise<ReadIdentity> {
  const inData = filesInData(source.dataFolder)
  const [stored, configured] = [peekFile(inData.certificateFile), peekFile(source.certificateFile)]
  // A configured certificate that cannot be read may be the later one.
  const isConfigured = configured === null || (stored !== null && !isLater(stored, configured))
  const isEmpty = !hasEntry(inData.certificateFile) && !hasEntry(inData.keyFile)
  if (isConfigured || isEmpty || inData.certificateFile === source.certificateFile) return readWithEitherKey(source)
  try {
    return await readWithEitherKey({ ...source, certificateFile: inData.certificateFile })
  } catch (error) {
    // The configured key may have been replaced because it was stolen.
    if (await hasOtherKey(source, stored, configured)) throw withoutWayBack(error, source)
    const why = stored === null || stored.node === source.node ? messageOf(error) : `it is that of ${stored.node}`
    const ignored = hasEntry(inData.certificateFile) ? `${inData.certificateFile} is passed over (${why})` : null
    return { ...(await readWithEitherKey(source)), ignored }
  }
}

/** Whether the data folder shows that this node was given another key than the configured certificate has. */
async function hasOtherKey(
  { dataFolder }: IdentitySource,
  stored: NodeCertificate | null,
  configured: NodeCertificate,
): Promise<boolean> {
  if (stored?.cluster === configured.cluster && stored.node === configured.node) return stored.key !== configured.key
  const { keyFile } = filesInData(dataFolder)
  return hasEntry(keyFile) && (await keysInData(dataFolder))?.publicKey !== configured.key
}

function keysInData(dataFolder: string): Promise<KeyPair | null> {
  return readKeyFile(filesInData(dataFolder).keyFile, canTighten).catch(() => null)
}

function withoutWayBack(cause: unknown, { keyFile, dataFolder }: IdentitySource): BatonError {
  const { remedy, details } = cause as Partial<BatonError>
  const { keyFile: key, certificateFile: certificate } = filesInData(dataFolder)
  return new BatonError('IDENTITY_INVALID', messageOf(cause), {
    why: `${dataFolder} has a later identity than the configuration, and the node does not go back to ${keyFile} by itself`,
    remedy: `${remedy ?? 'restore the file'}. If the configured key is still trusted, remove ${certificate} and ${key} instead`,
    details: details ?? {},
    cause,
  })
}

async function readWithEitherKey(source: IdentitySource): Promise<ReadIdentity> {
  const { keyFile, keys } = await keyFor(source)
  return readPair({ ...source, keyFile }, keys)
}

/** The key of this certificate. If neither file has it, the one that should have it: that in the data folder, if it has or must have a key. */
async function keyFor({ keyFile, certificateFile, dataFolder }: NodeFiles) {
  const inData = filesInData(dataFolder)
  const wanted = peekFile(certificateFile)?.key
  const installed = await keysInData(dataFolder)
  if (installed !== null && installed.publicKey === wanted) return { keyFile: inData.keyFile, keys: installed }
  const keys = await readKeyFile(keyFile)
  const isExpected = certificateFile === inData.certificateFile || hasEntry(inData.keyFile)
  if (keys.publicKey === (wanted ?? keys.publicKey) || !isExpected) return { keyFile, keys }
  return { keyFile: inData.keyFile, keys: await readKeyFile(inData.keyFile, canTighten) }
}

/** Also a link that leads nowhere. */
function hasEntry(file: string): boolean {
  try {
    lstatSync(file)
    return true
  } catch {
    // A start reports a data folder that is out of reach.
    return false
  }
}

/** Checks key and certificate against each other, the configuration and genesis. */
async function readPair(source: IdentitySource, keys: KeyPair): Promise<ReadIdentity> {
  const { certificateFile, keyFile, genesis } = source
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

/** MB46: the later certificate and its key, for a node that cannot verify them yet. Its peers do. @throws BatonError IDENTITY_INVALID */
export async function unverifiedTlsIdentity(source: NodeFiles): Promise<TlsIdentity> {
  const certificateFile = laterCertificateFile(source.certificateFile, source.dataFolder)
  const { keys } = await keyFor({ ...source, certificateFile })
  return makeTlsIdentity(keys, readCertificateFile(certificateFile), source)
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
    throw invalid(
      file,
      `it cannot be read: ${reason}`,
      'restore the file, or check `certificate` in the configuration',
      error,
    )
  }
}

function invalid(file: string, why: string, remedy: string, cause?: unknown): BatonError {
  return new BatonError('IDENTITY_INVALID', `the node certificate ${file} cannot be used: ${why}`, {
    remedy,
    details: { file },
    cause,
  })
}
