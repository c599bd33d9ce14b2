/** The registry as the authority sends it to nodes and operators, and the statements that the authority signs. */

import type { Credential } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import type { RegistryRecord } from '../../../formats/registry-memory.ts'
import type { ListedNode, RegistryView } from '../../../formats/registry-view.ts'
import type { Grant, RecordedSyncSet } from '../../../formats/statements/types.ts'
import { whyFrozen } from './eligibility/freeze.ts'
import { holdsOf } from './planner/limits.ts'
import { memoryOf } from './planner/memory.ts'
import { type FoundedRegistry, grantedToken, type RegisteredNode, type StoredGrant } from './types.ts'

/** `credential` is the signed form of `registry.lastGrant`. */
export function viewOf(registry: FoundedRegistry, credential: Credential): RegistryView {
  const { network, cluster, generation, epoch, version, master, syncSet, coming, recovery, bars, orders, pause } =
    registry
  const { quarantine, switchover, policyChange } = registry
  const { errors, failures } = memoryOf(registry)
  const nodes = [...registry.nodes.values()].sort((a, b) => (a.node < b.node ? -1 : 1)).map(nodeView)
  return {
    network,
    cluster,
    generation,
    epoch,
    version,
    master,
    syncSet,
    coming,
    recovering: recovery !== null,
    members: nodes,
    lastClean: recovery?.lastClean ?? null,
    overruled: registry.overruled ?? null,
    ...(registry.fenced?.at !== undefined && { fencedAt: registry.fenced.at }),
    bars,
    quarantine,
    orders,
    pause,
    switchover,
    holds: holdsOf(registry),
    errors,
    failures,
    frozen: whyFrozen(registry),
    ...(registry.promised && { promised: registry.promised }),
    reshape: registry.reshape,
    ...(policyChange === undefined ? {} : { policy: policyChange.sequence }),
    credential,
  }
}

/** The payload of the grant statement. One stored grant always gives the same payload, and therefore the same signature. */
export function grantOf(registry: FoundedRegistry, stored: StoredGrant): Grant {
  const { certificate: _, ...payload } = stored
  return { network: registry.network, cluster: registry.cluster, ...payload }
}

/** What the authority signs about the sync set (RG4). Null from a freeze until the next grant: the set may be void, and no master has that token (RG8). */
export function recordedSyncSet(registry: FoundedRegistry): RecordedSyncSet | null {
  if (whyFrozen(registry) !== null || registry.generation > registry.lastGrant.generation) return null
  const { network, cluster, generation, epoch, version, syncSet, reshape } = registry
  return { network, cluster, generation, epoch, version, syncSet, reshape }
}

/** RG13: the authority signs this unless the registry is frozen or being restored. */
export function recordOf(registry: FoundedRegistry): RegistryRecord {
  const { network, cluster, generation, epoch, version, bars, quarantine, orders, pause, switchover } = registry
  return {
    ...{ network, cluster, generation, epoch, version, bars, quarantine, orders, pause, switchover },
    granted: grantedToken(registry),
    lastClean: registry.recovery?.lastClean ?? null,
    overruled: registry.overruled ?? null,
    seen: registry.ordersSeen.slice(-LIMITS.ordersInRecord),
    nodes: [...registry.nodes.values()]
      .map(({ node, key }) => ({ node, key }))
      .sort((a, b) => (a.node < b.node ? -1 : 1)),
  }
}

function nodeView(registered: RegisteredNode): ListedNode {
  const { node, site, certificate, peerAddress, apiAddress, priority, noFailover, expiresAt, revoked } = registered
  const view = { node, site, certificate, peerAddress, apiAddress, priority, noFailover, expiresAt }
  return revoked === true ? { ...view, revoked } : view
}
