/** RG13: ends a restore. The registry takes the highest grant, the records that its nodes have kept, and a mark for each disk that is lost. */
import { compareTokens, type Epoch, type NodeId, sameToken, type Version } from '../../../../base/ids.ts'
import { LIMITS } from '../../../../base/limits.ts'
import type { RegistryRecord } from '../../../../formats/registry-memory.ts'
import type { LastClean } from '../../../../formats/registry-view.ts'
import type { Grant } from '../../../../formats/statements/types.ts'
import { pauseId } from '../eligibility/pause.ts'
import type { Best } from '../eligibility/restore-best.ts'
import { switchesAfterRestore } from '../planner/limits.ts'
import type { Created, FoundedRegistry, Restore } from '../types.ts'
import { recordOf } from '../view.ts'

/** Takes over master and sync set under the new generation, so that no token is granted twice. */
export function adopt(registry: Created, restore: Restore, best: Best): FoundedRegistry {
  const { grant, syncSet, version } = best
  const founded = registry.status === 'founded' ? registry : null
  const own = founded && { ...recordOf(founded), seen: founded.ordersSeen }
  const records = recordsIn(registry, restore, grant.node)
  const lastClean = markOf(best, own === null ? records : [...records, own], restore)
  const { network: _, cluster: __, ...signed } = grant as Grant
  const { certificate } = registry.nodes.get(grant.node)!
  return {
    ...registry,
    ...operationsOf(registry, own, records[0], grant.node),
    status: 'founded',
    epoch: Math.max(founded?.epoch ?? 0, grant.epoch) as Epoch,
    version: (Math.max(registry.version, version) + 1) as Version,
    master: grant.node,
    syncSet,
    syncSetVersion: version,
    recovery: lastClean && { lastClean },
    lastGrant: grant === founded?.lastGrant ? founded.lastGrant : { ...signed, certificate },
    switches: switchesAfterRestore(founded, grant),
    fenced: restore.word && restore.fenced?.length ? { ...restore.word, nodes: restore.fenced } : null,
    ...{ coming: null, reshape: null, restore: null, dataLoss: null },
  }
}

/** Newest first. Without a signature, only the master's view counts: that node could hide its votes anyway. */
function recordsIn({ network, cluster }: Created, { shown }: Restore, master: NodeId): readonly RegistryRecord[] {
  const records = [...shown].flatMap(([node, { record, memory }]) => {
    if (record !== undefined || node !== master || !memory?.view) return record ?? []
    const { quarantine = [], overruled = null, switchover = null, ...view } = memory.view
    const granted = { generation: view.generation, epoch: view.epoch }
    return { ...view, network, cluster, quarantine, overruled, switchover, granted, seen: [], nodes: [] }
  })
  return records.sort((a, b) => compareTokens(b, a) || b.version - a.version)
}

/**
 * The mark is that of the grant, unless a record has ended it. Each lost disk joins it as a log that is missing, and so do those of earlier restores:
 * a node that has re-synced since shows a grant again, but what its disk had is still gone. The sync set may then be out of date too, so the logs of all other nodes are read.
 *
 * No record has to be the newest for this, so two registries that have used the same versions cannot mislead it.
 */
function markOf(
  { grant, syncSet, lost, conflict }: Best,
  records: readonly RegistryRecord[],
  { shown, fenced }: Restore,
): LastClean | null {
  const token = { generation: grant.generation, epoch: grant.epoch }
  const marks = records.flatMap(({ granted, lastClean }) => (sameToken(granted, grant) ? [lastClean] : []))
  // A stored grant may lack its mark.
  const first = grant.lastClean ?? marks.find((mark) => mark && !sameToken(mark.token, grant)) ?? { token, syncSet: [] }
  const begun = grant.recovering && !marks.includes(null) ? first : null
  const earlier = records.flatMap(({ granted, generation, lastClean: mark }) => {
    if (mark === null) return []
    if (sameToken(granted, grant))
      return JSON.stringify(logsOf(mark)) === JSON.stringify(logsOf(first)) && grant.recovering ? [] : mark
    return generation > grant.generation && (mark.needsAll || mark.needsWitnesses) ? mark : []
  })
  if (lost.length === 0 && earlier.length === 0 && conflict === null) return begun
  const base = begun ?? { token, syncSet }
  const isBelieved = (node: NodeId) =>
    conflict === null && !lost.includes(node) && earlier.every((mark) => mark.syncSet.includes(node))
  const believed = base.syncSet.filter(isBelieved)
  const logs = new Set(
    [base, ...earlier].flatMap((mark) => [...mark.syncSet, ...(mark.short ?? [])]).concat(lost, ...shown.keys()),
  )
  const short = [...logs].filter((node) => !believed.includes(node)).slice(0, LIMITS.nodesPerCluster)
  const needsAll = (fenced !== undefined && lost.length > 0) || [base, ...earlier].some((mark) => mark.needsAll)
  return { ...base, syncSet: believed, short, ...(needsAll ? { needsAll } : { needsWitnesses: true }) }
}

function logsOf({ token, syncSet, short = [], needsAll = false, needsWitnesses = false }: LastClean) {
  return [token.generation, token.epoch, syncSet, short, needsAll, needsWitnesses]
}

/** The registry and the nodes may each know orders that the other has missed. One ends only if the other side has seen it, and no longer has it. */
function operationsOf(registry: Created, own: RegistryRecord | null, kept: RegistryRecord | undefined, master: NodeId) {
  const sides = [own, kept].filter((side) => side != null)
  const inForce = <Item>(itemsOf: (side: RegistryRecord) => readonly Item[], idOf: (item: Item) => string) => {
    const all = new Map(sides.flatMap(itemsOf).map((item) => [idOf(item), item]))
    const hasEnded = (id: string) =>
      sides.some((side) => side.seen.includes(id) && !itemsOf(side).map(idOf).includes(id))
    return [...all].flatMap(([id, item]) => (hasEnded(id) ? [] : [item]))
  }
  const reasons = inForce(
    (side) => side.quarantine,
    ({ order }) => order,
  ).sort((a, b) => Number(b.evicted) - Number(a.evicted))
  const unexplained = [registry, ...sides].flatMap((side) =>
    side.bars.filter((node) => !side.quarantine.some((one) => one.node === node)),
  )
  const bars = [...new Set([...unexplained, ...reasons.map(({ node }) => node)])].slice(0, LIMITS.nodesPerCluster)
  const orders = inForce(
    (side) => side.orders,
    ({ id }) => id,
  )
    .filter(({ node, cause }) => node === master && (cause !== 'operator' || bars.includes(node)))
    .slice(0, LIMITS.activeOrders)
  const [pause = null] = inForce((side) => (side.pause ? [side.pause] : []), pauseId).sort((a, b) => b.until - a.until)
  const seen = new Set([...sides.flatMap((side) => side.seen), ...orders.map(({ id }) => id)])
  return {
    bars,
    quarantine: bars.flatMap((node) => reasons.find((one) => one.node === node) ?? []),
    orders,
    ordersSeen: [...seen].slice(-LIMITS.ordersRemembered),
    pause,
    // EL8: the next grant drops it, with an event.
    switchover: kept?.switchover ? { ...kept.switchover, due: false } : null,
    overruled: sides
      .flatMap((side) => side.overruled ?? [])
      .sort(compareTokens)
      .at(-1),
  }
}
