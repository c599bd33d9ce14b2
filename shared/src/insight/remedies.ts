/** DG4: for each problem, the nodes that it concerns, and the steps that end it. */

import { CONFIRM_SIGNER } from '../core/mastership/registry/operators/explain-wait.ts'
import { UNEXECUTED_ARCHIVE } from '../formats/alert.ts'
import type { Remedy, Step } from '../formats/remedy.ts'
import { remedyOfAlert } from './alert-remedies.ts'
import { type ClusterOutcome, withoutMaster } from './cluster-outcome.ts'
import { isRetired, nodesOf } from './cluster-problems.ts'
import { type ClusterFacts, hasAlert, type NodeFacts, type Overview } from './overview.ts'
import type { Finding, Problem } from './problem.ts'
import {
  act,
  CAN_STOP,
  decide,
  operate,
  RESULTS_PAGE,
  rebuild,
  rebuildNow,
  remedy,
  revive,
  runOn,
  settle,
} from './steps.ts'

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
  const all = nodesOf(cluster === undefined ? overview.clusters : [cluster])
  const named = found.nodes ?? found.unheard
  const nodes = named === undefined ? all : all.filter(({ node }) => named.includes(node))
  const scene = { overview, found, nodes }
  const plan = cluster === undefined ? ofNetwork(scene) : ofCluster(scene, cluster, now[at]!)
  const [first = plan] = plan.steps.flatMap((step) => prerequisiteOf(step, overview) ?? [])
  return { ...found, nodes: named ?? names(nodes), plan: withKeySource(first, overview) }
}

/** MJ1: a restored arbiter node whose key is newer than its backup starts only with the owner's notice, which it fetches from the control plane. */
function withKeySource(plan: Remedy, { clusters, controlPlaneUp, noControlPlane }: Overview): Remedy {
  const started = plan.steps.flatMap((step) => (step.kind === 'act' && step.act === 'start' ? step.on : []))
  const mayNeedIt = clusters.some(({ arbiters }) => arbiters?.some((node) => started.includes(node)))
  if (controlPlaneUp || noControlPlane === true || !mayNeedIt) return plan
  return remedy(plan.steps, [act('start-control-plane', []), ...plan.otherwise])
}

/** What must be fixed before this step can work. Null: nothing. */
function prerequisiteOf(step: Step, overview: Overview): Remedy | null {
  if (step.kind !== 'run' || (step.on !== null && step.command !== CAN_STOP)) return null
  const facts = overview.clusters.find(
    ({ cluster, nodes }) => cluster === step.cluster || nodes.some(({ node }) => node === step.on),
  )
  if (facts === undefined) return null
  const nodes = nodesOf([facts])
  if (facts.arbiters === null && !overview.controlPlaneUp) return reachControlPlane(overview, nodes)
  const recovers = step.command.startsWith('baton recovery continue')
  const movesMaster = step.command.startsWith('baton switchover') || step.on === facts.master?.node
  if (!recovers && !movesMaster) return null
  if (facts.pause !== null) return resume(facts)
  // A restored master can recover its cluster itself.
  return recovers && nodes.some(({ role, bar }) => role === 'master' && bar === null) ? null : freeSuccessor(facts)
}

/** Null unless every node that could take the place of the master is evicted. */
function freeSuccessor(facts: ClusterFacts): Remedy | null {
  const others = sparesOf(facts)
  return others.length > 0 && others.every(({ bar }) => bar?.evicted) ? endEviction(facts, others[0]!.node) : null
}

function resume({ cluster }: ClusterFacts): Remedy {
  return remedy([operate(cluster, `baton resume ${cluster}`)])
}

/** Somebody had a reason for an eviction, which Baton cannot check. */
function endEviction({ cluster }: ClusterFacts, node: string): Remedy {
  return remedy([decide('operating.md#evict-a-node', [node])], [operate(cluster, `baton clear ${node}`)])
}

function ofNetwork({ overview, found, nodes }: Scene): Remedy {
  const { clusters } = overview
  const down = nodesOf(clusters).filter(({ up }) => !up)
  const gapped = names(
    nodes.filter(({ health }) => health.some(({ why }) => String(why).startsWith(UNEXECUTED_ARCHIVE))),
  )
  const clusterOf = (command: string) => command.split(' ').at(-1)!
  const reach = (command: string) => lastBlockIn(clusters.filter(({ cluster }) => cluster === clusterOf(command)))
  // RC5: the others can fetch the blocks of a cluster only when it has a master, so the one with the most goes first.
  const commands = (found.commands ?? []).toSorted((a, b) => reach(b) - reach(a))
  const giveUp = [act('fence', names(down)), ...commands.map((command) => operate(clusterOf(command), command))]
  switch (found.code) {
    case 'nobody-heard':
    case 'site-down':
      return revive(nodes)
    case 'alone':
      return remedy([act('fix-network', names(nodesOf(clusters).filter(({ up }) => up)))], revive(nodes).steps)
    case 'control-site-down':
      return remedy([act('start-control-plane', []), ...revive(nodes).steps], [decide('control-plane.md')])
    case 'control-plane-down':
    case 'control-plane-needed':
      return reachControlPlane(overview, nodes)
    case 'side-lost':
    case 'logs-lost':
      // AR5: an archive has blocks that would be given up.
      if (gapped.length > 0) return remedy([decide('backup.md#after-the-loss-of-every-disk', gapped)], giveUp)
      // A node that is down may have the logs and blocks that would be given up.
      if (down.length > 0) return reviveFirst(down, giveUp)
      return learnEpochsFirst(overview, nodes, giveUp) ?? rebuildRestored(clusters, nodes, giveUp) ?? remedy(giveUp)
    case 'results-differ':
      return down.length > 0 ? reviveFirst(down, [RESULTS_PAGE]) : rebuildNext(clusters, nodes)
    case 'chain-stands':
      return remedy([settle(clusters)], [decide('operating.md')])
    default:
      return remedy([act('fix-network', found.nodes ?? [])])
  }
}

/**
 * LE55: a restored node that cannot repeat a certified result cannot recover its cluster. It has no log to lose, and another node has its blocks, so all
 * such nodes are rebuilt at once, after the recovery of the clusters that have all blocks. Null: there is none.
 */
function rebuildRestored(
  clusters: readonly ClusterFacts[],
  nodes: readonly NodeFacts[],
  giveUp: readonly Step[],
): Remedy | null {
  const top = lastBlockIn(clusters)
  const stuck = nodes.filter(
    (node) => differs(node) && hasAlert(node, 'resync') && (node.height ?? top) < top && node.bar === null,
  )
  if (stuck.length === 0) return null
  // RT8: the others may need the word of its master to take its state.
  const hasTop = ({ nodes }: ClusterFacts) => nodes.some((node) => node.height === top && !differs(node))
  const able = clusters.filter(hasTop).map(({ cluster }): string | undefined => cluster)
  const first = giveUp.filter((step) => step.kind !== 'run' || able.includes(step.cluster))
  if (first.some(({ kind }) => kind === 'run')) return remedy(first)
  if (stuck.some((node) => node.isRebuilt && hasAlert(node, 'snapshot-stuck'))) return remedy([RESULTS_PAGE])
  const due = names(stuck.filter(({ isRebuilt }) => !isRebuilt))
  return remedy(due.length === 0 ? [settle(clusters)] : rebuildNow(due), [RESULTS_PAGE])
}

/** MJ1: restored arbiter nodes have forgotten their later epochs. If the control plane shows them one after the recovery, they need a second recovery. */
function learnEpochsFirst(overview: Overview, nodes: readonly NodeFacts[], giveUp: readonly Step[]): Remedy | null {
  const { clusters, controlPlaneUp, noControlPlane } = overview
  const hasArbiterNode = clusters.some(({ arbiters }) => nodes.some(({ node }) => arbiters?.includes(node)))
  if (controlPlaneUp || noControlPlane === true || !hasArbiterNode) return null
  const { steps, otherwise } = reachControlPlane(overview, nodes)
  return remedy(steps, [...otherwise, ...giveUp])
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
    case 'recovering':
      return ofObstacle(overview, cluster, now) ?? waits
    case 'no-master':
    case 'master-unknown':
      // Its nodes run and have not answered, so only the way to them is missing.
      if (found.code === 'master-unknown' && nodes.length > 0 && nodes.every(({ up, height }) => up && height === null))
        return remedy([act('fix-network', on)], explain)
      return ofObstacle(overview, cluster, now) ?? remedy([act('start', [])], [act('fix-network', on)])
    case 'no-failover':
      if (hasTooFewNodes(cluster)) return joinOrBringBack(cluster)
      return ofObstacle(overview, cluster, withoutMaster(overview, cluster)) ?? waits
    case 'order-waits': {
      const failed = (cluster.failures ?? []).filter(({ node }) => !master.includes(node))
      const clear = failed.map(({ node }) => operate(name, `baton clear ${node}`))
      const heldUp = ofObstacle(overview, cluster, withoutMaster(overview, cluster))
      return (
        heldUp ??
        freeSuccessor(cluster) ??
        ofWrongResults(cluster, clear) ??
        remedy([act('fix-host', master)], clear.length > 0 ? clear : explain)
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
      return ofObstacle(overview, cluster, now) ?? remedy([act('fix-engine', master)], explain)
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

function sparesOf(cluster: ClusterFacts): readonly NodeFacts[] {
  return nodesOf([cluster]).filter(({ role, obstacles }) => role !== 'master' && !obstacles.includes('no-failover'))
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
  const { cluster } = facts
  const nodes = nodesOf([facts])
  if (reasons.includes('paused')) return resume(facts)
  if (reasons.includes('frozen')) return remedy([decide('restore.md')])
  const isCutOff = !overview.controlPlaneUp || nodes.some((node) => hasAlert(node, 'authority-down'))
  if (reasons.includes('no-control-plane') && isCutOff) return reachControlPlane(overview, nodes)
  const down = nodes.filter(({ up }) => !up)
  const override = overrideOf(overview, facts, reasons.includes('needs-fencing'))
  const lastResort = override === null ? [] : [act('fence', names(down)), override]
  if (down.length > 0) return reviveFirst(down, lastResort)
  // Nodes that are out of service do not come back, so waiting for them does not help.
  const lacksMaster = facts.nodes.some((node) => node.role === 'master' && isRetired(node))
  if (lacksMaster && reasons.includes('needs-fencing')) return remedy(lastResort)
  if (nodes.length === 1 && reasons.includes('standby-required')) return joinOrBringBack(facts)
  if (reasons.includes('no-majority')) return remedy([act('fix-network', names(nodes))])
  const isStuck = nodes.some((node) => hasAlert(node, 'recovery-stuck'))
  // With all members back, the chain may end the recovery without a risk.
  const elsewhere = nodesOf(overview.clusters).filter(({ up }) => !up)
  if (!isStuck) return null
  return elsewhere.length === 0 ? remedy(lastResort) : reviveFirst(elsewhere, lastResort)
}

/** Every way to bring these nodes back comes before the last resort. */
function reviveFirst(down: readonly NodeFacts[], lastResort: readonly Step[]): Remedy {
  const { steps, otherwise } = revive(down)
  return remedy(steps, [...otherwise, ...lastResort])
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

/** A control plane that any node reaches is well, so the fault is with the other nodes. */
function reachControlPlane({ controlPlaneUp }: Overview, nodes: readonly NodeFacts[]): Remedy {
  const cutOff = names(nodes.filter((node) => hasAlert(node, 'authority-down')))
  const setting = cutOff.length === 0 ? [] : [act('fix-setting', cutOff, 'authority.url'), act('restart', cutOff)]
  const network = act('fix-network', cutOff)
  return controlPlaneUp ? remedy([network], setting) : remedy([act('start-control-plane', [])], [network, ...setting])
}

function differs(node: NodeFacts): boolean {
  return hasAlert(node, 'differs-from-network')
}

/** Of the running nodes that have the network's chain. */
function lastBlockIn(clusters: readonly ClusterFacts[]): number {
  return Math.max(0, ...nodesOf(clusters).map((node) => (node.up && !differs(node) ? (node.height ?? 0) : 0)))
}

function names(nodes: readonly NodeFacts[]) {
  return nodes.map(({ node }) => node)
}
