/**
 * What a network does when it loses sites, hosts or the control plane now. The times are those of the policy for hosts that fall silent: a process
 * that dies on a running host is noticed at once.
 */

import { quorum } from '../core/ledger/types.ts'
import { patienceMs } from '../core/waits.ts'
import type { ClusterId, NodeId } from '../ids.ts'
import { type ClusterFacts, knowsRegistry, type NodeFacts, namesOf, type Overview } from './overview.ts'

export interface Loss {
  readonly sites: readonly string[]
  readonly nodes: readonly string[]
  readonly controlPlane: boolean
}

export const NO_LOSS: Loss = { sites: [], nodes: [], controlPlane: false }

/** Why a cluster does not vote again by itself. */
export type StopReason =
  | 'no-master'
  | 'no-node'
  | 'no-control-plane'
  | 'no-majority'
  | 'frozen'
  | 'paused'
  | 'no-candidate'
  | 'standby-required'
  | 'needs-fencing'
  | 'recovery-needs-chain'

export interface ClusterOutcome {
  readonly cluster: ClusterId
  readonly outcome: 'unaffected' | 'drops-standby' | 'fails-over' | 'recovers' | 'stops' | 'unknown'
  /** The master afterwards. Of several equal candidates, any may win (EL4). */
  readonly master: NodeId | null
  /** How long the cluster does not vote; for a recovery, the shortest time. Null: it stops, or nobody knows. */
  readonly silentMs: number | null
  readonly reasons: readonly StopReason[]
}

export interface LossExplanation {
  readonly clusters: readonly ClusterOutcome[]
  /** Clusters that are known to vote: right after the loss, and when all switches and recoveries have ended. */
  readonly votes: { readonly total: number; readonly needed: number; readonly atOnce: number; readonly after: number }
  readonly chain: 'continues' | 'stalls' | 'stops' | 'unknown'
  /** Until enough clusters vote again. */
  readonly stallMs: number | null
}

export function explainLoss(overview: Overview, loss: Loss): LossExplanation {
  const alone = overview.clusters.map((facts) => clusterOutcome(overview, facts, loss))
  const needed = quorum(alone.length)
  // RC1: a recovery ends only if the other clusters have a quorum, so it cannot end a stall.
  const returns = alone.flatMap(({ outcome, silentMs }) => (outcome === 'recovers' ? [] : (silentMs ?? [])))
  const stallMs = returns.sort((a, b) => a - b)[needed - 1] ?? null
  const stops = returns.length + alone.filter(({ outcome }) => outcome === 'unknown').length < needed
  const clusters = alone.map((one) =>
    stops && one.outcome === 'recovers' ? stopped(one.cluster, ['recovery-needs-chain']) : one,
  )
  const atOnce = clusters.filter(({ outcome }) => outcome === 'unaffected').length
  const after = clusters.filter(({ silentMs }) => silentMs !== null).length
  const chain = stops ? 'stops' : stallMs === null ? 'unknown' : stallMs === 0 ? 'continues' : 'stalls'
  return { clusters, votes: { total: clusters.length, needed, atOnce, after }, chain, stallMs }
}

/** What the cluster does when it loses only its master. */
export function withoutMaster(overview: Overview, facts: ClusterFacts): ClusterOutcome {
  return clusterOutcome(overview, facts, { ...NO_LOSS, nodes: facts.master === null ? [] : [facts.master.node] })
}

function clusterOutcome({ controlPlaneUp, clusters }: Overview, facts: ClusterFacts, loss: Loss): ClusterOutcome {
  const { cluster, policy, nodes, arbiters } = facts
  const unknown = { ...stopped(cluster, []), outcome: 'unknown' } as const
  const goesOn = (outcome: ClusterOutcome['outcome'], { node }: NodeFacts, silentMs: number): ClusterOutcome => {
    return { cluster, outcome, master: node, silentMs, reasons: [] }
  }
  if (facts.source === 'nobody') return unknown
  if (facts.master === null) return stopped(cluster, ['no-master'])
  const isLost = ({ node, site }: NodeFacts) => loss.nodes.includes(node) || loss.sites.includes(site ?? '')
  const left = nodes.filter((node) => node.up && !isLost(node))
  const master = left.find(({ role }) => role === 'master')
  if (left.length === 0) return stopped(cluster, ['no-node'])
  if (!knowsRegistry(facts))
    return master === undefined || nodes.some(isLost) ? unknown : goesOn('unaffected', master, 0)

  const losesStandby = nodes.some((node) => node.role === 'standby' && !left.includes(node))
  const needsArbiter = master === undefined || losesStandby
  // Arbiter nodes decide without the control plane (MJ1). For other clusters, any node with a session carries a request (RG12).
  const isCarried = clusters.some((any) => any.nodes.some((node) => node.up && !isLost(node) && hasSession(node)))
  // RG3: a standby without a height has not reported since the authority started.
  const electable = left.filter(({ obstacles, height }) =>
    obstacles.every((one) => one === 'no-session' && (arbiters !== null || height !== null)),
  )
  const next = master ?? electable.find(({ role }) => role === 'standby') ?? electable[0]
  const recovers = next?.role === 'ordinary'
  const arbitersLeft = left.filter(({ node }) => arbiters?.includes(node)).length
  const hasStandby = left.some((node) => node !== next && (node.role === 'standby' || electable.includes(node)))
  const reasons = namesOf({
    'no-control-plane': needsArbiter && arbiters === null && (loss.controlPlane || !controlPlaneUp || !isCarried),
    'no-majority': needsArbiter && arbiters !== null && 2 * arbitersLeft <= arbiters.length,
    frozen: needsArbiter && facts.frozen !== null,
    paused: master === undefined && facts.pause !== null,
    'no-candidate': next === undefined,
    'standby-required': policy.durability === 'required' && !hasStandby,
    'needs-fencing': recovers && policy.recovery === 'operator',
  })
  if (next === undefined || reasons.length > 0) return stopped(cluster, reasons)
  if (recovers) return goesOn('recovers', next, policy.recoverAfterMs)
  const switchMs = master === undefined ? Math.max(policy.masterTtlMs, facts.graceMs) : 0
  const dropMs = arbiters !== null || hasSession(next) ? patienceMs(policy) : 2 * policy.masterTtlMs
  const silentMs = switchMs + (losesStandby ? dropMs : 0)
  if (facts.recovering) return goesOn('recovers', next, silentMs)
  return goesOn(master === undefined ? 'fails-over' : losesStandby ? 'drops-standby' : 'unaffected', next, silentMs)
}

function hasSession({ obstacles }: NodeFacts): boolean {
  return !obstacles.includes('no-session')
}

function stopped(cluster: ClusterId, reasons: readonly StopReason[]): ClusterOutcome {
  return { cluster, outcome: 'stops', master: null, silentMs: null, reasons }
}
