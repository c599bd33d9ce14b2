/** Processes die and come back, and disks are put back (RG2). */
import { type NodeId, sameToken } from '@baton/shared/base/ids'
import { owesItsLog } from './actions.ts'
import { breakLink, openGuard, policyOf, runGuard } from './guards.ts'
import { type Cluster, NODES, nonceOf, place, withPlace } from './types.ts'

/** The process dies, and loses what it has not synced. Its followers notice. Its master may still receive its acknowledgements. */
export function crash(cluster: Cluster, node: NodeId): Cluster {
  const { disk } = place(cluster, node)
  const down = withPlace(cluster, node, { running: false, phase: 'asking', live: disk, waiting: [] })
  const followers = NODES.filter((peer) => peer !== node && place(cluster, peer).live.own.node === node)
  return followers.reduce((rest, peer) => breakLink(rest, node, peer), down)
}

export function snapshot(cluster: Cluster, node: NodeId, slot: number): Cluster {
  return { ...cluster, copies: new Map(cluster.copies).set(slot, { node, disk: place(cluster, node).disk }) }
}

/** The process dies, and its disk is replaced by the copy. What a recovering master has held may be lost with it. */
export function putBack(cluster: Cluster, slot: number): Cluster {
  const { node, disk } = cluster.copies.get(slot)!
  const after = withPlace(crash(cluster, node), node, { disk, live: disk, old: true })
  return cluster.views.at(-1)!.recovering ? { ...after, truth: { ...after.truth, hashes: [] } } : after
}

/** A master resumes with every node if its disk has its required set and no higher token. Any other node follows the master that it promised. */
export function restart(cluster: Cluster, node: NodeId): Cluster {
  const { disk, life } = place(cluster, node)
  const { own, required, crossed } = disk
  const up = withPlace(cluster, node, { running: true, life: life + 1, guard: openGuard(policyOf(node), disk) })
  if (own.node === node && required !== null && sameToken(required.token, own.token)) {
    const everyNode = { ...required, syncSet: NODES, pending: [], everyNode: true } as const
    return runGuard(up, node, { kind: 'return', required: everyNode })
  }
  const across = crossed !== null && sameToken(crossed, own.token)
  const master = owesItsLog(up, node) ? null : own.node
  return runGuard(up, node, { kind: 'follow', token: own.token, master, across })
}

/** The arbiter, or every other node, has named no higher token. From now on the node may attach. */
export function remind(cluster: Cluster, node: NodeId): Cluster {
  return place(cluster, node).phase === 'asking' ? withPlace(cluster, node, { phase: 'copying' }) : cluster
}

/** A returning master has read every log of its required set. */
export function leadAfterReading(cluster: Cluster, node: NodeId): Cluster {
  const { guard, life } = place(cluster, node)
  if (guard.role.kind !== 'returning') throw new Error(`${node} is not returning`)
  return runGuard(cluster, node, { kind: 'lead', required: guard.role.required, nonce: nonceOf(node, life) })
}
