/** Steps that involve two nodes. A link is up exactly when the spec says so. */
import type { NodeId } from '@baton/shared/ids'
import { deliverAll, lose, runGuard } from '../cluster/guards.ts'
import { type Cluster, NODES } from '../cluster/types.ts'

/** The link of a follower to its master comes up, and the follower shows its log. */
export function attach(cluster: Cluster, node: NodeId, master: NodeId): Cluster {
  return deliverAll(runGuard(lose(cluster, node, master), node, { kind: 'linkUp', peer: master }), node, master)
}

/** The candidate is offered once, so that the guard adds no further node by itself. */
export function add(cluster: Cluster, node: NodeId, master: NodeId): Cluster {
  const adding = runGuard(cluster, master, { kind: 'candidates', nodes: [node] })
  return runGuard(adding, master, { kind: 'candidates', nodes: [] })
}

/** Drops what a node asks of its new master right away, because the link is not up yet. */
export function notYetLinked(cluster: Cluster, node: NodeId): Cluster {
  const wire = new Map(cluster.wire)
  for (const peer of NODES) {
    const queue = wire.get(`${node}>${peer}`)
    if (queue !== undefined)
      wire.set(
        `${node}>${peer}`,
        queue.filter((message) => message.t !== 'attach'),
      )
  }
  return { ...cluster, wire }
}
