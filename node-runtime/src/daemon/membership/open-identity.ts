/** The identity with which a node starts, and where its renewed certificate is kept (HO5). */

import type { Jws, UnixMs } from '@baton/shared/base/ids'
import type { Log } from '@baton/shared/base/log'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { certificateExpired } from '@baton/shared/trust/certificate-chain'
import { makeFolder } from '../../platform/files/make-folder.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import { replaceFile } from '../../setup/identity/durable-file.ts'
import { IdentityClient } from '../../setup/identity/identity-client.ts'
import { filesInData } from '../../setup/identity/identity-files.ts'
import { loadIdentity, type NodeIdentity, readIdentity } from '../../setup/identity/load-identity.ts'
import { closeSecrets } from '../host/own-secrets.ts'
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
  for (const { file, warning } of closeSecrets(config.dataFolder)) log.warn({ event: 'key-mode-set', file }, warning)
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
