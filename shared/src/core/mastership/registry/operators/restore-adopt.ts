/** RG8: changes the registry at the end of a restore. */
import { assert } from '../../../../base/assert.ts'
import { type Epoch, type NodeId, sameToken, type Token, type Version } from '../../../../base/ids.ts'
import { LIMITS } from '../../../../base/limits.ts'
import type { KeptView } from '../../../../formats/registry-memory.ts'
import type { LastClean, OrderView } from '../../../../formats/registry-view.ts'
import type { Grant } from '../../../../formats/statements/types.ts'
import { isNewer } from '../../election/known.ts'
import { ordersAfter } from '../eligibility/orders.ts'
import { markFromBasis } from '../eligibility/recovery.ts'
import { type Best, bestOf } from '../eligibility/restore-best.ts'
import { switchesAfterRestore } from '../planner/limits.ts'
import type { Created, FoundedRegistry, KnownGrant, Recovery, StoredGrant } from '../types.ts'

/**
 * Ends a restore before all nodes have shown their grants. There may have been later masters, so the next grant is recovering. If no grant is
 * known at all, the founder is granted epoch 1 again.
 */
export function acceptIncomplete(registry: Created): Created {
  const version = (registry.version + 1) as Version
  const best = bestOf(registry.status === 'founded' ? registry : withRegisteredMasters(registry))
  if (best === null) return { ...registry, version, restore: null }
  // A later sync set may have left out all nodes that have shown their grants, so no log is known to be complete (RC3).
  const { token } = recoveryOf(registry, best)?.lastClean ?? { token: tokenIn(best.grant) }
  const recovery: Recovery = { lastClean: { token, syncSet: [] } }
  // The registry has no certificate of a node that never registered. So the recorded master stays, and the cluster is marked as recovering.
  if (!registry.nodes.has(best.grant.node) && registry.status === 'founded') {
    return { ...registry, version, restore: null, recovery, orders: ordersAfter(registry, registry.master) }
  }
  // The sync set can name only registered nodes.
  const syncSet = best.syncSet.filter((node) => registry.nodes.has(node))
  return { ...adopt(registry, { ...best, syncSet }), recovery }
}

/** An empty registry can record only a master whose certificate it has. An earlier one does too, because the next grant is recovering. */
function withRegisteredMasters(registry: Created): Created {
  const { restore, nodes } = registry
  if (restore === null) return registry
  const usable = (grant: Grant | null) => (grant !== null && nodes.has(grant.node) ? grant : null)
  const shown = new Map([...restore.shown].map(([node, one]) => [node, { ...one, grant: usable(one.grant) }]))
  return { ...registry, restore: { shown, elsewhere: usable(restore.elsewhere) } }
}

/**
 * RG13: an emptied node may have been master unseen, alone in its sync set. So the cluster recovers, and that node's log is missing (RC3). Another log
 * allows the fallback only if other members would know of such a master.
 */
export function adoptEmptied(registry: Created, best: Best): FoundedRegistry {
  const earlier = recoveryOf(registry, best)
  const isBelieved = (node: NodeId) =>
    earlier === null && !best.emptied.includes(node) && registry.restore?.shown.get(node)?.memory?.hasWitnesses === true
  const token = earlier?.lastClean.token ?? tokenIn(best.grant)
  const syncSet = best.syncSet.filter(isBelieved)
  const short = [...new Set([...best.syncSet, ...best.emptied])].filter(
    (node) => syncSet.length > 0 && !isBelieved(node),
  )
  return { ...adopt(registry, best), recovery: { lastClean: { token, syncSet, short } } }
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
  const begun = { ordersSeen: [], pause: null, fenced: null, dataLoss: null, switchover: null }
  const adopted: FoundedRegistry = { ...begun, ...registry, status: 'founded', ...recorded }
  const view = viewOf(registry, grant.node)
  if (view === null) return adopted
  const wasReplaced =
    registry.offer !== undefined &&
    founded !== null &&
    Math.min(view.generation, grant.generation) > founded.lastGrant.generation
  return withOperations(withoutEnded(adopted, view, wasReplaced), view)
}

/**
 * RG13: a copy has bars and a pause that may have ended since. They end only if the view has seen that: the nodes may never have known them.
 * @param wasReplaced another registry has decided meanwhile, so the pause of this one does not count
 */
function withoutEnded(registry: FoundedRegistry, view: KeptView, wasReplaced: boolean): FoundedRegistry {
  const { lifted = [], resumed = [] } = view
  const ended = registry.quarantine.filter((bar) =>
    lifted.some((one) => one.node === bar.node && one.order === bar.order),
  )
  const quarantine = registry.quarantine.filter((bar) => !ended.includes(bar))
  const bars = registry.bars.filter((node) => !ended.some((bar) => bar.node === node))
  const hasEnded = (node: NodeId) => ended.some((bar) => bar.node === node)
  const orders = registry.orders.filter(({ node }) => (wasReplaced ? bars.includes(node) : !hasEnded(node)))
  const dropped = registry.orders.filter((one) => !orders.includes(one)).map(({ id }) => id)
  const ordersSeen = registry.ordersSeen.filter((id) => !dropped.includes(id))
  const pause = wasReplaced || resumed.some((until) => until === registry.pause?.until) ? null : registry.pause
  return { ...registry, quarantine, bars, orders, ordersSeen, pause }
}

/** RG13: the master's view, so that no other node can bar one. If the master has none, the newest of `others`, or of all nodes. */
function viewOf(registry: Created, master: NodeId, others?: readonly NodeId[]): KeptView | null {
  return registry.restore?.shown.get(master)?.memory?.view ?? viewsOf(registry, others)[0] ?? null
}

/** Newest first. */
function viewsOf({ restore }: Created, nodes = [...(restore?.shown.keys() ?? [])] as readonly NodeId[]): KeptView[] {
  const views = nodes.flatMap((node) => restore?.shown.get(node)?.memory?.view ?? [])
  return views.sort((a, b) => b.generation - a.generation || b.version - a.version)
}

/** RG13: adds bars, orders and the pause. Nothing is lifted, because the registry may know more than the view. */
function withOperations(registry: FoundedRegistry, view: KeptView): FoundedRegistry {
  const bars = [...new Set([...registry.bars, ...view.bars])].slice(0, LIMITS.nodesPerCluster)
  const reasons = [...registry.quarantine, ...(view.quarantine ?? [])].sort(
    (a, b) => Number(b.evicted) - Number(a.evicted),
  )
  const isDue = ({ id, node, cause }: OrderView) =>
    node === registry.master && !registry.ordersSeen.includes(id) && (cause !== 'operator' || bars.includes(node))
  const added = view.orders.filter(isDue).slice(0, LIMITS.activeOrders - registry.orders.length)
  return {
    ...registry,
    bars,
    quarantine: bars.flatMap((node) => reasons.find((one) => one.node === node) ?? []),
    orders: [...registry.orders, ...added],
    ordersSeen: [...registry.ordersSeen, ...added.map(({ id }) => id)].slice(-LIMITS.ordersRemembered),
    pause: (view.pause?.until ?? 0) > (registry.pause?.until ?? 0) ? view.pause : registry.pause,
    overruled: view.overruled ?? registry.overruled,
  }
}

/** The recorded recovery mark, if `grant` is the recorded one. Otherwise that of the master's view, or one without logs that could end the recovery early. */
function recoveryOf(registry: Created, { grant, syncSet }: Best): Recovery | null {
  const isRecorded = registry.status === 'founded' && sameToken(registry.lastGrant, grant)
  // An incomplete restore has set this mark after the grant, so the master has not ended that recovery.
  if (isRecorded && registry.recovery && sameToken(registry.recovery.lastClean.token, grant)) return registry.recovery
  // Views are not signed. A node of the sync set gains nothing by a false one: it could take over, or hide votes of its log.
  const view = viewOf(registry, grant.node, syncSet)
  const withoutLogs: Recovery = { lastClean: { token: tokenIn(grant), syncSet: [] } }
  // An earlier restore has set this mark, and has granted nothing since.
  const restoredMark = (one: KeptView | null) => (one && one.generation > grant.generation ? one.lastClean : null)
  const restored = restoredMark(view)
  const { recovered, view: own } = registry.restore?.shown.get(grant.node)?.memory ?? {}
  const newer = own ? [] : viewsOf(registry).filter((one) => view === null || isNewer(one, view))
  const unvouched = newer.flatMap((one) => restoredMark(one) ?? [])
  if (unvouched.some((mark) => restored === null || !sameMark(mark, restored))) return withoutLogs
  if (restored) return { lastClean: restored }
  if (recovered && sameToken(recovered, grant)) return null
  if (isRecorded) return registry.recovery
  if (!grant.recovering) return null
  if (view && sameToken(view, grant)) return view.lastClean && { lastClean: view.lastClean }
  // A master that has stored only the view of its claim, or of a restore without its grant, has not ended this recovery.
  const mark = markFromRestore(own, grant) ?? markFromBasis(own, grant)
  if (mark === null) return withoutLogs
  // Any of these logs may have seemed short to the earlier registry, so none ends the recovery alone.
  const logs = [...mark.syncSet, ...(mark.short ?? [])]
  if (logs.length > 1) return { lastClean: { ...mark, needsAll: true } }
  // No other log could correct the only one. Views are not signed, so all that have the mark must call it complete.
  const seen = viewsOf(registry).flatMap((one) => (sameToken(one, grant) ? (one.lastClean ?? []) : []))
  const isComplete = (node: NodeId) => seen.length > 0 && seen.every((one) => one.syncSet.includes(node))
  if (mark.syncSet.some(isComplete)) return { lastClean: { token: mark.token, syncSet: logs } }
  // It ends nothing, but may be the last copy of a vote.
  return { lastClean: { token: mark.token, syncSet: [], short: logs } }
}

function sameMark(a: LastClean, b: LastClean): boolean {
  const logsOf = ({ syncSet, short = [], needsAll = false }: LastClean) => JSON.stringify([syncSet, short, needsAll])
  return sameToken(a.token, b.token) && logsOf(a) === logsOf(b)
}

/** If an earlier restore has ended without this grant, the sync set of that restore has all votes. */
function markFromRestore(view: KeptView | null | undefined, { generation, epoch }: KnownGrant): LastClean | null {
  if (!view || view.generation <= generation || view.epoch + 1 !== epoch) return null
  return { token: { generation, epoch: view.epoch }, syncSet: view.syncSet }
}

function storedGrantOf(registry: Created, grant: KnownGrant): StoredGrant {
  if (registry.status === 'founded' && registry.lastGrant === grant) return registry.lastGrant
  const registered = registry.nodes.get(grant.node)
  assert(registered !== undefined, `RG8: ${grant.node} has shown its grant, but is not registered`)
  const { generation, epoch, version, node, syncSet, recovering, coming, nonce, issuedAt } = grant
  const { certificate } = registered
  return { generation, epoch, version, node, syncSet, recovering, coming, nonce, issuedAt, certificate }
}

function tokenIn({ generation, epoch }: KnownGrant): Token {
  return { generation, epoch }
}
