/** The identity with which a node starts, and where its renewed certificate is kept (HO5). */
import type { Trust } from '@baton/shared/crypto/authority-keys'
import { certificateExpired } from '@baton/shared/crypto/certificate-chain'
import type { Jws, UnixMs } from '@baton/shared/ids'
import type { Log } from '@baton/shared/ports/log'
import { makeFolder } from '../../config/make-folder.ts'
import type { NodeConfig } from '../../config/types.ts'
import { replaceFile } from '../../identity/durable-file.ts'
import { IdentityClient } from '../../identity/identity-client.ts'
import { filesInData } from '../../identity/identity-files.ts'
import { loadIdentity, type NodeIdentity, readIdentity } from '../../identity/load-identity.ts'
import { CertificateWatch, type CertificateWatchPorts } from './certificate-watch.ts'

/**
 * A data folder that was emptied has lost the renewed certificate. The authority still knows it, and renews again.
 * @throws BatonError IDENTITY_INVALID
 */
export async function openIdentity(
  config: NodeConfig,
  trust: Trust,
  wallNow: () => UnixMs,
  log: Log,
): Promise<NodeIdentity> {
  const source = { ...config, genesis: trust }
  const { keys, certificate, certificateJws, ignored } = await readIdentity(source)
  if (ignored !== null) log.warn({ event: 'certificate-ignored' }, ignored)
  if (certificateExpired(certificate, wallNow())) {
    const install = async (renewed: Jws) => storeCertificate(config, renewed)
    const ports = { genesis: trust, keys, wallNow, renew: renewerOf(config), install, note: () => undefined, log }
    await (await CertificateWatch.of(ports, certificateJws)).look()
  }
  return loadIdentity(source, wallNow())
}

export function renewerOf({ authorityUrl, genesis }: NodeConfig): CertificateWatchPorts['renew'] {
  if (authorityUrl === null) return null
  const client = new IdentityClient(authorityUrl, genesis.network)
  return (cluster, renewal) => client.renew(cluster, renewal)
}

/** @throws BatonError STORAGE_FAILED */
export function storeCertificate({ dataFolder }: NodeConfig, certificate: Jws): void {
  makeFolder(dataFolder, 0o700)
  replaceFile(filesInData(dataFolder).certificateFile, certificate)
}
