/** The initial states of the spec (`spec/starts.qnt`), reached on the real machines. */
import type { NodeId } from '@baton/shared/base/ids'
import { claim, cross, foundCluster, grantOf, hear, reportEnd } from '../cluster/actions.ts'
import { breakLink, deliverAll, runGuard } from '../cluster/guards.ts'
import { arrive } from '../cluster/registry.ts'
import { crash, putBack, restart, snapshot } from '../cluster/restarts.ts'
import { type Cluster, NODES } from '../cluster/types.ts'
import { append } from './entries.ts'
import { add, attach, exchange, notYetLinked } from './links.ts'

const [A, B, C] = NODES

type Step = (cluster: Cluster) => Cluster

const withStandby = addStandby(B, A)
const predecessorUnseen = steps(takeOver(C), hearGrant(B), handOver(B), addStandby(B, C))
const predecessorAhead = steps(predecessorUnseen, decide(A, 1), vote(A, 2))
const bothCopied = steps(withStandby, copy(A, 1), copy(B, 2), vote(A), sync(B, A))
const copiedBeforeItsGrant = steps(
  steps(withStandby, copy(B, 1), takeOver(B), hearGrant(C)),
  steps(addStandby(C, B), vote(B), sync(C, B)),
)
/** The disk of `c` is copied. Then `c` recovers the cluster, and both other nodes hear of that. */
const lostToC = steps(copy(C, 1), takeOver(C), hearGrant(A), hearGrant(B))

export const STARTS = fromFounded({
  founded: steps(),
  withStandby,
  syncSetLost: steps(withStandby, takeOver(C)),
  predecessorUnseen,
  predecessorAhead,
  blockUnheld: steps(predecessorAhead, decide(C, 1), decide(C, 2)),
  predecessorOwes: steps(predecessorAhead, hearGrant(A)),
  bothCopied,
  oldLogReadFirst: steps(bothCopied, restore(B, 2), takeOver(B), read(B, B, 0), hearGrant(A)),
  copiedAlone: steps(copy(A, 1), withStandby, vote(A), sync(B, A)),
  additionOutlives: steps(askToAdd(B, A), (cluster) => crash(cluster, A)),
  copiedBeforeItsGrant,
  copiedWithItsBarrier: steps(
    steps(withStandby, addStandby(C, A), copy(B, 1), takeOver(B), copy(B, 2), restore(B, 1)),
    steps(link(B, A), vote(A), sync(B, A), sync(C, A)),
  ),
  endOnItsWay: steps(
    steps(withStandby, vote(A), sync(B, A), lostToC),
    steps(read(A, C), handOver(A), read(B, C), handOver(B), (cluster) => reportEnd(cluster, 'log')),
  ),
  recoveryPutBack: steps(
    steps(vote(A), lostToC, read(A, C), handOver(A), handOver(B), addStandby(A, C), addStandby(B, C)),
    steps(restore(C, 1), hearGrant(C), takeOver(C), hearGrant(A), handOver(A), link(A, C), sync(A, C), hearGrant(B)),
  ),
  ackOnItsWay: steps(withStandby, copy(B, 1), vote(A), (cluster) => deliverAll(cluster, A, B), claimNext(B)),
  withTwoStandbys: steps(withStandby, addStandby(C, A)),
  passedUnacknowledged: steps(steps(withStandby, copy(A, 1), copy(B, 2), vote(A)), (cluster) =>
    breakLink(deliverAll(cluster, A, B), B, A),
  ),
})

export const SEARCH_STARTS = fromFounded({
  founded: steps(),
  withStandby,
  additionAsked: askToAdd(B, A),
  predecessorUnseen,
  masterPutBack: steps(bothCopied, restore(A, 1), takeOver(A)),
  promiseForgotten: steps(copiedBeforeItsGrant, restore(B, 1)),
})

function fromFounded(starts: Readonly<Record<string, Step>>): Readonly<Record<string, () => Cluster>> {
  return Object.fromEntries(Object.entries(starts).map(([name, step]) => [name, () => step(foundCluster())]))
}

function steps(...all: readonly Step[]): Step {
  return (cluster) => all.reduce((rest, step) => step(rest), cluster)
}

function link(node: NodeId, master: NodeId): Step {
  return (cluster) => attach(cluster, node, master)
}

function sync(node: NodeId, master: NodeId): Step {
  return (cluster) => exchange(cluster, node, master)
}

function askToAdd(node: NodeId, master: NodeId): Step {
  return steps(link(node, master), sync(node, master), (cluster) => add(cluster, node, master))
}

function addStandby(node: NodeId, master: NodeId): Step {
  return steps(askToAdd(node, master), decideRequest, (cluster) => hear(cluster, master, cluster.views.at(-1)!))
}

function claimNext(node: NodeId): Step {
  return (cluster) => claim(cluster, node, cluster.views.at(-1)!)
}

/** RG6: the registry hears no node, so a node outside the sync set recovers the cluster. */
function takeOver(node: NodeId): Step {
  return steps(claimNext(node), decideRequest, hearGrant(node))
}

function decideRequest(cluster: Cluster): Cluster {
  return arrive(cluster, cluster.requests[0]!, [])
}

function hearGrant(node: NodeId): Step {
  return (cluster) => notYetLinked(hear(cluster, node, grantOf(cluster, cluster.views.at(-1)!.token)), node)
}

function vote(master: NodeId, height = 1): Step {
  return (cluster) => runGuard(cluster, master, append({ kind: 'vote', height, value: 1 }))
}

function decide(master: NodeId, height: number): Step {
  return (cluster) => runGuard(cluster, master, append({ kind: 'decided', height }))
}

/** RC3: the master reads a log, and `value` binds at height 1. */
function read(from: NodeId, master: NodeId, value = 1): Step {
  return (cluster) => runGuard(cluster, master, append({ kind: 'read', height: 1, value, from }))
}

function handOver(node: NodeId): Step {
  return (cluster) => cross(cluster, node)
}

function copy(node: NodeId, slot: number): Step {
  return (cluster) => snapshot(cluster, node, slot)
}

function restore(node: NodeId, slot: number): Step {
  return (cluster) => restart(putBack(cluster, slot), node)
}
