/** DG4: the remedies that depend on the state of a cluster. */

import { CONFIRM_SIGNER } from '../core/mastership/registry/operators/explain-wait.ts'
import type { Remedy, Step } from '../formats/remedy.ts'
import { remedyOfAlert } from './alert-remedies.ts'
import type { ClusterOutcome } from './cluster-outcome.ts'
import { differs } from './lost-log-remedies.ts'
import { isRetired, nodesOf, silentHolders } from './node-state.ts'
import { type ClusterFacts, hasAlert, reachEachOther } from './overview.ts'
import { asFallback, freeSuccessor, sparesOf } from './prerequisites.ts'
import type { AtNode, InCluster, InNetwork, Scene } from './problem.ts'
import {
  act,
  decide,
  endEviction,
  names,
  operate,
  RESULTS_PAGE,
  reachControlPlane,
  rebuild,
  remedy,
  resume,
  revive,
  reviveFirst,
  runOn,
  settle,
} from './steps.ts'
import { awaitsAdoption, votingIn } from './voting.ts'

/** LE55: rebuilt nodes execute the last block alike. So one after the other is rebuilt until the chain moves: the fewer members first, and masters last. */
export function rebuildNext({ overview: { clusters }, nodes: fewer }: Scene<InNetwork>): Remedy {
  const page = [RESULTS_PAGE]
  const down = nodesOf(clusters).filter(({ up }) => !up)
  if (down.length > 0) return reviveFirst(down, page)
  const place = ({ nodes }: ClusterFacts) => Number(!nodes.some((node) => fewer.includes(node)))
  // The only node of a cluster would lose its log.
  const [next] = clusters
    .filter((cluster) => nodesOf([cluster]).length > 1)
    .sort((a, b) => place(a) - place(b))
    .flatMap((cluster) =>
      nodesOf([cluster]).toSorted((a, b) => Number(a.role === 'master') - Number(b.role === 'master')),
    )
    .filter(({ isRebuilt }) => !isRebuilt)
  if (next === undefined) {
    return nodesOf(clusters).some(({ isRebuilt }) => isRebuilt) ? remedy([settle(clusters)], page) : remedy(page)
  }
  // Only the node itself says whether it has been rebuilt, and then also names its links.
  if (next.links === undefined) return remedy(page)
  return remedy(rebuild(next.node, clusters.find(({ nodes }) => nodes.includes(next))!), page)
}

export function masterOf({ nodes }: ClusterFacts): readonly string[] {
  return names(nodes.filter(({ role }) => role === 'master'))
}

export function explain({ cluster: { cluster } }: InCluster): readonly Step[] {
  return [operate(cluster, 'explain')]
}

export function waits(place: InCluster): Remedy {
  return remedy([settle([place.cluster])], explain(place))
}

export function findMaster(scene: Scene<InCluster>): Remedy {
  const { cluster, nodes } = scene
  const down = nodes.filter(({ up }) => !up)
  // RG2: a founder without blocks waits for the other first nodes.
  if (down.length > 0 && cluster.arbiters === null && nodes.some(({ up, height }) => up && height === 0))
    return ofObstacle(scene, scene.now) ?? reviveFirst(down, explain(scene))
  return ofObstacle(scene, scene.now) ?? remedy([act('start', [])], [act('fix-network', names(scene.nodes))])
}

export function restoreFailover(place: InCluster): Remedy {
  if (hasTooFewNodes(place.cluster)) return joinOrBringBack(place.cluster)
  if (place.cluster.policy.syncReplicas === 0) return remedy([decide('network/policies.md')])
  return ofObstacle(place, place.next) ?? freeSuccessor(place.cluster, sparesNeeded(place.cluster)) ?? waits(place)
}

export function replaceMaster(place: InCluster): Remedy {
  const { cluster, next } = place
  const failed = (cluster.failures ?? []).filter(({ node }) => !masterOf(cluster).includes(node))
  const clear = failed.map(({ node }) => operate(cluster.cluster, 'clear', node))
  const host = act('fix-host', masterOf(cluster))
  const first = ofObstacle(place, next) ?? freeSuccessor(cluster) ?? ofWrongResults(cluster, clear)
  if (first !== null || clear.length > 0) return first ?? remedy([host], clear)
  const awaitsSuccessor = next.outcome !== 'fails-over' && !hasTooFewNodes(cluster)
  return awaitsSuccessor ? remedy(waits(place).steps, [host, ...explain(place)]) : remedy([host], explain(place))
}

export function endBar({ cluster, node: { node, bar } }: AtNode): Remedy {
  if (bar?.evicted === true) return endEviction(cluster, node)
  const clear = [operate(cluster.cluster, 'clear', node)]
  return bar !== null && bar.verified !== null ? remedy(clear) : remedy([settle([cluster])], clear)
}

/** A master that refuses to sign has an engine that runs, and a restart of that engine changes nothing. */
export function ofEngine(place: InCluster): Remedy {
  const { cluster, now } = place
  const obstacle = ofObstacle(place, now)
  if (obstacle !== null) return obstacle
  const master = cluster.nodes.find(({ role }) => role === 'master')
  const voting = votingIn(cluster)
  if (voting !== null && awaitsAdoption(voting))
    return remedy([decide('validator/cometbft.md#bring-a-validator-under-baton')])
  if (master === undefined) return waits(place)
  if (hasAlert(master, 'engine-behind'))
    return remedy(remedyOfAlert('engine-behind', master.node, cluster).steps, explain(place))
  const on = masterOf(cluster)
  const step = hasAlert(master, 'signs-nothing')
    ? decide('validator/sign-state.md#refused-requests', on)
    : act('fix-engine', on)
  return remedy([step], explain(place))
}

/** A silent node that is evicted counts as out of service, but it may only be cut off or down. */
function joinOrBringBack({ nodes }: ClusterFacts): Remedy {
  const evicted = nodes.filter((node) => !node.up && isRetired(node) && !node.obstacles.includes('revoked'))
  const { steps, otherwise } = revive(evicted)
  return remedy([decide('network/keys.md#join-a-new-node')], [...steps, ...otherwise])
}

/** RG5: a failover needs a successor and, with `required`, a standby for that one. */
function sparesNeeded({ policy }: ClusterFacts): number {
  return policy.durability === 'required' ? 2 : 1
}

function hasTooFewNodes(cluster: ClusterFacts): boolean {
  return sparesOf(cluster).length < sparesNeeded(cluster)
}

/** A master with a wrong chain can be replaced only by a node with the right one, so the other nodes are rebuilt first. Null: its chain is right. */
function ofWrongResults(cluster: ClusterFacts, clear: readonly Step[]): Remedy | null {
  const nodes = nodesOf([cluster])
  const wrong = nodes.filter(differs)
  if (!wrong.some(({ role }) => role === 'master')) return null
  if (wrong.length < nodes.length) return remedy([settle([cluster])], [...clear, RESULTS_PAGE])
  const next = wrong.find(({ role }) => role !== 'master') ?? wrong[0]!
  return remedyOfAlert('differs-from-network', next.node, cluster)
}

/** What only an operator can remove, the quickest first. Null: the cluster goes on by itself. */
export function ofObstacle({ overview, cluster: facts }: InCluster, { reasons }: ClusterOutcome): Remedy | null {
  const nodes = nodesOf([facts])
  if (reasons.includes('paused')) return resume(facts)
  if (reasons.includes('frozen')) return endFreeze(facts)
  const isCutOff = !overview.controlPlaneUp || nodes.some((node) => hasAlert(node, 'authority-down'))
  if (reasons.includes('no-control-plane') && isCutOff) return reachControlPlane(overview, nodes)
  const needsFencing = reasons.includes('needs-fencing') && !facts.isFenced
  const override = overrideOf(facts, needsFencing)
  const down = nodes.filter(({ up }) => !up)
  const lastResort = override === null ? [] : [fence(facts), override]
  if (down.length > 0) return reviveFirst(down, lastResort)
  // Nodes that are out of service do not come back, so waiting for them does not help.
  const lacksMaster = facts.nodes.some((node) => node.role === 'master' && isRetired(node))
  if (lacksMaster && needsFencing) return remedy(lastResort)
  if (nodes.length === 1 && reasons.includes('standby-required')) return joinOrBringBack(facts)
  if (reasons.includes('no-majority')) {
    const revoked = facts.nodes.filter(
      ({ node, obstacles }) => facts.arbiters?.includes(node) && obstacles.includes('revoked'),
    )
    const areLinked = nodes.every((a) => nodes.every((b) => a === b || reachEachOther(a, b)))
    const replace = decide('network/own-arbiter.md#replace-a-host-or-its-key', names(revoked))
    return remedy([revoked.length > 0 && areLinked ? replace : act('fix-network', names(nodes))])
  }
  const isStuck = nodes.some((node) => hasAlert(node, 'recovery-stuck'))
  // With all members back, the chain may end the recovery without a risk.
  const elsewhere = silentHolders(overview.clusters)
  if (!isStuck) return null
  return elsewhere.length === 0 ? remedy(lastResort) : reviveFirst(elsewhere, asFallback(remedy(lastResort), overview))
}

/** RG6: what a cluster without a complete log needs for its recovering grant. Null: only time. */
export function beforeRecovery(place: InCluster): Remedy | null {
  const facts = place.cluster
  if (facts.isFenced) return null
  const { policy } = facts
  const down = nodesOf([facts]).filter(({ up }) => !up)
  const confirm = [fence(facts), fenceCommand(facts)]
  const ofPolicy = policy.recovery === 'operator' ? confirm : []
  if (down.length > 0) return reviveFirst(down, ofPolicy)
  const obstacle = ofObstacle(place, place.next)
  return obstacle ?? (ofPolicy.length > 0 ? remedy(ofPolicy, [settle([facts])]) : null)
}

/** RG13: the registry restores itself when every node answers, also an evicted one. */
export function endFreeze(facts: ClusterFacts): Remedy {
  const away = facts.nodes.filter(({ up, obstacles }) => !up && !obstacles.includes('revoked'))
  if (away.length === 0) return remedy([decide('operate/recovery.md#the-control-plane')])
  return reviveFirst(away, [fence(facts), fenceCommand(facts)])
}

/** If every node runs, there is none to name: the lost disks have been replaced. */
function fenceCommand({ cluster, nodes }: ClusterFacts): Step {
  const off = names(nodes.filter(({ up }) => !up))
  return off.length === 0 ? operate(cluster, 'recovery continue') : operate(cluster, 'fence', off.join(' '))
}

/** An evicted or revoked node may run too. */
function fence({ nodes }: ClusterFacts): Step {
  return act('fence', names(nodes.filter(({ up }) => !up)))
}

/** The command with which an operator lets the cluster go on without its lost nodes. */
function overrideOf(facts: ClusterFacts, needsFencing: boolean): Step | null {
  const { cluster, nodes, isFenced } = facts
  if (nodes.some((node) => hasAlert(node, 'recovery-stuck'))) return operate(cluster, 'recovery continue')
  const waiting = nodes.find(({ waits }) => waits !== undefined && waits.recovery !== 'automatic')
  if (waiting?.waits?.recovery === 'signer') return runOn(waiting.node, CONFIRM_SIGNER)
  // A fence ends no recovery that has begun.
  if (waiting?.waits?.kind === 'recovery') return operate(cluster, 'recovery continue')
  return needsFencing || (waiting !== undefined && !isFenced) ? fenceCommand(facts) : null
}
