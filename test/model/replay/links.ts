/** Steps that involve two nodes. A link is up exactly when the spec says so. */
import type { NodeId } from '@baton/shared/base/ids'
import { breakLink, deliverAll, lose, runGuard } from '../cluster/guards.ts'
import { remind } from '../cluster/restarts.ts'
import { type Cluster, NODES } from '../cluster/types.ts'

/** The link of a follower to its master comes up, and the follower shows its log. */
export function attach(cluster: Cluster, node: NodeId, master: NodeId): Cluster {
  const linked = runGuard(remind(lose(cluster, node, master), node), node, { kind: 'linkUp', peer: master })
  return deliverAll(linked, node, master)
}

/** The same for a returning master, which may ask for the entries that it lacks. */
export function show(cluster: Cluster, node: NodeId, master: NodeId): Cluster {
  return exchange(attach(breakLink(cluster, node, master), node, master), node, master)
}

/** Delivers what the master has sent to the follower, and then the answers. */
export function exchange(cluster: Cluster, node: NodeId, master: NodeId): Cluster {
  return deliverAll(deliverAll(cluster, master, node), node, master)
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
