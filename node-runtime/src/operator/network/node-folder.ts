/** What the folder of a node has when its network begins. */

import { join } from 'node:path'
import type { ClusterId, Jws, NetworkId, NodeId, PublicKey, SiteId, UnixMs } from '@baton/shared/base/ids'
import type { NodeCertificate } from '@baton/shared/formats/statements/types'
import type { FileToWrite } from '../../platform/files/write-files.ts'
import { systemdUnit } from '../../platform/program/systemd-unit.ts'
import { FIRST_START_FILE } from '../../setup/first-start.ts'
import { type ConfigTextInput, configText, isApiClosed, TOKENS_FILE } from './config-text.ts'

export const KEY_FILE = 'node.key.json'
export const CERTIFICATE_FILE = 'node.certificate.jws'
export const CONFIG_FILE = 'baton.toml'

export const YEAR_MS = 365 * 24 * 60 * 60 * 1_000
/** ID8: how long node and authority may renew a certificate without the owner. */
export const UNATTENDED_MS = 5 * YEAR_MS

interface Certified {
  readonly network: string
  readonly cluster: string
  readonly node: string
  readonly site: string
  readonly key: PublicKey
}

/** Valid for a year. @param isRenewed false without a control plane: it is then valid as long as renewals would have kept it */
export function firstCertificate(
  { network, cluster, node, site, key }: Certified,
  now: number,
  isRenewed = true,
): NodeCertificate {
  return {
    network: network as NetworkId,
    cluster: cluster as ClusterId,
    node: node as NodeId,
    key,
    site: site as SiteId,
    issuedAt: now as UnixMs,
    expiresAt: (now + (isRenewed ? YEAR_MS : UNATTENDED_MS)) as UnixMs,
    renewUntil: (now + UNATTENDED_MS) as UnixMs,
  }
}

/** Those that can be made without the node's private key. */
export function publicNodeFiles(genesisText: string, certificate: Jws, config: ConfigTextInput): FileToWrite[] {
  const isFounder = config.peers.find(({ cluster }) => cluster === config.cluster)?.node === config.node
  return [
    ...(isFounder ? [{ path: join('data', FIRST_START_FILE), content: '', folderMode: 0o700 }] : []),
    { path: 'genesis.json', content: genesisText },
    { path: CERTIFICATE_FILE, content: certificate },
    { path: 'baton.service', content: systemdUnit(config.network, config.node) },
    ...(isApiClosed(config) ? [TOKENS_FILE] : []),
    { path: CONFIG_FILE, content: configText(config) },
  ]
}
