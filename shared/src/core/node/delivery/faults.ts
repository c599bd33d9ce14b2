/** PL1: what a standby finds wrong with the work of its master in Baton's own chain. */
import { type Instant, type NodeId, sameToken } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { faultsTolerated } from '../../../base/quorum.ts'
import type { DeliveryError } from '../../../formats/node-errors.ts'
import type { VotesSeen } from '../../../formats/peer-messages.ts'
import { isUnheard } from '../../mastership/election/detection.ts'
import { isUnfit } from '../../mastership/placement/single-move.ts'
import { describeSlowness } from '../../mastership/placement/slow.ts'
import { saidBy } from '../peers/fitness.ts'
import { linkedMasters } from '../peers/masters.ts'
import { countsAsSlow, slownessNow } from '../peers/speed.ts'
import { differsFromMasterAt } from '../results/other-than-master.ts'
import { type NodeState, tipHeight } from '../state.ts'
import { isVoter, votersNow } from '../voters.ts'
import { fresh } from './told.ts'

export interface Fault {
  readonly error: DeliveryError
  readonly why: string
}

/** A master that lacks so many blocks does not follow its chain. */
export const BLOCKS_BEHIND = 3

/** No vote waits for more commits or round trips of a standby. */
const COMMITS_OF_VOTE = 10

/** What the masters of the other voters say of this cluster's master. */
export interface Testimony {
  readonly words: readonly Omit<VotesSeen, 't'>[]
  /** So many of them must say the same: more than may lie, and two if there are two. */
  readonly needed: number
  /** Too few masters could say anything. */
  readonly isMissing: boolean
}

export function testimonyOf(state: NodeState, now: Instant): Testimony {
  const voters = votersNow(state).length
  const needed = Math.max(faultsTolerated(voters) + 1, Math.min(2, voters - 1))
  const able = linkedMasters(state)
  const seen = fresh(state.delivery.seen, now)
  const words = able
    .flatMap(({ node }) => seen.get(node) ?? [])
    .filter(({ about }) => sameToken(about, state.guard.token))
  return { words, needed, isMissing: able.length < needed || !isVoter(state) }
}

/** Whether the votes of this member are later than those of the others. */
export function hasLateVotes(state: NodeState, now: Instant): boolean {
  return vouched(testimonyOf(state, now), ({ lateMs, standsOut }) => (standsOut ? lateMs : 0)) >= LIMITS.lateVoteMs
}

/** How many blocks the other members are ahead of this node. */
export function gapOf(state: NodeState, testimony: Testimony): number {
  return Math.max(0, vouched(testimony, ({ height }) => height) - tipHeight(state))
}

/** The master has another result than this node, and the chain or the other members confirm that of this node. */
export function wrongResult(state: NodeState, master: NodeId, { words, needed }: Testimony): Fault | null {
  const height = differsFromMasterAt(state)
  if (height === null) return null
  const { tip } = state.chain
  const waiting = words.filter((word) => word.height === tip.height)
  // Other masters may be wrong too. While enough of them wait at this height, the word of one is worth a trial.
  const isConfirmed = waiting.length >= needed && waiting.some((word) => word.result === tip.result)
  if (tip.height <= height && !isConfirmed) return null
  return { error: 'result-mismatch', why: `${master} has another result at height ${height} than the other members` }
}

/** @param isCatchingUp the cluster is nearer to the others than at the last look */
export function lateVotes(
  state: NodeState,
  master: NodeId,
  testimony: Testimony,
  { now, isCatchingUp }: { readonly now: Instant; readonly isCatchingUp: boolean },
): Fault | null {
  const { election, config } = state
  // SP2 replaces a master that says itself that it cannot vote. An engine goes on without this network.
  const { fitness, ability } = saidBy(state, master)
  if ((isUnfit(fitness) || ability !== 'yes') && config.engine !== true) return null
  const slow = slownessNow(state, master)
  const cause = slow === null ? '' : `; ${describeSlowness(master, slow)}`
  const lateMs = vouched(testimony, (word) => word.lateMs)
  // The master waits for its standbys, so a slow or silent one makes its votes late, too.
  const explainedMs = (node: NodeId) =>
    COMMITS_OF_VOTE * (countsAsSlow(state, node) ? state.peers.speeds.slow.get(node)!.figure : 0)
  const isHeldUp = (node: NodeId) => node !== master && (isUnheard(election, node, now) || explainedMs(node) > lateMs)
  if (isCatchingUp || (slow === null && election.view?.syncSet.some(isHeldUp) === true)) return null

  const clearMs = vouched(testimony, ({ lateMs, standsOut }) => (standsOut ? lateMs : 0))
  const isClear = clearMs >= Math.max(LIMITS.lateVoteMs, LIMITS.slowFactor * ownWayMs(state))
  if (isClear && clearMs >= Math.max(LIMITS.missedVoteMs, election.config.suspectAfterMs)) {
    const gap = gapOf(state, testimony)
    return gap >= BLOCKS_BEHIND
      ? { error: 'behind', why: `${master} is ${gap} blocks behind the other members${cause}` }
      : { error: 'missed-votes', why: `the other members wait ${clearMs} ms for a vote of ${master}${cause}` }
  }
  if (isClear || (slow !== null && lateMs >= LIMITS.slowLeastMs))
    return { error: 'late-votes', why: `the votes of ${master} reach the other members ${lateMs} ms late${cause}` }
  // Where no member can time the votes, the figures must do. Members that speak of no late vote say that the chain stands, which leaves nothing to time.
  const stands = testimony.words.length >= testimony.needed
  const isUntimed = slow !== null && (testimony.isMissing || stands || slow.part === 'engine')
  return isUntimed ? { error: 'late-votes', why: describeSlowness(master, slow) } : null
}

/** The highest figure that enough masters have reached; 0 if too few have spoken. */
function vouched({ words, needed }: Testimony, figureOf: (word: Testimony['words'][number]) => number): number {
  return words.map(figureOf).sort((a, b) => b - a)[needed - 1] ?? 0
}

/** How long a vote of this node would take. Distance is no fault of the master. */
function ownWayMs({ peers, config }: NodeState): number {
  const speed = peers.speeds.told.get(config.election.node)?.speed
  return (speed?.disk ?? 0) + (speed?.processor ?? 0) + (speed?.members ?? 0) + (speed?.master ?? 0)
}
