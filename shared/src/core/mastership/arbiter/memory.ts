/**
 * The start of an arbiter node (MJ1). Its disk may be empty or an old copy, and nothing on the disk shows that. So the node does not vote until
 * others have sent it their promises and values, and it takes over what is newer than its own. A majority including itself is enough, so that nodes
 * that start at the same time can start each other.
 *
 * If the disk has lost something, *all* other nodes must answer. Then no ballot that the lost disk had promised can be higher than all that the
 * others know: only arbiter nodes propose, and each promises its own ballot before it sends it. A node that is asked also starts its own proposal
 * again, because the lost disk may have voted for it.
 */

import type { NodeId } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { setState, setTimer } from '../../../base/step.ts'
import { compareBallots, highestBallot, isAbove, majorityOf } from './ballot.ts'
import type { CurrentStep } from './current-step.ts'
import { keepSeat, tell } from './current-step.ts'
import { hold } from './learner.ts'
import type { ArbiterMessage } from './messages.ts'
import { contradiction } from './objection.ts'
import { higherGrant, provenIn } from './overtaken.ts'
import { roundMs } from './pace.ts'
import { startAgain } from './proposer.ts'
import type { Accepted, ArbiterState, Memory, Seat } from './types.ts'

type Message<Name extends ArbiterMessage['m']> = Extract<ArbiterMessage, { readonly m: Name }>

/** Answers in every voting status, also while this node is starting itself. So nodes that start at the same time do not wait for each other. */
export function onRecall(step: CurrentStep, from: NodeId, { life }: Message<'recall'>): void {
  startAgain(step)
  const { promised, accepted } = step.state.seat
  tell(step, from, { m: 'memory', life, promised, accepted })
}

export function onMemory(step: CurrentStep, from: NodeId, { life, promised, accepted }: Message<'memory'>): void {
  const { votingStatus, config, toldBy } = step.state
  if (life !== step.state.life) return
  const memory = { promised, accepted }
  const proven = accepted === null ? null : provenIn(accepted.value)
  setState(step, { toldBy: new Set(toldBy).add(from), proven: higherGrant(step.state.proven, proven) })
  // This peer was away at the start, and may be the only one that knows what the others have lost. Each peer is heard only once, because it may lie.
  if (votingStatus.kind === 'seated' && !toldBy.has(from)) takeOver(step, [memory])
  if (votingStatus.kind !== 'asking') return
  const before = mayVote(step.state)
  const told = new Map(votingStatus.told).set(from, memory)
  setState(step, { votingStatus: { kind: 'asking', told } })
  if (told.size >= config.nodes.length - 1) takeSeat(step, told)
  // A majority has answered. Wait a little longer for the others: one of them may know what this disk and the first ones have lost.
  else if (!before && mayVote(step.state)) setTimer(step, 'recall', roundMs(config.policy))
}

/** Takes the seat if enough nodes have answered; otherwise asks the others again. */
export function onRecallTimer(step: CurrentStep): void {
  const { votingStatus } = step.state
  if (votingStatus.kind === 'asking' && mayVote(step.state)) takeSeat(step, votingStatus.told)
  else askForMemory(step)
}

/** Asks all nodes that have not answered this process yet. Continues when this node already has its vote. */
export function askForMemory(step: CurrentStep): void {
  const { votingStatus, config, toldBy, life } = step.state
  for (const node of config.nodes) {
    if (node !== config.self.node && !toldBy.has(node)) tell(step, node, { m: 'recall', life })
  }
  if (votingStatus.kind === 'asking' && !mayVote(step.state)) setTimer(step, 'recall', LIMITS.arbiterRecallMs)
}

/** Whether this disk is known to have lost votes: it is empty, or another node has a higher ballot of this node than the disk has. */
export function hasLostVotes({ seat, config, votingStatus }: ArbiterState): boolean {
  if (seat.accepted === null) return true
  if (votingStatus.kind !== 'asking') return false
  const known = [...votingStatus.told.values()].flatMap(({ promised, accepted }) => [
    promised,
    accepted?.ballot ?? null,
  ])
  return known.some((ballot) => ballot?.node === config.self.node && isAbove(ballot, seat.promised))
}

/** Whether enough nodes have answered for this node to vote, unless its disk has lost something. */
function mayVote(state: ArbiterState): boolean {
  const { votingStatus, config } = state
  if (votingStatus.kind !== 'asking' || hasLostVotes(state)) return false
  return votingStatus.told.size + 1 >= majorityOf(config.nodes)
}

function takeSeat(step: CurrentStep, told: ReadonlyMap<NodeId, Memory>): void {
  const emptied = step.state.seat.accepted === null
  const lost = hasLostVotes(step.state)
  setTimer(step, 'recall', null)
  takeOver(step, [...told.values()])
  const { accepted, promised } = step.state.seat
  // A value of a single node is enough to be seated: the first value may have been decided before all nodes had it.
  setState(step, { votingStatus: { kind: accepted === null ? 'fresh' : 'seated' } })
  if (accepted === null) step.events.push({ kind: 'fresh' })
  else if (lost) step.events.push({ kind: 'reseated', promised, emptied })
}

/** Takes over newer promises and values of other nodes, which this disk may have lost. */
function takeOver(step: CurrentStep, memories: readonly Memory[]): void {
  const { seat, decided, counter } = step.state
  const promised = highestBallot([seat.promised, ...memories.map((one) => one.promised)])
  const accepted = newestOf(hasLostVotes(step.state) ? { ...seat, promised: null } : seat, memories)
  if (promised !== seat.promised || accepted !== seat.accepted) keepSeat(step, { promised, accepted })
  setState(step, { counter: Math.max(counter, promised?.counter ?? 0) })
  if (decided === null) return
  const isMisled = accepted !== null && isAbove(accepted.ballot, decided.ballot)
  // The known decision was made by old disks, without a node that knew the newer state. So it was none.
  if (isMisled && contradiction(decided.value, accepted.value) !== null) setState(step, { decided: null })
  else hold(step, decided)
}

/**
 * The newest accepted value. A value that another node has accepted was proposed to this one too, so this node may accept it late, unless it has
 * promised a higher ballot. For a disk that has lost something the caller passes no promise.
 */
function newestOf(seat: Seat, memories: readonly Memory[]): Accepted | null {
  let newest = seat.accepted
  for (const { accepted } of memories) {
    if (accepted === null || !isNewer(accepted, newest)) continue
    if (seat.promised === null || compareBallots(accepted.ballot, seat.promised) >= 0) newest = accepted
  }
  return newest
}

/** Whether `accepted` is newer. Under the same ballot the values are equal, but one of them may lack the proof. */
function isNewer(accepted: Accepted, than: Accepted | null): boolean {
  if (than === null || isAbove(accepted.ballot, than.ballot)) return true
  return (
    compareBallots(accepted.ballot, than.ballot) === 0 && than.value.proof === null && accepted.value.proof !== null
  )
}
