/** The decided values that this arbiter node knows (MJ1). */

import type { NodeId } from '../../../base/ids.ts'
import { setState } from '../../../base/step.ts'
import { type Ballot, compareBallots, isAbove } from './ballot.ts'
import type { CurrentStep } from './current-step.ts'
import { keepSeat, tell } from './current-step.ts'
import type { ArbiterMessage } from './messages.ts'
import { contradiction } from './objection.ts'
import type { Accepted, ArbiterState } from './types.ts'
import { tellUntold } from './untold.ts'

type Message<Name extends ArbiterMessage['m']> = Extract<ArbiterMessage, { readonly m: Name }>

/**
 * Stores a newly decided value, and reports it to the node. The value also replaces an older accepted one. That is safe, because every later proposal
 * is based on the decided value. It is written to disk before anything is sent.
 */
function learn(step: CurrentStep, decided: Accepted): void {
  const known = step.state.decided
  if (known !== null && !isAbove(decided.ballot, known.ballot)) return
  if (step.state.votingStatus.kind !== 'asking') hold(step, decided)
  setState(step, { decided, counter: Math.max(step.state.counter, decided.ballot.counter) })
  tellUntold(step, decided.value)
  if (step.state.hasRead) step.send.push({ kind: 'decided', decided })
}

/** The value that the node may be shown. Before the first read it is only what some peer knows, and a restarted node would believe it (RG2). */
export function valueToShow({ hasRead, decided }: ArbiterState): Accepted | null {
  return hasRead ? decided : null
}

/** A proposal of this process has ended with this value. */
export function learnFromMajority(step: CurrentStep, decided: Accepted): void {
  learn(step, decided)
  if (step.state.hasRead) return
  setState(step, { hasRead: true })
  step.send.push({ kind: 'decided', decided: step.state.decided ?? decided })
}

export function hold(step: CurrentStep, decided: Accepted): void {
  const { accepted, promised } = step.state.seat
  if (accepted !== null && compareBallots(decided.ballot, accepted.ballot) < 0) return
  const higher = promised !== null && isAbove(promised, decided.ballot) ? promised : decided.ballot
  keepSeat(step, { promised: higher, accepted: decided })
  setState(step, { votingStatus: { kind: 'seated' } })
}

/**
 * Whether a later value conflicts with a decided one. Then an arbiter node has broken its own promise, and the first decision stays.
 */
export function isContradicted({ state: { decided: known } }: CurrentStep, later: Accepted): boolean {
  return known !== null && isAbove(later.ballot, known.ballot) && contradiction(known.value, later.value) !== null
}

export function onDecided(step: CurrentStep, { decided }: Message<'decided'>): void {
  learn(step, decided)
}

/** Sends the newest decided value to a peer that knows only an older one. */
export function catchUp(step: CurrentStep, peer: NodeId, knows: Ballot | null): void {
  const { decided } = step.state
  if (decided !== null && isAbove(decided.ballot, knows)) tell(step, peer, { m: 'decided', decided })
}
