/** What is wrong in a network, as codes, the worst first. */
import type { ClusterId } from '../ids.ts'
import { LIMITS } from '../limits.ts'
import { explainLoss, NO_LOSS, withoutMaster } from './loss.ts'
import { type ClusterFacts, knowsRegistry, type NodeFacts, namesOf, type Overview } from './overview.ts'

/** A vote is missing now. */
const BROKEN = ['chain-stands', 'no-master', 'master-down', 'not-voting', 'recovering'] as const
/** The next fault may cost one. Causes come before what follows from them. */
const AT_RISK = [
  'control-plane-down',
  'cluster-unknown',
  'frozen',
  'order-waits',
  'paused',
  'no-failover',
  'node-down',
  'node-barred',
  'node-lags',
  'node-unhealthy',
] as const
const ORDER = [...BROKEN, ...AT_RISK]

export type ProblemCode = (typeof ORDER)[number]

export interface Problem {
  readonly code: ProblemCode
  readonly broken: boolean
  readonly cluster: ClusterId | null
  /** The node, the cluster or the network. */
  readonly subject: string
  /** The words of an operator or of the node. */
  readonly detail: string | null
}

/** Reasons of `/health` that have a code of their own above. */
const SAID_ELSEWHERE = [
  'chain-stands',
  'no-master',
  'no-standby',
  'quarantined',
  'order-waits',
  'recovering',
  'cluster-frozen',
  'paused',
]

export function problemsOf(overview: Overview): readonly Problem[] {
  const { network, chain, controlPlaneUp, clusters } = overview
  const now = explainLoss(overview, NO_LOSS).clusters
  const ofNetwork = namesOf({ 'chain-stands': chain?.stands === true, 'control-plane-down': !controlPlaneUp })
  return [
    ...ofNetwork.map((code) => problem(code, null, network)),
    ...clusters.flatMap((facts, index) => [
      ...ofCluster(overview, facts, now[index]!.outcome === 'stops'),
      ...facts.nodes.flatMap((node) => ofNode(overview, facts.cluster, node)),
    ]),
  ].sort((a, b) => ORDER.indexOf(a.code) - ORDER.indexOf(b.code))
}

export function lags({ up, lag }: NodeFacts): boolean {
  return up && (lag ?? 0) > LIMITS.lagBlocks
}

/** By its own word. Its lag then says nothing, because it does not know how far the others are. */
export function isCutOff({ health }: NodeFacts): boolean {
  return health.some(({ code }) => code === 'not-following' || code === 'no-quorum')
}

function ofCluster(overview: Overview, facts: ClusterFacts, stops: boolean): readonly Problem[] {
  const { cluster, nodes, pause, frozen, orders, recovering } = facts
  if (facts.source === 'nobody') return [problem('cluster-unknown', cluster, cluster)]
  if (facts.master === null) return [problem('no-master', cluster, cluster)]
  const isLed = nodes.some(({ role, up }) => role === 'master' && up)
  const { outcome, reasons } = withoutMaster(overview, facts)
  const isExplained = !isLed || recovering || pause !== null || frozen !== null || reasons.includes('no-control-plane')
  const details: { [Code in ProblemCode]?: string | null | undefined } = {
    paused: pause && `${pause.by}: ${pause.why}`,
    frozen,
    'order-waits': orders[0]?.why,
  }
  return namesOf({
    'master-down': !isLed,
    'not-voting': isLed && stops && !recovering,
    recovering,
    frozen: frozen !== null,
    'order-waits': orders.length > 0,
    paused: pause !== null,
    'no-failover': knowsRegistry(facts) && outcome !== 'fails-over' && !isExplained,
  }).map((code) => problem(code, cluster, cluster, details[code]))
}

function ofNode({ controlPlaneUp, chain }: Overview, cluster: ClusterId, facts: NodeFacts): readonly Problem[] {
  const { node, role, up, bar, obstacles, health } = facts
  // The registry keeps nodes that were taken out of service.
  if (!up && (bar?.evicted === true || obstacles.includes('revoked'))) return []
  const codes = namesOf({
    'node-down': !up && role !== 'master',
    'node-barred': obstacles.includes('barred'),
    'node-lags': lags(facts),
  })
  const ofNetwork: readonly string[] = namesOf({
    'authority-down': !controlPlaneUp,
    'no-quorum': chain?.stands === true,
  })
  const own = health.filter(({ code }) => !SAID_ELSEWHERE.includes(code) && !ofNetwork.includes(code))
  return [
    ...codes.map((code) => problem(code, cluster, node, code === 'node-barred' ? bar?.why : null)),
    ...own.map(({ code, why }) => problem('node-unhealthy', cluster, node, `${code}: ${why}`)),
  ]
}

function problem(code: ProblemCode, cluster: ClusterId | null, subject: string, detail: string | null = null): Problem {
  return { code, broken: ORDER.indexOf(code) < BROKEN.length, cluster, subject, detail }
}
