/**
 * LE38: a node gets an agreed module from another node of its cluster. A module runs with the rights of its node, so other members cannot give one: an
 * operator of each member has installed it. The hash comes from genesis or the chain, so no node can give another file.
 */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Hash, NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { Log } from '@baton/shared/base/log'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { systemClock } from '../../../platform/clock.ts'
import type { TlsIdentity } from '../../../platform/sockets/tls-options.ts'
import type { NodeConfig } from '../../../setup/config/types.ts'
import { type SigningNode, signAsNode } from '../../../setup/identity/access-token.ts'
import { IdentityClient } from '../../../setup/identity/identity-client.ts'
import { askPeer } from '../../links/transport/outbound.ts'
import { install, installedIn, readInstalled } from './module-folder.ts'

const PATH = '/modules/'
/** In base64. */
const ANSWER_BYTES = 2 * LIMITS.moduleBytes

/** What a running node answers, and only within its cluster. */
export function moduleAnswer(
  { cluster, dataFolder }: Pick<NodeConfig, 'cluster' | 'dataFolder'>,
  path: string,
  from: { readonly cluster: string },
): string | null {
  if (!path.startsWith(PATH) || from.cluster !== cluster) return null
  try {
    const module = installedIn(dataFolder).find((hash) => PATH + hash === path)
    return module === undefined ? '' : Buffer.from(readInstalled(dataFolder, module).bytes).toString('base64')
  } catch {
    // The file is damaged. Another node may have it.
    return ''
  }
}

export interface Asker {
  readonly config: Pick<NodeConfig, 'node' | 'cluster' | 'dataFolder'>
  readonly tls: TlsIdentity
  readonly trust: Trust
  readonly peers: Iterable<readonly [NodeId, { readonly cluster: NodeConfig['cluster']; readonly address: string }]>
  readonly log: Pick<Log, 'info'>
}

/** Installs the module if a node of the cluster gives it within the time of a handshake. @throws BatonError STORAGE_FAILED, APPLICATION_INVALID */
export async function fetchModule(module: Hash, { config, tls, trust, peers, log }: Asker): Promise<void> {
  const { node: self, cluster, dataFolder } = config
  const admission = { genesis: trust, self, clock: systemClock, objection: () => null, clusterOf: () => undefined }
  const answered = new AbortController()
  const { signal } = answered
  const asked = [...peers]
    .filter(([node, peer]) => node !== self && peer.cluster === cluster)
    .map(async ([node, peer]) => {
      const answer = await askPeer({ node, peer, tls, admission, signal }, PATH + module, ANSWER_BYTES)
      const bytes = Buffer.from(answer ?? '', 'base64')
      if (signal.aborted || sha256(bytes) !== module) return
      answered.abort()
      install(dataFolder, { file: `the module of ${node}`, hash: module, bytes })
      log.info({ event: 'module-fetched', module, peer: node }, `${node} has given this node the module ${module}`)
    })
  await Promise.all(asked)
}

/** The same. An old or empty data folder may know none of the present nodes, so the control plane names them if no known one helps. */
export async function fetchBeforeStart(
  module: Hash,
  asker: Asker & { readonly config: NodeConfig; readonly identity: SigningNode },
): Promise<void> {
  const { authorityUrl, genesis, cluster, dataFolder } = asker.config
  await fetchModule(module, asker)
  if (authorityUrl === null || installedIn(dataFolder).includes(module)) return
  const sign = () => signAsNode(genesis, asker.identity)
  const listed = await new IdentityClient(authorityUrl, genesis.network, { sign }).nodes(cluster).catch(() => [])
  const peers = listed.map(({ node, peerAddress }) => [node, { cluster, address: peerAddress }] as const)
  await fetchModule(module, { ...asker, peers })
}
