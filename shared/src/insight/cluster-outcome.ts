/** What one cluster does after a loss, if the other clusters are in reach. */

import type { ClusterId, NodeId } from '../base/ids.ts'
import { holdsVote } from '../core/mastership/registry/operators/explain-wait.ts'
import { firstClaimants, successors } from '../core/mastership/succession.ts'
import { patienceMs } from '../formats/genesis/waits.ts'
import { type ClusterFacts, knowsRegistry, type NodeFacts, namesOf, type Overview, reachEachOther } from './overview.ts'

export interface Loss {
  readonly sites: readonly string[]
  readonly nodes: readonly string[]
  readonly controlPlane: boolean
  /** Sites that lose each other, and keep all other links. */
  readonly cut: readonly string[]
}

export const NO_LOSS: Loss = { sites: [], nodes: [], controlPlane: false, cut: [] }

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
  | 'master-waits'
  | 'needs-fencing'
  | 'recovery-needs-chain'
  | 'cut-off'
  | 'no-side'

export interface ClusterOutcome {
  readonly cluster: ClusterId
  /** `moves`: to the side that the control plane chooses (SP2). `falls-back`: the chain needs the vote of a recovering cluster (RC3). */
  readonly outcome:
    | 'unaffected'
    | 'drops-standby'
    | 'fails-over'
    | 'moves'
    | 'recovers'
    | 'falls-back'
    | 'stops'
    | 'unknown'
  /** The master afterwards. A standby with a longer log wins in its place (EL4). */
  readonly master: NodeId | null
  /** Of a failover: the standbys that have no link with `master`, and win in its place if they claim first (EL4). */
  readonly rivals?: readonly NodeId[]
  /** How long the cluster does not vote; for a recovery, the shortest time. Null: it stops, or nobody knows. */
  readonly silentMs: number | null
  /** Of a recovery with a log at hand: when it ends if the chain stands still. */
  readonly fallbackMs?: number
  readonly reasons: readonly StopReason[]
}

export function isLeft({ node, site, up }: NodeFacts, loss: Loss): boolean {
  return up && !loss.nodes.includes(node) && !loss.sites.includes(site ?? '')
}

export function stayLinked(a: NodeFacts, b: NodeFacts, loss: Loss): boolean {
  return !isCutBetween(a.site, b.site, loss) && reachEachOther(a, b)
}

function isCutBetween(a: string | null, b: string | null, { cut }: Loss): boolean {
  return a !== b && cut.includes(a ?? '') && cut.includes(b ?? '')
}

/** What the cluster does when it loses only its master. */
export function withoutMaster(overview: Overview, facts: ClusterFacts): ClusterOutcome {
  return clusterOutcome(overview, facts, { ...NO_LOSS, nodes: facts.master === null ? [] : [facts.master.node] })
}

export function clusterOutcome(overview: Overview, facts: ClusterFacts, loss: Loss): ClusterOutcome {
  const { cluster, policy, nodes, arbiters } = facts
  const goesOn = (outcome: ClusterOutcome['outcome'], { node }: NodeFacts, silentMs: number): ClusterOutcome => {
    return { cluster, outcome, master: node, silentMs, reasons: [] }
  }
  if (facts.source === 'nobody') return unknown(cluster)
  if (facts.master === null) return stopped(cluster, ['no-master'])
  const left = nodes.filter((node) => isLeft(node, loss))
  const running = left.find(({ role }) => role === 'master')
  if (left.length === 0) return stopped(cluster, ['no-node'])
  const waits = running?.waits
  if (waits !== undefined && waits.kind !== 'recovery' && holdsVote(waits)) return stopped(cluster, ['master-waits'])
  if (!knowsRegistry(facts)) {
    const isWhole = nodes.every((node) => isLeft({ ...node, up: true }, loss))
    const isCalm = isWhole && (overview.split?.state ?? 'continues') === 'continues'
    return running !== undefined && isCalm ? goesOn('unaffected', running, 0) : unknown(cluster)
  }

  const around = (node: NodeFacts | undefined) =>
    left.filter((other) => node === undefined || stayLinked(node, other, loss))
  const losesStandby = (node: NodeFacts | undefined) =>
    nodes.some((other) => other.role === 'standby' && (!around(node).includes(other) || isDeaf(other, node)))
  const hasArbiter = (node: NodeFacts | undefined) =>
    arbiters === null
      ? reachesControlPlane(overview, node, loss)
      : 2 * around(node).filter((other) => arbiters.includes(other.node)).length > arbiters.length
  // Arbiter nodes decide without the control plane (MJ1). RG3: a standby without a height has not reported since the authority started.
  const electable = successors(left, nodes.find(({ role }) => role === 'master')?.site).filter(
    ({ obstacles, height }) =>
      obstacles.every((one) => one === 'restarted' || (one === 'no-session' && (arbiters !== null || height !== null))),
  )
  const standbys = electable.filter((node) => node.role === 'standby' && !hasRestarted(node))
  const restarted = electable.find((node) => node.role === 'standby' && hasRestarted(node))
  const heir = standbys.find(hasArbiter)
  // A master that loses its standby and its arbiter stalls, and is replaced like a lost one.
  const master = heir !== undefined && losesStandby(running) && !hasArbiter(running) ? undefined : running
  const next = master ?? heir ?? standbys[0] ?? restarted ?? electable[0]
  const losesNode = waits?.kind === 'every-node' && nodes.some((node) => node.up && !around(master).includes(node))
  const needsArbiter = master === undefined || losesStandby(master) || losesNode
  const lacksArbiter = needsArbiter && !hasArbiter(next)
  const recovers = next !== undefined && (next.role === 'ordinary' || next === restarted)
  const hasStandby = around(next).some((node) => node !== next && (node.role === 'standby' || electable.includes(node)))
  const reasons = namesOf({
    'no-control-plane': lacksArbiter && arbiters === null,
    'no-majority': lacksArbiter && arbiters !== null,
    frozen: needsArbiter && facts.frozen !== null,
    paused: master === undefined && facts.pause !== null,
    'no-candidate': next === undefined,
    'standby-required': policy.durability === 'required' && !hasStandby,
    'needs-fencing': recovers && (next.waits?.recovery ?? policy.recovery) !== 'automatic',
  })
  if (next === undefined || reasons.length > 0) return stopped(cluster, reasons)
  const switchMs = master === undefined ? Math.max(policy.masterTtlMs, facts.graceMs) : 0
  if (next === restarted) return { ...goesOn('recovers', next, switchMs), fallbackMs: switchMs + policy.recoverAfterMs }
  if (recovers) return goesOn('recovers', next, policy.recoverAfterMs)
  const dropMs = arbiters !== null || hasSession(next) ? patienceMs(policy) : 2 * policy.masterTtlMs
  const drops = losesStandby(next)
  const silentMs = switchMs + (drops ? dropMs : 0)
  if (facts.recovering) {
    const fallback = waits?.fallbackMs === undefined ? {} : { fallbackMs: silentMs + waits.fallbackMs }
    return { ...goesOn('recovers', next, silentMs), ...fallback }
  }
  if (master !== undefined) return goesOn(drops ? 'drops-standby' : 'unaffected', next, silentMs)
  const [, ...rivals] = firstClaimants(standbys.filter(hasArbiter), (a, b) => stayLinked(a, b, loss))
  return {
    ...goesOn('fails-over', next, silentMs),
    ...(rivals.length > 0 && { rivals: rivals.map(({ node }) => node) }),
  }
}

/** A silent link stays open for some seconds, but the master already waits for this standby. */
function isDeaf({ health }: NodeFacts, to: NodeFacts | undefined): boolean {
  return to?.role === 'master' && health.some(({ code }) => code === 'not-following')
}

/** RG12: any linked node with a session carries a request. The control plane shares the fate of its site. */
function reachesControlPlane(overview: Overview, from: NodeFacts | undefined, loss: Loss): boolean {
  const { controlPlaneUp, controlPlaneSite: site = null, clusters } = overview
  if (!controlPlaneUp || loss.controlPlane || loss.sites.includes(site ?? '')) return false
  const carries = (node: NodeFacts) =>
    isLeft(node, loss) &&
    hasSession(node) &&
    !isCutBetween(node.site, site, loss) &&
    (from === undefined || stayLinked(from, node, loss))
  return clusters.some(({ nodes }) => nodes.some(carries))
}

function hasRestarted({ obstacles }: NodeFacts): boolean {
  return obstacles.includes('restarted')
}

function hasSession({ obstacles }: NodeFacts): boolean {
  return !obstacles.includes('no-session')
}

export function stopped(cluster: ClusterId, reasons: readonly StopReason[]): ClusterOutcome {
  return { cluster, outcome: 'stops', master: null, silentMs: null, reasons }
}

export function unknown(cluster: ClusterId): ClusterOutcome {
  return { ...stopped(cluster, []), outcome: 'unknown' }
}
