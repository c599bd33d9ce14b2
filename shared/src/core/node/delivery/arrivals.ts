/** PL1: a master times the prevotes of the other members against its own, and tells the nodes of a member whose votes are late. */
import { type ClusterId, type Instant, sameToken } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { faultsTolerated } from '../../../base/quorum.ts'
import type { Vote } from '../../../formats/votes/messages.ts'
import { proposer } from '../../chain/consensus/proposer.ts'
import { allVotes } from '../../chain/consensus/vote-keeper.ts'
import { type CurrentStep, sendTo, setDelivery } from '../current-step.ts'
import { votingMasters } from '../peers/masters.ts'
import { isLeading, type NodeState, tipHeight } from '../state.ts'
import { votersNow } from '../voters.ts'
import type { Arrivals, Awaited } from './types.ts'

/** A fast chain is only sampled. */
const TIME_EVERY_MS = 100
/** The figure is the mean of the last waits without the longest, so that a lost packet or one stall does not show. */
const WAITS = { kept: 16, leftOut: 2 }
/** A wait stands out if it is so many times that for the quickest member, and so many times the lateness of this process. */
const STANDS_OUT = { ofOthers: LIMITS.slowFactor, ofOwn: 20 }

/** This master has sent a prevote. */
export function timeVotes(step: CurrentStep, { height, round }: Vote): void {
  const { consensus, delivery, peers } = step.state
  const { now } = step.context
  if (now - delivery.timedAt < TIME_EVERY_MS || consensus.kind !== 'running' || consensus.height !== height) return
  const voted = new Set(allVotes(consensus.votes).flatMap((vote) => (vote.round >= round ? vote.cluster : [])))
  const awaited = { height, round, proposer: proposer(consensus.setting.roster.clusters, height, round), since: now }
  const arrivals = new Map<ClusterId, Arrivals>()
  for (const { cluster, node, generation, epoch } of votingMasters(step.state)) {
    const known = delivery.arrivals.get(cluster) ?? {
      token: { generation, epoch },
      awaited: null,
      waits: [],
      isFresh: false,
    }
    const isAhead = voted.has(cluster) || (peers.heights.get(node) ?? 0) >= height
    const waiting = { ...known, awaited: known.awaited ?? awaited }
    arrivals.set(cluster, isAhead ? ended(cluster, waiting, waiting.awaited, now) : waiting)
  }
  setDelivery(step, { arrivals, timedAt: now })
}

/** A vote of another cluster has arrived. */
export function noteArrival(step: CurrentStep, { cluster, height, round }: Vote): void {
  const { arrivals } = step.state.delivery
  const known = arrivals.get(cluster)
  const awaited = known?.awaited ?? null
  if (awaited === null || height < awaited.height || (height === awaited.height && round < awaited.round)) return
  setDelivery(step, { arrivals: new Map(arrivals).set(cluster, ended(cluster, known!, awaited, step.context.now)) })
}

function ended(cluster: ClusterId, { token, waits }: Arrivals, { since, proposer }: Awaited, now: Instant): Arrivals {
  // The vote of a proposer travels with its block, so it is never late against that of this master.
  if (proposer === cluster) return { token, awaited: null, waits, isFresh: true }
  return { token, awaited: null, waits: [...waits.slice(1 - WAITS.kept), { ms: now - since, proposer }], isFresh: true }
}

/** A proposer can send its block late to one member, whose vote is then truly late. So the turns of as many proposers as may lie are left out. */
function countedWaits(waits: Arrivals['waits'], liars: number): readonly number[] {
  const turns = [...Map.groupBy(waits, (wait) => wait.proposer).values()].map((own) => own.map(({ ms }) => ms))
  const honest = turns.sort((a, b) => sum(b) - sum(a)).slice(liars)
  return honest
    .flat()
    .sort((a, b) => b - a)
    .slice(WAITS.leftOut)
}

function sum(figures: readonly number[]): number {
  return figures.reduce((all, one) => all + one, 0)
}

/** Called at each look. While the chain stands, every member is told, because it may stand for a wrong result. */
export function tellLateVotes(step: CurrentStep): void {
  const { state } = step
  const { now } = step.context
  const { consensus, heights, chain, delivery, peers } = state
  if (delivery.arrivals.size === 0) return
  const arrivals = isLeading(state) ? ofPresentMasters(state, now) : []
  setDelivery(step, { arrivals: new Map(arrivals.map(([cluster, one]) => [cluster, { ...one, isFresh: false }])) })
  const figures = arrivals.map(([cluster, one]) => ({ cluster, token: one.token, ...figureOf(state, one, now) }))
  const stands = consensus.kind === 'running' && now - heights.heightSince >= LIMITS.missedVoteMs
  for (const { cluster, token, lateMs, isFresh } of figures) {
    if (lateMs < LIMITS.slowLeastMs && !stands) continue
    const others = figures.flatMap((other) => (other.cluster === cluster ? [] : other.lateMs))
    const usualMs = STANDS_OUT.ofOthers * (others.length === 0 ? 0 : Math.min(...others))
    const standsOut = isFresh && lateMs >= Math.max(usualMs, STANDS_OUT.ofOwn * heights.lateMs)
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

/** A vote that is still missing counts for as long as the chain has waited for it, or has gone on without it. The time of an idle chain does not count. */
function figureOf(state: NodeState, { awaited, waits, isFresh }: Arrivals, now: Instant) {
  const { consensus, delivery } = state
  const counted = countedWaits(waits, faultsTolerated(votersNow(state).length))
  const meanMs = sum(counted) / Math.max(1, counted.length)
  const isWaiting = consensus.kind === 'running' && consensus.height === awaited?.height
  const openMs = awaited === null ? 0 : (isWaiting ? now : delivery.timedAt) - awaited.since
  const isMissing = openMs >= LIMITS.missedVoteMs
  return { lateMs: Math.round(Math.max(meanMs, isMissing ? openMs : 0)), isFresh: isFresh || isMissing }
}
