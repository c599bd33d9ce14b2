/** Opens the arbiter part of this node (MJ1), if the nodes of its cluster are their own arbiter. */

import { randomBytes } from 'node:crypto'
import { BatonError } from '@baton/shared/base/errors'
import type { ClusterId, NodeId, PublicKey } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { Log } from '@baton/shared/base/log'
import type { ArbiterEvent } from '@baton/shared/core/mastership/arbiter/messages'
import type { RegisteredNode } from '@baton/shared/core/mastership/registry/types'
import { clusterOf } from '@baton/shared/formats/genesis/schema'
import { keysOfArbiterNode } from '@baton/shared/trust/arbiter-keys'
import type { Trust } from '@baton/shared/trust/authority-keys'
import type { ControlNotice } from '@baton/shared/wire/control-link'
import { bindSeat } from '../../host/folder-owner.ts'
import type { Membership } from '../../membership/membership.ts'
import type { Node } from '../../node.ts'
import { openSeatStore } from '../../store/seat-store.ts'
import { RegistryViews, type RegistryViewsPorts } from '../authority/registry-views.ts'
import { ArbiterNode } from './arbiter-node.ts'
import type { ArbiterOperatorsPorts } from './arbiter-operators.ts'
import { EdgeMirror } from './edge-mirror.ts'

interface Neighbours {
  readonly membership: Pick<Membership, 'certificate' | 'expiresAt' | 'onClusterNodes'>
  readonly toEdge: (notice: ControlNotice) => boolean
  readonly engines: ArbiterOperatorsPorts['engines']
}

/**
 * Returns null when the authority keeps the registry.
 * @throws BatonError IDENTITY_INVALID when this node is not an arbiter node or does not have its current key, DATA_FOLDER_FOREIGN, STORAGE_FULL,
 *   STORAGE_FAILED, STORAGE_DAMAGED
 */
export function openArbiterNode(host: Node, { membership, toEdge, engines }: Neighbours): ArbiterNode | null {
  const { config, identity, notices, credentials, metrics, log, enqueue } = host
  const { trust, revocations } = notices
  const cluster = clusterOf(trust, config.cluster)
  if (cluster?.arbiter === undefined) return null
  const { arbiter } = cluster
  checkArbiterNode(trust, config.cluster, config.node, identity.keys.publicKey)
  const store = openSeatStore({
    folder: config.dataFolder,
    injectFsyncMs: config.injectFsyncMs,
    onCommit: (ms) => metrics.observe('baton_commit_seconds', ms / 1_000),
  })
  bindSeat(store, config)
  host.job({ everyMs: LIMITS.probeEveryMs }, () => store.probe?.())
  const self = (): RegisteredNode => {
    const { certificate, expiresAt } = membership
    const { node, site, priority, noFailover, advertise } = config
    const said = { peerAddress: advertise.peer, apiAddress: advertise.api, priority, noFailover }
    return { node, site, ...said, certificate, key: identity.keys.publicKey, expiresAt }
  }
  const { network } = config.genesis
  const { founder, policy } = cluster
  const names = arbiter.members.map(({ node }) => node).sort()
  const onClusterNodes: RegistryViewsPorts['onClusterNodes'] = (shown) => membership.onClusterNodes(shown)
  return new ArbiterNode({
    ...host,
    engines,
    trust,
    revocations,
    config: { self: self(), network, cluster: config.cluster, founder, policy, nodes: names },
    life: `${config.node}/${randomBytes(12).toString('base64url')}`,
    self,
    mastership: () => host.state().peers.masterships.get(config.cluster),
    privateKey: identity.keys.privateKey,
    store,
    views: new RegistryViews({
      genesis: trust,
      credentials,
      enqueue,
      onClusterNodes,
      log,
      shownBy: 'the arbiter nodes',
    }),
    mirror: new EdgeMirror({ send: toEdge, log }),
    observe: (event: ArbiterEvent) => logArbiterEvent(log, event),
  })
}

function checkArbiterNode(trust: Trust, cluster: ClusterId, node: NodeId, key: PublicKey): void {
  const keys = keysOfArbiterNode(trust, cluster, node)
  if (keys.at(-1) === key) return
  const said = `this node cannot be an arbiter node of ${cluster}`
  if (keys.length === 0) {
    const listed = clusterOf(trust, cluster)?.arbiter?.members ?? []
    const names = listed.map((each) => each.node).join(', ')
    throw new BatonError('IDENTITY_INVALID', `${said}: ${node} is not one of its arbiter nodes (${names})`, {
      remedy: 'genesis fixes the names of arbiter nodes (MJ1): set `node` in the configuration to one of them',
    })
  }
  const why = keys.includes(key)
    ? `the owner has replaced the key of ${node} with ${keys.at(-1)}`
    : `the key of ${node} is ${keys.at(-1)}, but this process has ${key}`
  throw new BatonError('IDENTITY_INVALID', `${said}: ${why}`, {
    remedy:
      'start the node with its current key. If that key is lost, the owner must first announce the new one: baton node replace-key, then baton key install --notices (MJ1). If the data folder is older than the announcement, repeat that installation',
  })
}

/** These events repeat while a cluster is in trouble, and have no consequence by themselves. */
const ORDINARY: ReadonlySet<string> = new Set(['confirmed', 'grant-repeated', 'reshape-repeated', 'member-added'])

/** Logs what an arbiter node reports about its registry. Without an authority, this replaces the authority's log (RG11). */
function logArbiterEvent(log: Log, event: ArbiterEvent): void {
  switch (event.kind) {
    case 'fresh':
      log.info(
        { event: 'arbiter-fresh' },
        'no arbiter node of this cluster has a registry yet: the founder may create it',
      )
      return
    case 'reseated': {
      const had = event.emptied ? 'had no stored votes' : 'had a stale disk (a snapshot, a backup or a clone)'
      const sentence = `this arbiter node ${had}; all other arbiter nodes have sent it their state, and it votes again`
      log.warn({ event: 'arbiter-reseated', promised: event.promised }, sentence)
      return
    }
    case 'registry': {
      const { event: kind, who, why, code, evidence, after } = event.event
      const level = code !== null ? 'warn' : ORDINARY.has(kind) ? 'debug' : 'info'
      log[level]({ event: `registry-${kind}`, who, code, evidence, after }, `registry: ${kind}, ${who}: ${why}`)
      return
    }
  }
}
