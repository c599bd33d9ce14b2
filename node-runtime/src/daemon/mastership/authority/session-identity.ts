/** What this node states about itself in its sessions with the authority (ID5). */

import type { Jws } from '@baton/shared/base/ids'
import type { SessionProof } from '@baton/shared/formats/statements/session-proof'
import type { NodeConfig } from '../../../setup/config/types.ts'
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
  current: () => Pick<SessionProof, 'instance' | 'hasGrant'>,
): SessionIdentity {
  const { genesis, cluster, node, advertise, priority, noFailover } = config
  const addresses = { peerAddress: advertise.peer, apiAddress: advertise.api }
  return {
    get certificate() {
      return certificate()
    },
    privateKey: identity.keys.privateKey,
    get proof() {
      return { network: genesis.network, cluster, node, ...addresses, priority, noFailover, ...current() }
    },
  }
}
