/** SP4: how fast this node and the others of its cluster are. Every node finds by itself which of them are slow. */

import type { ClusterId, Instant, NodeId } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { faultsTolerated } from '../../../base/quorum.ts'
import type { SpeedMessage } from '../../../formats/peer-messages.ts'
import type { Speed, SpeedPart } from '../../../formats/speed.ts'
import { SPEED_PARTS, UNTOLD_SPEED } from '../../../formats/speed.ts'
import { siteOf } from '../../mastership/election/candidates.ts'
import { isBelow } from '../../mastership/placement/single-move.ts'
import { describeSlowness, PARTS, slownessOf } from '../../mastership/placement/slow.ts'
import type { CurrentStep } from '../current-step.ts'
import { sendTo, setPeers } from '../current-step.ts'
import type { NodeInput } from '../io.ts'
import type { NodeState } from '../state.ts'
import { isLeading } from '../state.ts'
import { votersNow } from '../voters.ts'
import { saidBy } from './fitness.ts'
import { linkedMasters } from './masters.ts'
import type { SlowNode, Speeds } from './types.ts'

type Measured = Extract<NodeInput, { readonly kind: 'measured' }>

/** A figure is the median of so many measurements. */
const MEASUREMENTS = 5

export function hearSpeed(step: CurrentStep, from: NodeId, { speed, masters }: SpeedMessage): void {
  const { speeds } = step.state.peers
  const told = new Map(speeds.told).set(from, { speed, masters, at: step.context.now })
  setPeers(step, { speeds: { ...speeds, told } })
}

export function noteMeasured(step: CurrentStep, input: Measured): void {
  const { state } = step
  const { now } = step.context
  const { node, cluster } = state.config.election
  const { speeds, links } = state.peers
  const measured = [...speeds.measured, speedOf(state, input)].slice(-MEASUREMENTS)
  const own = { speed: medians(measured), masters: linkedMasters(state).length }
  for (const [peer, of] of links) if (of === cluster) sendTo(step, peer, { t: 'speed', ...own })
  const told = new Map([...speeds.told].filter(([peer]) => links.has(peer))).set(node, { ...own, at: now })
  setPeers(step, { speeds: { measured, told, slow: findSlow(state, told, now) } })
}

/** Why this node has lost its claim to be master or standby; null if it has not. */
export function lastingSlowness({ peers }: NodeState, node: NodeId): SlowNode | null {
  const slow = peers.speeds.slow.get(node)
  return slow !== undefined && hasLasted(slow) ? slow : null
}

/** Whether that node, as master in place of this one, would be as fit, reach as many masters, and not be slow. */
export function wouldDoNoWorse(state: NodeState, node: NodeId): boolean {
  const { speeds, told } = state.peers
  const reaches = (speeds.told.get(node)?.masters ?? Number.POSITIVE_INFINITY) >= linkedMasters(state).length
  return reaches && !speeds.slow.has(node) && !isBelow(saidBy(state, node).fitness, told.fitness)
}

function hasLasted({ part, since, seenAt }: SlowNode): boolean {
  return seenAt - since >= PARTS[part].lastsMs
}

/** Of the slow nodes, an alert names this one, and on a master all. */
export function explainSlow(state: NodeState): string | null {
  const named = [...state.peers.speeds.slow].filter(
    ([node, slow]) =>
      (node === state.config.election.node || isLeading(state)) &&
      (hasLasted(slow) || slow.seenAt - slow.since >= LIMITS.slowAlertMs),
  )
  return named.map(([node, slow]) => describeSlowness(node, slow)).join('. ') || null
}

/** A node that has lost its place counts as slow for a while longer, also when it is not heard. */
function findSlow(state: NodeState, told: Speeds['told'], now: Instant): Speeds['slow'] {
  const { election, peers } = state
  const { config, own } = election
  const nodes = [config.node, ...election.peers.keys()].flatMap((node) => {
    const said = told.get(node)
    const isHeard = said === undefined ? peers.links.has(node) : now - said.at < MEASUREMENTS * LIMITS.measureEveryMs
    return isHeard ? [{ node, site: siteOf(election, node), speed: said?.speed ?? UNTOLD_SPEED }] : []
  })
  const by = {
    heartbeatMs: config.heartbeatMs,
    master: own?.node ?? null,
    mastersSite: own === null ? null : siteOf(election, own.node),
    hasOthers: votersNow(state).some((voter) => voter !== config.cluster),
  }
  const before = peers.speeds.slow
  const slow = new Map([...before].filter(([, one]) => hasLasted(one) && now - one.seenAt < LIMITS.slowForgetMs))
  for (const one of nodes) {
    const slowness = slownessOf(one, nodes, by)
    if (slowness === null) continue
    const { since = now, isSevere = false } = before.get(one.node) ?? {}
    // A figure near the limit must not change the standby again and again.
    slow.set(one.node, { ...slowness, isSevere: isSevere || slowness.isSevere, since, seenAt: now })
  }
  return slow
}

function speedOf(state: NodeState, { diskMs, processorMs, roundTripsMs, missedBlocks }: Measured): Speed {
  const { own } = state.election
  return {
    disk: diskMs,
    processor: processorMs,
    members: roundTripToMembers(state, roundTripsMs),
    master: own === null ? null : (roundTripsMs.get(own.node) ?? null),
    engine: missedBlocks,
  }
}

/** The round trip to the nearest voter, leaving out as many near ones as may lie. So liars that answer early or late cannot choose the figure (SP3). */
function roundTripToMembers(state: NodeState, roundTripsMs: Measured['roundTripsMs']): number | null {
  const { cluster } = state.config.election
  const voters = votersNow(state)
  const others = voters.filter((voter) => voter !== cluster)
  const nearest = (of: ClusterId) =>
    Math.min(...[...roundTripsMs].flatMap(([node, ms]) => (state.peers.links.get(node) === of ? [ms] : [])))
  const sorted = (others.length > 0 ? others : [cluster]).map(nearest).filter(Number.isFinite)
  return sorted.sort((a, b) => a - b)[faultsTolerated(voters.length)] ?? null
}

function medians(measured: readonly Speed[]): Speed {
  const median = (part: SpeedPart) => {
    const figures = measured.flatMap((speed) => speed[part] ?? []).sort((a, b) => a - b)
    return 2 * figures.length > MEASUREMENTS ? Math.ceil(figures[(figures.length - 1) >> 1]!) : null
  }
  return Object.fromEntries(SPEED_PARTS.map((part) => [part, median(part)])) as Speed
}
