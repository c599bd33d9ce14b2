/** SP4: how fast this node and the others of its cluster are. Every node finds by itself which of them are slow. */

import { pauseAfter } from '../../../base/backoff.ts'
import type { ClusterId, Instant, NodeId } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { faultsTolerated } from '../../../base/quorum.ts'
import type { SpeedMessage } from '../../../formats/peer-messages.ts'
import type { Speed, SpeedPart } from '../../../formats/speed.ts'
import { SPEED_PARTS, UNTOLD_SPEED } from '../../../formats/speed.ts'
import { siteOf } from '../../mastership/election/candidates.ts'
import { describeSlowness, PARTS, slownessOf } from '../../mastership/placement/slow.ts'
import type { CurrentStep } from '../current-step.ts'
import { sendTo, setPeers } from '../current-step.ts'
import type { Measured } from '../io.ts'
import type { NodeState } from '../state.ts'
import { isLeading } from '../state.ts'
import { votersNow } from '../voters.ts'
import { ackTimeOf } from './ack-times.ts'
import { linkedMasters } from './masters.ts'
import type { SlowNode, Speeds } from './types.ts'

/** A figure is the median of so many measurements. */
const MEASUREMENTS = 5
/** A second without slowness makes up for this part of a slow one. So a fault that comes and goes adds up. */
const FORGIVEN = 0.25

export function hearSpeed(step: CurrentStep, from: NodeId, { speed, masters }: SpeedMessage): void {
  const { speeds } = step.state.peers
  const told = new Map(speeds.told).set(from, { speed, masters, at: step.context.now })
  setPeers(step, { speeds: { ...speeds, told } })
}

export function noteMeasured(step: CurrentStep, input: Measured, hasLateVotes: () => boolean): void {
  const { state } = step
  const { now } = step.context
  const { node, cluster } = state.config.election
  const { speeds, links } = state.peers
  const measured = [...speeds.measured, speedOf(state, input)].slice(-MEASUREMENTS)
  const own = { speed: medians(measured), masters: linkedMasters(state).length }
  for (const [peer, of] of links) if (of === cluster) sendTo(step, peer, { t: 'speed', ...own })
  const told = new Map([...speeds.told].filter(([peer]) => links.has(peer))).set(node, { ...own, at: now })
  const slow = findSlow(state, told, now, hasLateVotes)
  const losses = new Map([...(speeds.losses ?? [])].filter(([, { at }]) => now - at < LIMITS.homeForgetMs))
  for (const [peer, one] of slow) {
    const isNew = one.part === 'log' && hasLasted(one) && lastingSlowness(state, peer) === null
    if (isNew) losses.set(peer, { times: (losses.get(peer)?.times ?? 0) + 1, at: now })
  }
  setPeers(step, { speeds: { measured, told, slow, losses } })
}

/** Why this node has lost its claim to be master or standby; null if it has not. */
export function lastingSlowness({ peers }: NodeState, node: NodeId): SlowNode | null {
  const slow = peers.speeds.slow.get(node)
  return slow !== undefined && hasLasted(slow) ? slow : null
}

/** Why this node was slow at the last look; null if it was not. */
export function slownessNow({ peers: { speeds }, config }: NodeState, node: NodeId): SlowNode | null {
  const slow = speeds.slow.get(node)
  return slow !== undefined && slow.seenAt === speeds.told.get(config.election.node)?.at ? slow : null
}

/** Why this node is slow now, or has lost its place for that; null if neither holds. */
function countedSlowness(state: NodeState, node: NodeId): SlowNode | null {
  return slownessNow(state, node) ?? lastingSlowness(state, node)
}

export function countsAsSlow(state: NodeState, node: NodeId): boolean {
  return countedSlowness(state, node) !== null
}

/** FL7: whether this node is slow for a node at its own site too. */
export function answersSlowly(state: NodeState, node: NodeId): boolean {
  const slow = countedSlowness(state, node)
  return slow !== null && PARTS[slow.part].delaysAnswers
}

function hasLasted({ part, forMs }: SlowNode): boolean {
  return forMs >= PARTS[part].lastsMs
}

/** Of the slow nodes, an alert names this one, and on a master all. */
export function explainSlow(state: NodeState): { readonly why: string; readonly nodes: readonly NodeId[] } | null {
  const named = [...state.peers.speeds.slow].filter(
    ([node, slow]) =>
      (node === state.config.election.node || isLeading(state)) &&
      (hasLasted(slow) || (slow.forMs >= LIMITS.slowAlertMs && slownessNow(state, node) !== null)),
  )
  const why = named.map(([node, slow]) => describeSlowness(node, slow)).join('. ')
  return named.length === 0 ? null : { why, nodes: named.map(([node]) => node) }
}

/**
 * A node that has lost its place counts as slow for a while longer, also when it is not heard. It then starts just below the limit, not at zero: a fault may
 * show only in the work of a standby.
 */
function findSlow(state: NodeState, told: Speeds['told'], now: Instant, hasLateVotes: () => boolean): Speeds['slow'] {
  const { election, peers } = state
  const { config, own } = election
  const nodes = [config.node, ...election.peers.keys()].flatMap((node) => {
    const said = told.get(node)
    const isHeard = said === undefined ? peers.links.has(node) : now - said.at < MEASUREMENTS * LIMITS.measureEveryMs
    const speed = { ...(said?.speed ?? UNTOLD_SPEED), log: ackTimeOf(state, node, now) }
    return isHeard ? [{ node, site: siteOf(election, node), speed }] : []
  })
  const by = {
    heartbeatMs: config.heartbeatMs,
    master: own?.node ?? null,
    mastersSite: own === null ? null : siteOf(election, own.node),
    hasOthers: votersNow(state).some((voter) => voter !== config.cluster),
    hasLateVotes,
  }
  const before = peers.speeds.slow
  const slow = new Map<NodeId, SlowNode>()
  for (const [node, one] of before) {
    // An idle line looks good, so the wait doubles with each loss.
    const forgetMs =
      one.part === 'log'
        ? pauseAfter(peers.speeds.losses?.get(node)?.times ?? 1, LIMITS.failureWait)
        : LIMITS.slowForgetMs
    const isKept = hasLasted(one) && now - one.seenAt < forgetMs
    const forMs = isKept ? one.forMs : Math.min(one.forMs, PARTS[one.part].lastsMs) - FORGIVEN * LIMITS.measureEveryMs
    if (forMs >= 0) slow.set(node, { ...one, forMs })
  }
  for (const one of nodes) {
    const slowness = slownessOf(one, nodes, by)
    if (slowness === null) continue
    const known = before.get(one.node)
    // No write waits for an ordinary node, so under load it may lag.
    if (slowness.part === 'log' && known === undefined && !election.view?.syncSet.includes(one.node)) continue
    const forMs = known === undefined ? 0 : known.forMs + LIMITS.measureEveryMs
    // A figure near the limit must not change the standby again and again.
    slow.set(one.node, { ...slowness, isSevere: known?.isSevere === true || slowness.isSevere, forMs, seenAt: now })
  }
  return slow
}

function speedOf(state: NodeState, { diskMs, processorMs, roundTripsMs, isSignerSlow }: Measured): Speed {
  const { own } = state.election
  return {
    disk: diskMs,
    processor: processorMs,
    members: roundTripToMembers(state, roundTripsMs),
    master: own === null ? null : (roundTripsMs.get(own.node) ?? null),
    engine: isSignerSlow ? LIMITS.slowEngine : 0,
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
