/** What is wrong in a network, as codes, the worst first. */

import type { ClusterId } from '../base/ids.ts'
import { LIMITS } from '../base/limits.ts'
import { holdsVote, waitLine } from '../core/mastership/registry/operators/explain-wait.ts'
import { codesWith } from './alerts.ts'
import { type ClusterOutcome, NO_LOSS, withoutMaster } from './cluster-outcome.ts'
import { explainLoss } from './loss.ts'
import {
  type ClusterFacts,
  knowsRegistry,
  lacksPolicy,
  type NodeFacts,
  namesOf,
  type Overview,
  reachEachOther,
} from './overview.ts'
import { missesMany, type Voting, votingIn } from './voting.ts'

/** A vote is missing now. */
const BROKEN = [
  'engine-jailed',
  'engine-out-of-set',
  'engine-absent',
  'engine-stalled',
  'engine-unknown',
  'side-lost',
  'split-stops',
  'split-stalls',
  'master-waits',
  'chain-stands',
  'no-master',
  'master-down',
  'master-cut-off',
  'not-voting',
  'recovering',
] as const
/** The next fault may cost one. Causes come before what follows from them. */
const AT_RISK = [
  'engine-misses',
  'split',
  'control-plane-down',
  'cluster-unknown',
  'frozen',
  'order-waits',
  'paused',
  'node-waits',
  'no-failover',
  'node-down',
  'node-cut-off',
  'node-barred',
  'node-lags',
  'node-old-policy',
  'node-unhealthy',
] as const
const ORDER = [...BROKEN, ...AT_RISK]

export type ProblemCode = (typeof ORDER)[number]

export interface Problem {
  readonly code: ProblemCode
  readonly broken: boolean
  readonly cluster: ClusterId | null
  /** The node, the cluster or the network. Of a split, its sites; of a lost side, its nodes. */
  readonly subject: string
  /** The words of an operator or of the node. */
  readonly detail: string | null
}

const OF_SPLIT = { continues: 'split', stalls: 'split-stalls', stops: 'split-stops', 'side-lost': 'side-lost' } as const

const OF_VOTING: Readonly<Record<Voting['state'], ProblemCode | null>> = {
  votes: null,
  'takes-part': null,
  jailed: 'engine-jailed',
  'out-of-set': 'engine-out-of-set',
  'held-back': 'engine-absent',
  misses: 'engine-absent',
  stalled: 'engine-stalled',
  unknown: 'engine-unknown',
}

export function problemsOf(overview: Overview): readonly Problem[] {
  const { network, chain, controlPlaneUp, clusters, split = null } = overview
  const now = explainLoss(overview, NO_LOSS).clusters
  const isSaid = split !== null && split.state !== 'continues'
  const ofNetwork = namesOf({
    'chain-stands': chain?.stands === true && !isSaid,
    'control-plane-down': !controlPlaneUp && overview.noControlPlane !== true,
  })
  return [
    ...(split === null
      ? []
      : [problem(OF_SPLIT[split.state], null, (split.state === 'side-lost' ? split.lost : split.sites).join(', '))]),
    ...ofNetwork.map((code) => problem(code, null, network)),
    ...clusters.flatMap((facts, index) => [
      ...ofEngine(facts),
      ...ofCluster(overview, facts, now[index]!).map((one) => (facts.observer ? { ...one, broken: false } : one)),
      ...facts.nodes.flatMap((node) => ofNode(overview, facts, node)),
    ]),
  ].sort((a, b) => Number(b.broken) - Number(a.broken) || ORDER.indexOf(a.code) - ORDER.indexOf(b.code))
}

export function lags({ up, lag }: NodeFacts): boolean {
  return up && (lag ?? 0) > LIMITS.lagBlocks
}

/** Its lag then says nothing, because it does not know how far the others are. */
export function isCutOff(cluster: ClusterFacts, node: NodeFacts): boolean {
  return (
    missesMaster(cluster, node) ||
    node.health.some(({ code }) => ['not-following', 'no-quorum', 'cut-off'].includes(code))
  )
}

/** Both run, and have no link. */
function missesMaster({ nodes }: ClusterFacts, node: NodeFacts): boolean {
  const master = nodes.find(({ role, up, links }) => role === 'master' && up && links !== undefined)
  return node.up && master !== undefined && !reachEachOther(master, node)
}

function hasRunningMaster({ nodes }: ClusterFacts): boolean {
  return nodes.some(({ role, up }) => role === 'master' && up)
}

function ofEngine(facts: ClusterFacts): readonly Problem[] {
  const voting = votingIn(facts)
  if (voting === null) return []
  const code = OF_VOTING[voting.state] ?? (missesMany(voting) ? 'engine-misses' : null)
  return code === null ? [] : [problem(code, facts.cluster, facts.cluster, voting.why)]
}

function ofCluster(overview: Overview, facts: ClusterFacts, now: ClusterOutcome): readonly Problem[] {
  const { cluster, nodes, pause, frozen, orders, recovering } = facts
  if (facts.source === 'nobody') return [problem('cluster-unknown', cluster, cluster)]
  if (facts.master === null) return [problem('no-master', cluster, cluster)]
  const isLed = hasRunningMaster(facts)
  const { outcome, reasons } = withoutMaster(overview, facts)
  const master = nodes.find(({ role }) => role === 'master')
  // Without a master, the cluster waits for whatever its restarted standby does.
  const waiting = isLed ? master : nodes.find(({ role, waits }) => role === 'standby' && waits !== undefined)
  const wait = waiting?.waits === undefined ? null : waitLine(waiting.waits, waiting.node, cluster)
  const isWaiting = now.reasons.includes('master-waits')
  const isExplained =
    !isLed || isWaiting || recovering || pause !== null || frozen !== null || reasons.includes('no-control-plane')
  // An auditor needs no standby.
  const needsStandby = facts.observer !== true || nodes.length > 1
  const details: { [Code in ProblemCode]?: string | null | undefined } = {
    paused: pause && `${pause.by}: ${pause.why}`,
    frozen,
    'order-waits': orders[0]?.why,
    'master-waits': wait,
    'master-down': wait,
    recovering: wait,
  }
  return namesOf({
    'master-waits': isWaiting,
    'master-down': !isLed,
    'master-cut-off': isLed && now.reasons.includes('cut-off'),
    'not-voting':
      isLed && !recovering && !isWaiting && now.reasons.some((one) => one !== 'cut-off' && one !== 'no-side'),
    recovering,
    frozen: frozen !== null,
    'order-waits': orders.length > 0,
    paused: pause !== null,
    'no-failover': needsStandby && knowsRegistry(facts) && outcome !== 'fails-over' && !isExplained,
  }).map((code) => problem(code, cluster, cluster, details[code]))
}

function ofNode({ controlPlaneUp, chain, split }: Overview, of: ClusterFacts, facts: NodeFacts): readonly Problem[] {
  const { cluster } = of
  const { node, role, up, bar, obstacles, waits, health } = facts
  // The registry keeps nodes that were taken out of service.
  if (!up && (bar?.evicted === true || obstacles.includes('revoked'))) return []
  const codes = namesOf({
    'node-waits': waits !== undefined && !holdsVote(waits) && !(role === 'standby' && !hasRunningMaster(of)),
    'node-down': !up && role !== 'master',
    'node-cut-off': missesMaster(of, facts) && !split,
    'node-barred': obstacles.includes('barred'),
    'node-old-policy': lacksPolicy(of, facts),
    'node-lags': lags(facts) && !missesMaster(of, facts),
  })
  const ofNetwork: readonly string[] = namesOf({
    'authority-down': !controlPlaneUp,
    'no-quorum': chain?.stands === true,
    'not-following': missesMaster(of, facts),
  })
  const said = [
    ...codesWith('of-voting'),
    ...codesWith('own-problem'),
    ...ofNetwork,
    ...(waits === undefined ? [] : codesWith('of-wait')),
  ]
  const own = health.filter(({ code }) => !said.includes(code))
  const details = { 'node-barred': bar?.why, 'node-waits': waits && waitLine(waits, node, cluster) }
  return [
    ...codes.map((code) =>
      problem(code, cluster, node, code === 'node-barred' || code === 'node-waits' ? details[code] : null),
    ),
    ...own.map(({ code, why }) => problem('node-unhealthy', cluster, node, `${code}: ${why}`)),
  ]
}

function problem(code: ProblemCode, cluster: ClusterId | null, subject: string, detail: string | null = null): Problem {
  return { code, broken: ORDER.indexOf(code) < BROKEN.length, cluster, subject, detail }
}
