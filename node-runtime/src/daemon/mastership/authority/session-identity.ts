/** What this node states about itself in its sessions with the authority (ID5). */

import type { Jws } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { knowsGrant } from '@baton/shared/core/node/restart/registry-memory'
import type { NodeState } from '@baton/shared/core/node/state'
import type { ProcessInstance } from '@baton/shared/formats/statements/session-proof'
import type { NodeConfig } from '../../../setup/config/types.ts'
import { takeFirstStart } from '../../../setup/first-start.ts'
import type { NodeIdentity } from '../../../setup/identity/load-identity.ts'
import type { SessionIdentity } from '../control-link/session.ts'

/**
 * @param certificate returns the newest one: it is renewed while the node runs
 * @param current returns what changes from session to session
 */
export function sessionIdentity(
  config: NodeConfig,
  identity: NodeIdentity,
  certificate: () => Jws,
  current: () => { readonly instance: ProcessInstance; readonly state: NodeState },
): SessionIdentity {
  const { genesis, cluster, node, advertise, priority, noFailover } = config
  const addresses = { peerAddress: advertise.peer, apiAddress: advertise.api }
  const isFirstStart = takeFirstStart(config.dataFolder, certificate(), Date.now())
  const firstNodes = isFirstStart
    ? []
    : config.peers.flatMap((peer) => (peer.cluster === cluster ? peer.node : [])).slice(0, LIMITS.nodesPerCluster)
  return {
    get certificate() {
      return certificate()
    },
    privateKey: identity.keys.privateKey,
    get proof() {
      const { instance, state } = current()
      const hasGrant = knowsGrant(state)
      return {
        network: genesis.network,
        cluster,
        node,
        ...addresses,
        priority,
        noFailover,
        instance,
        hasGrant,
        firstNodes,
      }
    },
    get record() {
      return current().state.restart.view?.record
    },
  }
}
