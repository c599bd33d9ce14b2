/** DG4: for each problem, the nodes that it concerns, and the steps that end it. */

import { CONFIRM_SIGNER } from '../core/mastership/registry/operators/explain-wait.ts'
import type { Remedy, Step } from '../formats/remedy.ts'
import { remedyOfAlert } from './alert-remedies.ts'
import { type ClusterOutcome, withoutMaster } from './cluster-outcome.ts'
import { isRetired, nodesOf, silentHolders } from './cluster-problems.ts'
import { differs, lastBlockIn, remedyOfLostLogs } from './lost-log-remedies.ts'
import { awaitsRecovery } from './network-problems.ts'
import { type ClusterFacts, hasAlert, type NodeFacts, type Overview } from './overview.ts'
import { asFallback, freeSuccessor, sparesOf, withPrerequisites } from './prerequisites.ts'
import type { Finding, Problem } from './problem.ts'
import {
  act,
  decide,
  endEviction,
  FORK_PAGE,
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

interface Scene {
  readonly overview: Overview
  readonly found: Finding
  /** The nodes that the problem names, or else those of its cluster or network. */
  readonly nodes: readonly NodeFacts[]
}

/** @param now of each cluster, without a further loss */
export function advise(found: Finding, overview: Overview, now: readonly ClusterOutcome[]): Problem {
  const at = overview.clusters.findIndex(({ cluster }) => cluster === found.cluster)
  const cluster = overview.clusters[at]
  const clusters = cluster === undefined ? overview.clusters : [cluster]
  const named = found.nodes ?? found.unheard
  const known = clusters.flatMap((facts) => facts.nodes)
  const nodes = named === undefined ? nodesOf(clusters) : known.filter(({ node }) => named.includes(node))
  const scene = { overview, found, nodes }
  const plan = cluster === undefined ? ofNetwork(scene) : ofCluster(scene, cluster, now[at]!)
  return { ...found, nodes: named ?? names(nodes), plan: withPrerequisites(plan, overview) }
}

function ofNetwork({ overview, found, nodes }: Scene): Remedy {
  const { clusters } = overview
  const down = nodesOf(clusters).filter(({ up }) => !up)
  switch (found.code) {
    case 'nobody-heard':
    case 'site-down':
      return nodes.length > 0 ? revive(nodes) : remedy([decide('operating.md#something-is-wrong-start-here')])
    case 'alone':
      return remedy([act('fix-network', names(nodesOf(clusters).filter(({ up }) => up)))], revive(nodes).steps)
    case 'control-site-down':
      return remedy([act('start-control-plane', []), ...revive(nodes).steps], [decide('control-plane.md')])
    case 'control-plane-down':
    case 'control-plane-needed':
      return reachControlPlane(overview, nodes)
    case 'side-lost':
    case 'logs-lost':
      return remedyOfLostLogs(found, overview, nodes)
    case 'forked':
      return remedy([FORK_PAGE])
    case 'blocks-at-stake':
      return remedy([decide('copies.md#later-blocks-that-a-node-cannot-execute', names(nodes))])
    case 'results-differ':
      return down.length > 0 ? reviveFirst(down, [RESULTS_PAGE]) : rebuildNext(clusters, nodes)
    case 'chain-stands':
      return remedy([settle(clusters)], [decide('operating.md')])
    default:
      return remedy([act('fix-network', found.nodes ?? [])])
  }
}

/** LE55: rebuilt nodes execute the last block alike. So one after the other is rebuilt until the chain moves: the fewer members first, and masters last. */
function rebuildNext(clusters: readonly ClusterFacts[], fewer: readonly NodeFacts[]): Remedy {
  const page = [RESULTS_PAGE]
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

function ofCluster(scene: Scene, cluster: ClusterFacts, now: ClusterOutcome): Remedy {
  const { overview, found, nodes } = scene
  const name = cluster.cluster
  const on = names(nodes)
  const master = names(cluster.nodes.filter(({ role }) => role === 'master'))
  const explain = [operate(name, `baton explain ${name}`)]
  const waits = remedy([settle([cluster])], explain)
  switch (found.code) {
    case 'node-cannot-start':
    case 'node-hangs':
    case 'node-down':
    case 'member-down':
      return revive(nodes)
    case 'master-down':
    case 'master-waits':
    case 'node-waits':
    case 'not-voting':
      return ofObstacle(overview, cluster, now) ?? waits
    case 'recovering':
      return (awaitsRecovery(cluster) ? beforeRecovery(overview, cluster) : ofObstacle(overview, cluster, now)) ?? waits
    case 'no-master':
    case 'master-unknown':
      // Its nodes run and have not answered, so only the way to them is missing.
      if (found.code === 'master-unknown' && nodes.length > 0 && nodes.every(({ up, height }) => up && height === null))
        return remedy([act('fix-network', on)], explain)
      return ofObstacle(overview, cluster, now) ?? remedy([act('start', [])], [act('fix-network', on)])
    case 'no-failover':
      if (hasTooFewNodes(cluster)) return joinOrBringBack(cluster)
      if (cluster.policy.syncReplicas === 0) return remedy([decide('policies.md')])
      return ofObstacle(overview, cluster, withoutMaster(overview, cluster)) ?? waits
    case 'order-waits': {
      const failed = (cluster.failures ?? []).filter(({ node }) => !master.includes(node))
      const clear = failed.map(({ node }) => operate(name, `baton clear ${node}`))
      const then = withoutMaster(overview, cluster)
      const host = act('fix-host', master)
      const awaitsSuccessor = clear.length === 0 && then.outcome !== 'fails-over' && !hasTooFewNodes(cluster)
      return (
        ofObstacle(overview, cluster, then) ??
        freeSuccessor(cluster) ??
        ofWrongResults(cluster, clear) ??
        (awaitsSuccessor ? remedy(waits.steps, [host, ...explain]) : remedy([host], clear.length > 0 ? clear : explain))
      )
    }
    case 'paused':
      return resume(cluster)
    case 'frozen':
      return remedy([decide('restore.md')])
    case 'master-cut-off':
      return remedy([act('fix-network', master)])
    case 'node-cut-off':
      return remedy([act('fix-network', [...on, ...master])])
    case 'node-barred': {
      const clear = [operate(name, `baton clear ${found.subject}`)]
      if (nodes.some(({ bar }) => bar?.evicted === true)) return endEviction(cluster, found.subject)
      const isVerified = nodes.some(({ bar }) => bar !== null && bar.verified !== null)
      return isVerified ? remedy(clear) : remedy([settle([cluster])], clear)
    }
    case 'node-lags':
      return remedy([settle([cluster])], [act('fix-host', on)])
    case 'node-old-policy':
      return nodes[0]?.policyNumber === null ? remedy([act('upgrade', on)]) : waits
    case 'node-unhealthy':
      return remedyOfAlert(found.alert ?? '', found.subject, cluster)
    case 'engine-absent':
    case 'engine-unknown':
      return ofObstacle(overview, cluster, now) ?? ofEngine(cluster, explain)
    case 'engine-stalled':
      return remedy([act('fix-engine', on)])
    case 'engine-misses':
      return remedy([], [act('fix-host', master)])
    case 'cluster-unknown':
      return remedy([decide('control-plane.md')])
    default:
      return remedy([decide('validator-status.md')])
  }
}

/** A master that refuses to sign has an engine that runs, and a restart of that engine changes nothing. */
function ofEngine(cluster: ClusterFacts, explain: readonly Step[]): Remedy {
  const master = cluster.nodes.filter(({ role }) => role === 'master')
  const voting = votingIn(cluster)
  if (voting !== null && awaitsAdoption(voting)) return remedy([decide('cometbft.md#bring-a-validator-under-baton')])
  const refuses = master.some((node) => hasAlert(node, 'signs-nothing') && !hasAlert(node, 'engine-behind'))
  const step = refuses ? decide('sign-state.md#refused-requests', names(master)) : act('fix-engine', names(master))
  return remedy([step], explain)
}

/** A silent node that is evicted counts as out of service, but it may only be cut off or down. */
function joinOrBringBack({ nodes }: ClusterFacts): Remedy {
  const evicted = nodes.filter((node) => isRetired(node) && !node.obstacles.includes('revoked'))
  const { steps, otherwise } = revive(evicted)
  return remedy([decide('keys.md#join-a-new-node')], [...steps, ...otherwise])
}

/** RG5: a failover needs a successor and, with `required`, a standby for that one. */
function hasTooFewNodes(cluster: ClusterFacts): boolean {
  return sparesOf(cluster).length < (cluster.policy.durability === 'required' ? 2 : 1)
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
function ofObstacle(overview: Overview, facts: ClusterFacts, { reasons }: ClusterOutcome): Remedy | null {
  const nodes = nodesOf([facts])
  if (reasons.includes('paused')) return resume(facts)
  if (reasons.includes('frozen')) return remedy([decide('restore.md')])
  const isCutOff = !overview.controlPlaneUp || nodes.some((node) => hasAlert(node, 'authority-down'))
  if (reasons.includes('no-control-plane') && isCutOff) return reachControlPlane(overview, nodes)
  const override = overrideOf(overview, facts, reasons.includes('needs-fencing'))
  const down = nodes.filter(({ up }) => !up)
  const lastResort = override === null ? [] : [fence(facts), override]
  if (down.length > 0) return reviveFirst(down, lastResort)
  // Nodes that are out of service do not come back, so waiting for them does not help.
  const lacksMaster = facts.nodes.some((node) => node.role === 'master' && isRetired(node))
  if (lacksMaster && reasons.includes('needs-fencing')) return remedy(lastResort)
  if (nodes.length === 1 && reasons.includes('standby-required')) return joinOrBringBack(facts)
  if (reasons.includes('no-majority')) return remedy([act('fix-network', names(nodes))])
  const isStuck = nodes.some((node) => hasAlert(node, 'recovery-stuck'))
  // With all members back, the chain may end the recovery without a risk.
  const elsewhere = silentHolders(overview.clusters)
  if (!isStuck) return null
  return elsewhere.length === 0 ? remedy(lastResort) : reviveFirst(elsewhere, asFallback(remedy(lastResort), overview))
}

/** RG6: what a cluster without a complete log needs for its recovering grant. Null: only time. */
function beforeRecovery(overview: Overview, facts: ClusterFacts): Remedy | null {
  const { cluster, policy } = facts
  const down = nodesOf([facts]).filter(({ up }) => !up)
  const confirm = [fence(facts), operate(cluster, `baton recovery confirm-fenced ${cluster}`)]
  const ofPolicy = policy.recovery === 'operator' ? confirm : []
  if (down.length > 0) return reviveFirst(down, ofPolicy)
  const obstacle = ofObstacle(overview, facts, withoutMaster(overview, facts))
  return obstacle ?? (ofPolicy.length > 0 ? remedy(ofPolicy, [settle([facts])]) : null)
}

/** An evicted or revoked node may run too. */
function fence({ nodes }: ClusterFacts): Step {
  return act('fence', names(nodes.filter(({ up }) => !up)))
}

/** The command with which an operator lets the cluster go on without its lost nodes. */
function overrideOf(overview: Overview, { cluster, nodes }: ClusterFacts, needsFencing: boolean): Step | null {
  const stuck = nodes.find((node) => hasAlert(node, 'recovery-stuck'))
  // RC5: only `continue` waits until the master has the blocks of the other nodes.
  const isBehind = (stuck?.height ?? Infinity) < lastBlockIn(overview.clusters)
  if (stuck !== undefined)
    return operate(cluster, isBehind ? `baton recovery continue ${cluster}` : `baton recovery end ${cluster}`)
  const waiting = nodes.find(({ waits }) => waits !== undefined && waits.recovery !== 'automatic')
  if (waiting?.waits?.recovery === 'signer') return runOn(waiting.node, CONFIRM_SIGNER)
  return needsFencing || waiting !== undefined ? operate(cluster, `baton recovery confirm-fenced ${cluster}`) : null
}
