/** The steps from which remedies are made (DG4). */

import type { Act, Remedy, Step } from '../formats/remedy.ts'
import { hasLostLog, nodesOf } from './node-state.ts'
import {
  alertWith,
  type ClusterFacts,
  controlPlaneAnswers,
  hasAlert,
  type NodeFacts,
  type Overview,
} from './overview.ts'

/** Covers guarantee 8 on a LAN, and the seconds until an alert ends. */
const SETTLE_MS = 60_000
/** The time that a node which catches up is given for each block. */
const BLOCK_MS = 100

export const CAN_STOP = 'baton can-stop --wait 5m'
export const REBUILD = 'baton rebuild --config baton.toml'
export const FORK_PAGE = decide('storage/copies.md#a-fork')
export const RESULTS_PAGE = decide('ledger/applications.md#if-results-differ')

export function remedy(steps: readonly Step[], otherwise: readonly Step[] = []): Remedy {
  return { steps, otherwise }
}

export function allSteps({ steps, otherwise }: Remedy): readonly Step[] {
  return [...steps, ...otherwise]
}

export function isAct(step: Step, ...acts: readonly Act[]): step is Extract<Step, { kind: 'act' }> {
  return step.kind === 'act' && acts.includes(step.act)
}

export function act(act: Act, on: readonly string[], what?: string): Step {
  return { kind: 'act', act, on, ...(what === undefined ? {} : { what }) }
}

export function decide(page: string, on: readonly string[] = []): Step {
  return act('decide', on, `docs/${page}`)
}

export function runOn(node: string, command: string): Step {
  return { kind: 'run', command, on: node }
}

export function operate(cluster: string, operation: string, target = cluster): Extract<Step, { kind: 'run' }> {
  return { kind: 'run', command: `baton ${operation} ${target}`, on: null, cluster }
}

/** Long enough for a switch and a recovery in each of these clusters, and for their nodes to catch up. */
export function settle(clusters: readonly ClusterFacts[]): Step {
  const longest = Math.max(0, ...clusters.map(({ policy }) => policy.masterTtlMs + policy.recoverAfterMs))
  const blocks = Math.max(0, ...clusters.flatMap(({ nodes }) => nodes.map(({ lag }) => lag ?? 0)))
  return { kind: 'wait', withinMs: Math.ceil((SETTLE_MS + longest + blocks * BLOCK_MS) / 10_000) * 10_000 }
}

/** For its cluster, a rebuild is a lost disk. So another node must have the log, unless the cluster has promised nothing. */
export function rebuild(node: string, facts: ClusterFacts): readonly Step[] {
  const { cluster, observer } = facts
  const nodes = nodesOf([facts])
  const work = rebuildNow([node])
  const byHand = [decide('network/nodes.md#rebuild-a-node', [node])]
  if (hasNothingToLose(node, facts)) return work
  if (nodes.length === 1) return observer ? work : byHand
  if (!needsBothNodes(facts)) return [runOn(node, CAN_STOP), ...work]
  // Without `can-stop`, only a master that answers and waits for nothing is known to have the log.
  const master = nodes.find(({ role }) => role === 'master')
  if (master?.node === node) return [operate(cluster, 'switchover')]
  const hasLog = master?.links !== undefined && master.waits === undefined && !hasAlert(master, 'resync')
  return hasLog && !facts.recovering ? work : byHand
}

/** The node has no log, and other nodes have the chain. Its cluster gets no master before the rebuild, so `can-stop` would never say yes. */
export function hasNothingToLose(name: string, facts: ClusterFacts): boolean {
  const isEmpty = (node: NodeFacts) => alertWith(node, 'log-lost') && hasAlert(node, 'differs-from-network')
  return hasLostLog(facts) && !facts.recovering && facts.nodes.some((node) => node.node === name && isEmpty(node))
}

/** Without a check that their clusters can lose their logs. */
export function rebuildNow(nodes: readonly string[]): readonly Step[] {
  return [act('stop', nodes), ...nodes.map((node) => runOn(node, REBUILD)), act('start', nodes)]
}

/** RG5: such a cluster does not vote while a node is rebuilt, so `can-stop` never says yes. */
export function needsBothNodes(facts: ClusterFacts): boolean {
  return facts.policy.durability === 'required' && nodesOf([facts]).length === 2
}

/** Brings back nodes that nobody hears, by what was seen of each. */
export function revive(nodes: readonly NodeFacts[]): Remedy {
  const named = (is: (node: NodeFacts) => boolean) => nodes.filter(is).map(({ node }) => node)
  const ofSome = (kind: Act, names: readonly string[]) => (names.length === 0 ? [] : [act(kind, names)])
  const hung = named(({ silence }) => silence === 'hangs')
  const starting = named(({ silence }) => silence === 'starts')
  const others = named(({ silence }) => silence !== 'hangs' && silence !== 'starts')
  const unseen = named(({ silence }) => silence === undefined || silence === 'unreachable')
  const unexamined = named(({ blockers }) => blockers === undefined)
  const examined = named(
    ({ blockers, silence }) => blockers?.every(({ step }) => !step) === true && silence === 'refused',
  )
  const unexplained = named(({ blockers, silence }) => blockers?.length === 0 && silence === 'refused')
  return remedy(
    [
      ...nodes.flatMap(({ blockers = [] }) => blockers.flatMap(({ step }) => step ?? [])),
      ...ofSome('restart', hung),
      ...ofSome('start', others),
      ...starting.map((node) => decide('operate/host.md#logs', [node])),
    ],
    [
      // A process that hangs before it has locked its folder cannot be seen, and a start does nothing then.
      ...ofSome('restart', [...starting, ...unexplained]),
      ...ofSome('fix-network', unseen),
      ...unexamined.map((node) => runOn(node, 'baton status')),
      ...examined.map((node) => decide('operate/host.md#logs', [node])),
    ],
  )
}

export function resume({ cluster }: ClusterFacts): Remedy {
  return remedy([{ ...operate(cluster, 'resume'), undoes: 'pause' }])
}

/** Somebody had a reason for an eviction, which Baton cannot check. */
export function endEviction({ cluster }: ClusterFacts, node: string): Remedy {
  return remedy([{ ...operate(cluster, 'clear', node), undoes: 'eviction' }])
}

/** A control plane that any node reaches is well, so the fault is with the other nodes. */
export function reachControlPlane(overview: Overview, nodes: readonly NodeFacts[]): Remedy {
  const refused = names(nodes.filter((node) => alertWith(node, 'refused')))
  const cutOff = names(nodes.filter((node) => hasAlert(node, 'authority-down') && !refused.includes(node.node)))
  if (cutOff.length === 0 && refused.length > 0) return remedy([decide('reference/alerts.md', refused)])
  const setting = cutOff.length === 0 ? [] : [act('fix-setting', cutOff, 'authority.url'), act('restart', cutOff)]
  const network = act('fix-network', cutOff)
  return controlPlaneAnswers(overview)
    ? remedy([network], setting)
    : remedy([act('start-control-plane', [])], [network, ...setting])
}

/** Every way to bring these nodes back comes before the last resort. */
export function reviveFirst(down: readonly NodeFacts[], lastResort: readonly Step[]): Remedy {
  const { steps, otherwise } = revive(down)
  return remedy(steps, [...otherwise, ...lastResort])
}

export function names(nodes: readonly NodeFacts[]) {
  return nodes.map(({ node }) => node)
}
