/** RG8: changes the registry at the end of a restore. */
import { assert } from '../../../../base/assert.ts'
import { type Epoch, sameToken, type Token, type Version } from '../../../../base/ids.ts'
import { ordersAfter } from '../eligibility/orders.ts'
import { type Best, bestOf } from '../eligibility/restore-best.ts'
import { switchesAfterRestore } from '../planner/limits.ts'
import type { Created, FoundedRegistry, KnownGrant, Recovery, StoredGrant } from '../types.ts'

/**
 * Ends a restore before all nodes have shown their grants. There may have been later masters, so the next grant is recovering. If no grant is
 * known at all, the founder is granted epoch 1 again.
 */
export function acceptIncomplete(registry: Created): Created {
  const version = (registry.version + 1) as Version
  const best = bestOf(registry)
  const registered = best === null ? undefined : registry.members.get(best.grant.node)
  if (best === null || (registered === undefined && registry.status === 'unfounded')) {
    return { ...registry, version, restore: null }
  }
  // A later sync set may have left out all nodes that have shown their grants, so no log is known to be complete (RC3).
  const { token } = recoveryOf(registry, best)?.lastClean ?? { token: tokenIn(best.grant) }
  const recovery: Recovery = { lastClean: { token, syncSet: [] } }
  // The registry has no certificate of a node that never registered. So the recorded master stays, and the cluster is marked as recovering.
  if (registered === undefined && registry.status === 'founded') {
    return { ...registry, version, restore: null, recovery, orders: ordersAfter(registry, registry.master) }
  }
  // The sync set can name only registered nodes.
  const syncSet = best.syncSet.filter((node) => registry.members.has(node))
  return { ...adopt(registry, { ...best, syncSet }), recovery }
}

/** Takes over master and sync set from `best`, under the new generation, so that no token is granted twice. */
export function adopt(registry: Created, best: Best): FoundedRegistry {
  const { grant, syncSet, version } = best
  const founded = registry.status === 'founded' ? registry : null
  const recorded = {
    epoch: Math.max(founded?.epoch ?? 0, grant.epoch) as Epoch,
    version: (Math.max(registry.version, version) + 1) as Version,
    master: grant.node,
    syncSet,
    syncSetVersion: version,
    coming: null,
    recovery: recoveryOf(registry, best),
    lastGrant: storedGrantOf(registry, grant),
    switches: switchesAfterRestore(founded, grant),
    reshape: null,
    restore: null,
    orders: founded === null ? [] : ordersAfter(founded, grant.node),
  }
  if (founded !== null) return { ...founded, ...recorded }
  const begun = { ordersSeen: [], pause: null, fenced: null, dataLoss: null, switchover: null }
  return { ...registry, status: 'founded', ...begun, ...recorded }
}

/** The recorded recovery mark, if `grant` is the recorded one. Otherwise a mark as the grant says, without logs that could end the recovery early. */
function recoveryOf(registry: Created, { grant }: Best): Recovery | null {
  if (registry.status === 'founded' && sameToken(registry.lastGrant, grant)) return registry.recovery
  return grant.recovering ? { lastClean: { token: tokenIn(grant), syncSet: [] } } : null
}

function storedGrantOf(registry: Created, grant: KnownGrant): StoredGrant {
  if (registry.status === 'founded' && registry.lastGrant === grant) return registry.lastGrant
  const registered = registry.members.get(grant.node)
  assert(registered !== undefined, `RG8: ${grant.node} has shown its grant, but is not registered`)
  const { generation, epoch, version, node, syncSet, recovering, coming, nonce, issuedAt } = grant
  const { certificate } = registered
  return { generation, epoch, version, node, syncSet, recovering, coming, nonce, issuedAt, certificate }
}

function tokenIn({ generation, epoch }: KnownGrant): Token {
  return { generation, epoch }
}
