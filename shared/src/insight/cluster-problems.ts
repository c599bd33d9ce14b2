/** The problems of one cluster and of its nodes. */

import { LIMITS } from '../base/limits.ts'
import { holdsVote, waitLine } from '../core/mastership/registry/operators/explain-wait.ts'
import { describeErrors, dueErrors } from '../formats/node-errors.ts'
import { alertRow, codesWith } from './alerts.ts'
import { type ClusterOutcome, withoutMaster } from './cluster-outcome.ts'
import {
  type ClusterFacts,
  hasAlert,
  knowsRegistry,
  lacksPolicy,
  type NodeFacts,
  namesOf,
  type Overview,
  reachEachOther,
} from './overview.ts'
import type { Finding, ProblemCode } from './problem.ts'
import { problem } from './problem.ts'
import { mastersApart } from './split.ts'
import { missesMany, type Voting, votingByEngines } from './voting.ts'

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

interface NetworkState {
  readonly chainMoves: boolean
  readonly controlPlaneAnswers: boolean
}

/** @param now without a further loss */
export function clusterProblems(
  overview: Overview,
  facts: ClusterFacts,
  now: ClusterOutcome,
  network: NetworkState,
): readonly Finding[] {
  return [
    ...ofEngine(facts),
    ...[...ofMember(facts), ...ofCluster(overview, facts, now)].map((one) =>
      facts.observer ? { ...one, broken: false } : one,
    ),
    ...facts.nodes.flatMap((node) => ofNode(overview, facts, node, network)),
  ]
}

/** The registry keeps nodes that were taken out of service. */
export function isRetired({ up, bar, obstacles }: NodeFacts): boolean {
  return !up && (bar?.evicted === true || obstacles.includes('revoked'))
}

/** Without the retired nodes. */
export function nodesOf(clusters: readonly ClusterFacts[]): readonly NodeFacts[] {
  return clusters.flatMap(({ nodes }) => nodes).filter((node) => !isRetired(node))
}

/** RC5: the silent nodes that may still have logs and blocks. An evicted one has kept them, and may run. */
export function silentHolders(clusters: readonly ClusterFacts[]): readonly NodeFacts[] {
  return clusters.flatMap(({ nodes }) => nodes).filter(({ up, obstacles }) => !up && !obstacles.includes('revoked'))
}

/** A node that hangs shows that its host and its site are up. */
export function hasProcess({ up, silence }: NodeFacts): boolean {
  return up || silence === 'hangs'
}

export function unheardOf(nodes: readonly NodeFacts[]): Pick<Finding, 'unheard' | 'isDown'> {
  const isDown = nodes.every(({ silence }) => silence === 'refused')
  return { unheard: nodes.map(({ node }) => node), ...(isDown && { isDown }) }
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

export function hasRunningMaster({ nodes }: ClusterFacts): boolean {
  return nodes.some(({ role, up }) => role === 'master' && up)
}

export function hasLostLog({ nodes }: ClusterFacts): boolean {
  if (nodes.some(({ waits }) => waits?.hasNoLog === true)) return true
  const syncSet = nodes.filter(({ role }) => role !== 'ordinary')
  const isShort = (node: NodeFacts) => node.obstacles.includes('log-incomplete') || hasAlert(node, 'resync')
  return syncSet.length > 0 && syncSet.every((node) => node.up && isShort(node))
}

function ofEngine(facts: ClusterFacts): readonly Finding[] {
  const voting = votingByEngines(facts)
  if (voting === null) return []
  const code = OF_VOTING[voting.state] ?? (missesMany(voting) ? 'engine-misses' : null)
  return code === null ? [] : [problem(code, facts.cluster, facts.cluster, { detail: voting.why })]
}

function ofMember(facts: ClusterFacts): readonly Finding[] {
  const nodes = nodesOf([facts])
  if (nodes.length === 0 || nodes.some(hasProcess)) return []
  return [problem('member-down', facts.cluster, facts.cluster, unheardOf(nodes))]
}

/** What keeps a standby from taking over, or a master from going on alone. The quickest to fix comes first. */
const OF_REASON = [
  ['paused', 'paused'],
  ['frozen', 'frozen'],
  ['no-control-plane', 'control-plane-needed'],
  ['no-majority', 'no-majority'],
] as const

function ofCluster(overview: Overview, facts: ClusterFacts, now: ClusterOutcome): readonly Finding[] {
  const { cluster, nodes, pause, frozen, orders, recovering } = facts
  if (facts.source === 'nobody') return [problem('cluster-unknown', cluster, cluster)]
  if (facts.master === null) {
    if (knowsRegistry(facts)) return [problem('no-master', cluster, cluster)]
    return overview.split ? [] : [problem('master-unknown', cluster, cluster)]
  }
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
  const due = facts.switchover?.due ? undefined : dueErrors(facts, facts.master.epoch, overview.at)
  const details: { [Code in ProblemCode]?: string | null | undefined } = {
    paused: pause && `${pause.by}: ${pause.why}`,
    frozen,
    'order-waits': orders[0]?.why ?? (due && describeErrors(due)),
    'master-waits': wait,
    'master-down': wait,
    recovering: wait,
    'no-failover': reasons.includes('standby-required')
      ? 'durability is "required", so the next master needs a standby too'
      : facts.policy.syncReplicas === 0
        ? 'its policy asks for no standby'
        : null,
  }
  const [, remedy] = OF_REASON.find(([reason]) => now.reasons.includes(reason)) ?? []
  return namesOf({
    'master-waits': isWaiting,
    'master-down': !isLed,
    'master-cut-off':
      isLed && (overview.split ? now.reasons.includes('cut-off') : mastersApart(overview).cutOff === master),
    'not-voting':
      isLed && !recovering && !isWaiting && now.reasons.some((one) => one !== 'cut-off' && one !== 'no-side'),
    recovering,
    frozen: frozen !== null,
    'order-waits': orders.length > 0 || due !== undefined,
    paused: pause !== null,
    'no-failover': needsStandby && knowsRegistry(facts) && outcome !== 'fails-over' && !isExplained,
  }).map((code) => {
    const isHeldUp = remedy !== undefined && (code === 'master-down' || code === 'not-voting')
    const usual = code === 'order-waits' && pause !== null ? 'paused' : code
    return problem(code, cluster, cluster, { detail: details[code] ?? null, remedy: isHeldUp ? remedy : usual })
  })
}

function ofNode(overview: Overview, of: ClusterFacts, facts: NodeFacts, network: NetworkState): readonly Finding[] {
  const { chain, split } = overview
  const { cluster } = of
  const { node, role, up, bar, obstacles, waits, health, silence, blockers = [] } = facts
  // Whoever asks on the host of an evicted node wants to know why it does not start.
  if (isRetired(facts) && (blockers.length === 0 || obstacles.includes('revoked'))) return []
  const codes = namesOf({
    'node-waits': waits !== undefined && !holdsVote(waits) && !(role === 'standby' && !hasRunningMaster(of)),
    'node-cannot-start': !up && blockers.length > 0,
    'node-hangs': !up && silence === 'hangs',
    'node-down': !hasProcess(facts) && blockers.length === 0 && role !== 'master',
    'node-cut-off': missesMaster(of, facts) && !split,
    // A node with wrong results cannot verify itself, so its alert has the remedy.
    'node-barred': obstacles.includes('barred') && !hasAlert(facts, 'differs-from-network'),
    'node-old-policy': lacksPolicy(of, facts),
    'node-lags': lags(facts) && !missesMaster(of, facts),
  })
  const ofNetwork: readonly string[] = namesOf({
    'authority-down': !network.controlPlaneAnswers,
    'no-quorum': !network.chainMoves,
    'not-following': missesMaster(of, facts) || !hasRunningMaster(of),
    stalled: of.nodes.some((other) => other.role === 'standby' && !other.up),
  })
  const said = [
    ...codesWith('of-voting'),
    ...codesWith('own-problem'),
    ...ofNetwork,
    ...(waits === undefined ? [] : codesWith('of-wait')),
  ]
  const own = health.filter(({ code }) => !said.includes(code))
  const broken = role === 'master' || !network.chainMoves
  const more: { [Code in ProblemCode]?: Partial<Finding> } = {
    'node-barred': { detail: bar?.why ?? null },
    'node-waits': { detail: waits === undefined ? null : waitLine(waits, node, cluster) },
    'node-cannot-start': { broken, detail: blockers.map(({ why }) => why).join('; ') },
    'node-hangs': { broken },
    'node-down': silence === 'refused' ? { isDown: true } : {},
  }
  return [
    ...codes.map((code) => problem(code, cluster, node, { nodes: [node], ...more[code] })),
    ...own.map(({ code, why }) => {
      // If the chain stands, the alert of a master says more than the stall itself.
      const broken = chain?.stands === true && role === 'master' && alertRow(code)?.health === 'unhealthy'
      return problem('node-unhealthy', cluster, node, { broken, nodes: [node], detail: `${code}: ${why}`, alert: code })
    }),
  ]
}
