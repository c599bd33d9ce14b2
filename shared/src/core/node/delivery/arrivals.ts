/** PL1: a master times the votes of the other members against its own, and tells the nodes of a member whose votes are late. */

import { type ClusterId, type Height, type Instant, type NodeId, type Round, sameToken } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { faultsTolerated } from '../../../base/quorum.ts'
import type { Vote } from '../../../formats/votes/messages.ts'
import { proposer } from '../../chain/consensus/proposer.ts'
import { allVotes } from '../../chain/consensus/vote-keeper.ts'
import { type CurrentStep, sendTo, setDelivery } from '../current-step.ts'
import type { Measured } from '../io.ts'
import { longestDelayMs } from '../peers/extension.ts'
import { linkedMasters, votingMasters } from '../peers/masters.ts'
import { tellResult } from '../results/other-than-master.ts'
import { isLeading, type NodeState, tipHeight } from '../state.ts'
import { otherVotersBut, votersNow } from '../voters.ts'
import type { Arrivals, Awaited } from './types.ts'

/** A fast chain is only sampled. */
const TIME_EVERY_MS = 100
/** The figure is the mean of the last waits without the longest in a member's own turns and in the others, so that a few lost packets or a stall do not show. */
const WAITS = { kept: 16, leftOut: 2 }
/** A wait stands out if it is so many times that for the quickest member, the lateness of this process, and the best line to that member. */
const STANDS_OUT = { ofOthers: LIMITS.slowFactor, ofOwn: 20, ofLine: 3 }

/** This master has sent a vote. */
export function timeVotes(step: CurrentStep, { height, round, type, block }: Vote): void {
  const { consensus, delivery, peers } = step.state
  const { now } = step.context
  // FL10: in a skipped turn, a late member sends this prevote right behind its last vote, so it looks punctual. The precommit is timed instead.
  if (type === 'prevote' && round === 0 && block === null) return
  if (now - delivery.timedAt < TIME_EVERY_MS || consensus.kind !== 'running' || consensus.height !== height) return
  const awaited = {
    height,
    round,
    type,
    proposer: proposer(consensus.setting.roster.clusters, height, round),
    opener: proposer(consensus.setting.roster.clusters, height, 0 as Round),
    since: now,
  }
  const voted = new Set(allVotes(consensus.votes).flatMap((vote) => (isBefore(vote, awaited) ? [] : vote.cluster)))
  const arrivals = new Map<ClusterId, Arrivals>()
  for (const { cluster, node, generation, epoch } of votingMasters(step.state)) {
    const known = delivery.arrivals.get(cluster) ?? {
      token: { generation, epoch },
      awaited: null,
      waits: [],
      isFresh: false,
    }
    const isAhead = voted.has(cluster) || (peers.heights.get(node) ?? 0) >= height
    const waiting = { ...known, awaited: stillAwaited(known, height) ?? awaited }
    arrivals.set(cluster, isAhead ? ended(cluster, waiting, waiting.awaited, node, now) : waiting)
  }
  setDelivery(step, { arrivals, timedAt: now })
}

/** A vote of another cluster has arrived. */
export function noteArrival(step: CurrentStep, from: NodeId, vote: Vote): void {
  const { cluster, height, round, type } = vote
  const { arrivals } = step.state.delivery
  const { now } = step.context
  const known = arrivals.get(cluster)
  if (known === undefined) return
  const awaited = stillAwaited(known, height)
  const set = (next: Arrivals) => setDelivery(step, { arrivals: new Map(arrivals).set(cluster, next) })
  if (awaited === null) {
    if (lacksBlockOf(step.state, vote))
      set({ ...known, awaited: { height, round, type, proposer: cluster, opener: cluster, since: now } })
    return
  }
  if (!isBefore(vote, awaited) && !lacksBlockOf(step.state, vote)) set(ended(cluster, known, awaited, from, now))
}

function isBefore({ height, round, type }: Vote, awaited: Awaited): boolean {
  if (height !== awaited.height) return height < awaited.height
  return round === awaited.round ? type === 'prevote' && awaited.type === 'precommit' : round < awaited.round
}

/** A member that learns of a decision first sends no precommit for it. */
function stillAwaited({ awaited }: Arrivals, height: Height): Awaited | null {
  return awaited?.type === 'precommit' && awaited.height < height ? null : awaited
}

/** On a narrow line, the prevote of a proposer overtakes its block. The wait then lasts until this master can prevote too. */
function lacksBlockOf({ consensus }: NodeState, { cluster, height, round, type }: Vote): boolean {
  if (type !== 'prevote' || consensus.kind !== 'running' || consensus.progress.step !== 'propose') return false
  const isPresent = consensus.height === height && consensus.round === round
  return isPresent && proposer(consensus.setting.roster.clusters, height, round) === cluster
}

function ended(
  cluster: ClusterId,
  { token, waits }: Arrivals,
  { since, type, proposer, opener }: Awaited,
  from: NodeId,
  now: Instant,
): Arrivals {
  const ms = now - since
  // A proposer is ahead in its own turn, and so is the precommit of a member whose prevote was awaited. That says nothing of its line.
  const isTold = (proposer !== cluster && type === 'prevote') || ms >= LIMITS.slowLeastMs
  return {
    token,
    awaited: null,
    waits: isTold ? [...waits.slice(1 - WAITS.kept), { ms, from, type, proposer, opener }] : waits,
    isFresh: true,
  }
}

/** A proposer can send its block late to one member, whose vote is then truly late. So the turns of as many others as may lie are left out. */
function countedWaits(cluster: ClusterId, waits: Arrivals['waits'], liars: number): readonly number[] {
  const turns = Map.groupBy(waits, (wait) => wait.opener)
  const total = (of: ClusterId) => sum(turns.get(of)!.map(({ ms }) => ms))
  const others = [...turns.keys()].filter((one) => one !== cluster)
  const suspects = others.sort((a, b) => total(b) - total(a)).slice(0, liars)
  const counted = waits.filter(({ opener }) => !suspects.includes(opener))
  const kinds = Map.groupBy(counted, ({ opener }) => opener === cluster).values()
  return [...kinds].flatMap((kind) =>
    kind
      .map(({ ms }) => ms)
      .sort((a, b) => b - a)
      .slice(WAITS.leftOut),
  )
}

function sum(figures: readonly number[]): number {
  return figures.reduce((all, one) => all + one, 0)
}

/** Called at each look. While the chain stands, every member is told, because it may stand for a wrong result. */
export function tellLateVotes(step: CurrentStep, { usualTrips }: Measured): void {
  const { state } = step
  const { now } = step.context
  const { consensus, heights, chain, delivery, peers } = state
  if (delivery.arrivals.size === 0) return
  const present = isLeading(state) ? ofPresentMasters(state, now) : []
  const arrivals = present.map(([cluster, one]) => [cluster, asDirect(state, cluster, one, usualTrips)] as const)
  setDelivery(step, { arrivals: new Map(arrivals.map(([cluster, one]) => [cluster, { ...one, isFresh: false }])) })
  const liars = possibleLiars(state)
  const figures = arrivals.map(([cluster, one]) => ({
    cluster,
    token: one.token,
    ...figureOf(state, cluster, one, liars, now),
  }))
  const stands = consensus.kind === 'running' && now - heights.heightSince >= LIMITS.missedVoteMs
  // Over its own slow line, every vote is late.
  const hasSlowLine = peers.speeds.slow.get(state.config.election.node)?.part === 'members'
  // If each height waits for a late member, the others also begin their own turns late.
  const isEachNeeded = faultsTolerated(votersNow(state).length) === 0
  // A standby that has started since does not know this result.
  if (stands && isLeading(state)) tellResult(step, tipHeight(state), chain.tip.result)
  for (const { cluster, token, lateMs, isFresh } of figures) {
    if (lateMs < LIMITS.slowLeastMs && !stands) continue
    const others = arrivals.flatMap(([other, one]) =>
      other === cluster
        ? []
        : figureOf(state, other, without(isEachNeeded ? [cluster, other] : [cluster], one), liars, now).lateMs,
    )
    const usualMs = STANDS_OUT.ofOthers * (others.length === 0 ? 0 : Math.min(...others))
    // If the lines to all nodes of that member are bad, another master there would be as late.
    const trips = [...peers.links].flatMap(([peer, of]) => (of === cluster ? (usualTrips.get(peer)?.meanMs ?? 0) : []))
    const standsOut =
      isFresh &&
      !hasSlowLine &&
      lateMs >= Math.max(usualMs, STANDS_OUT.ofLine * Math.min(...trips), STANDS_OUT.ofOwn * heights.lateMs)
    const seen = {
      t: 'votesSeen',
      about: token,
      lateMs,
      standsOut,
      height: tipHeight(state),
      result: chain.tip.result,
    } as const
    for (const [peer, of] of peers.links) if (of === cluster) sendTo(step, peer, seen)
  }
}

/**
 * GU2: a vote that a standby has passed on hides the line of its master, which still delays all else. So the time that it has saved is added, at the first
 * look after the wait.
 */
function asDirect(state: NodeState, cluster: ClusterId, arrivals: Arrivals, trips: Measured['usualTrips']): Arrivals {
  const masterMs = trips.get(state.peers.masterships.get(cluster)!.node)?.lastingMs ?? 0
  const savedMs = (from: NodeId | null) =>
    from !== null && state.peers.links.get(from) === cluster
      ? Math.max(0, masterMs - (trips.get(from)?.lastingMs ?? masterMs)) / 2
      : 0
  return {
    ...arrivals,
    waits: arrivals.waits.map((wait) => ({ ...wait, ms: wait.ms + savedMs(wait.from), from: null })),
  }
}

/** A late member also holds up the others: their precommits, and their prevotes in the turns of these proposers. */
function without(proposers: readonly ClusterId[], arrivals: Arrivals): Arrivals {
  const isFree = ({ type, proposer }: Pick<Awaited, 'type' | 'proposer'>) =>
    type === 'prevote' && !proposers.includes(proposer)
  const { awaited, waits } = arrivals
  return { ...arrivals, awaited: awaited !== null && isFree(awaited) ? awaited : null, waits: waits.filter(isFree) }
}

/** A new master begins without the waits for its predecessor, and a stall of this process is no wait. */
function ofPresentMasters(state: NodeState, now: Instant): readonly (readonly [ClusterId, Arrivals])[] {
  return votingMasters(state).flatMap(({ cluster, generation, epoch }): (readonly [ClusterId, Arrivals])[] => {
    const known = state.delivery.arrivals.get(cluster)
    if (known === undefined) return []
    const token = { generation, epoch }
    const { awaited } = known
    if (sameToken(token, known.token) && (awaited?.since ?? now) >= state.election.awakeSince) return [[cluster, known]]
    return [[cluster, { token, awaited: awaited && { ...awaited, since: now }, waits: [], isFresh: false }] as const]
  })
}

/**
 * How many proposers may hold up a member on purpose. All waits of a height have one opener, so none would count while that height keeps failing. Each member
 * without a link, or without a vote in this round or the one before, then counts as one of the f faults.
 */
function possibleLiars(state: NodeState): number {
  const { consensus } = state
  const f = faultsTolerated(votersNow(state).length)
  if (consensus.kind !== 'running' || consensus.round <= f) return f
  const recent = allVotes(consensus.votes).filter(
    ({ round }) => round === consensus.round || round === consensus.round - 1,
  )
  const voted = new Set(recent.map(({ cluster }) => cluster))
  const active = linkedMasters(state).flatMap(({ cluster }) => (voted.has(cluster) ? cluster : []))
  return Math.max(0, f - otherVotersBut(state, new Set(active)).length)
}

/** A vote that is still missing counts for as long as the chain has waited for it, or has gone on without it. The time of an idle chain does not count. */
function figureOf(
  state: NodeState,
  cluster: ClusterId,
  { awaited, waits, isFresh }: Arrivals,
  liars: number,
  now: Instant,
) {
  const { consensus, delivery } = state
  const counted = countedWaits(cluster, waits, liars)
  const meanMs = sum(counted) / Math.max(1, counted.length)
  const isWaiting = consensus.kind === 'running' && consensus.height === awaited?.height
  const openMs = awaited === null ? 0 : (isWaiting ? now : delivery.timedAt) - awaited.since
  const heldMs = liars === 0 || awaited === null ? 0 : longestHoldMs(cluster, awaited)
  const isMissing = openMs >= heldMs + LIMITS.missedVoteMs
  return { lateMs: Math.round(Math.max(meanMs, isMissing ? openMs : 0)), isFresh: isFresh || isMissing }
}

/** FL3: a liar can keep a member waiting for a block, except in the first round of that member's own height, and then for a prevote. */
function longestHoldMs(cluster: ClusterId, { opener, type, round }: Awaited): number {
  const waits = Number(opener !== cluster || round > 0) + Number(type === 'precommit')
  return waits * longestDelayMs(round)
}
