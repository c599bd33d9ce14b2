/** Answers `prepare` and `accept` of a proposing arbiter node. Promises and votes are written to disk before they are sent (MJ1). */

import { type NodeId, sameToken } from '../../../base/ids.ts'
import { reject, setState } from '../../../base/step.ts'
import { grantOf } from '../registry/view.ts'
import { type Ballot, compareBallots, isAbove } from './ballot.ts'
import type { CurrentStep } from './current-step.ts'
import { keepSeat, tell } from './current-step.ts'
import { toldHearing } from './hearing.ts'
import type { ArbiterMessage } from './messages.ts'
import type { Accepted, GrantAtBallot, Promised, RegisterValue } from './types.ts'

type Message<Name extends ArbiterMessage['m']> = Extract<ArbiterMessage, { readonly m: Name }>

/** Promises a ballot only once, so that an arbiter node that lost its disk cannot use an old ballot of its own again. */
export function onPrepare(step: CurrentStep, from: NodeId, { ballot }: Message<'prepare'>): void {
  if (ballot.node !== from) {
    reject(step, { code: 'PEER_UNEXPECTED', why: `${from} sent a ballot of ${ballot.node}` })
    return
  }
  const { promised } = step.state.seat
  if (promised !== null && !isAbove(ballot, promised)) {
    tell(step, from, { m: 'refused', ballot, promised })
    return
  }
  tell(step, from, { m: 'promise', ballot, ...promise(step, ballot) })
}

/** Promises `ballot`: from then on nothing with a lower ballot is accepted. */
export function promise(step: CurrentStep, ballot: Ballot): Promised {
  const { seat } = step.state
  keepSeat(step, { ...seat, promised: ballot })
  see(step, ballot)
  return { accepted: seat.accepted, hearing: toldHearing(step.state.hearing, step.context.now) }
}

export function onAccept(step: CurrentStep, from: NodeId, message: Message<'accept'>): void {
  const { ballot, value, founding } = message
  if (ballot.node !== from) {
    reject(step, { code: 'PEER_UNEXPECTED', why: `${from} sent a ballot of ${ballot.node}` })
    return
  }
  const { votingStatus, seat } = step.state
  if (votingStatus.kind === 'asking' || (votingStatus.kind === 'fresh' && !founding)) {
    reject(step, { code: 'PEER_UNEXPECTED', why: 'this node has no vote yet' })
    return
  }
  if (seat.promised !== null && compareBallots(ballot, seat.promised) < 0) {
    tell(step, from, { m: 'refused', ballot, promised: seat.promised })
    return
  }
  accept(step, { ballot, value })
  step.send.push({ kind: 'accepted', to: from, ballot, sign: whatToSign({ ballot, value }) })
}

/** Stores an accepted value. With its first value the node becomes `seated`. */
export function accept(step: CurrentStep, accepted: Accepted): void {
  const before = step.state.seat.accepted
  noticeGrant(step, before?.value ?? null, accepted.value)
  keepSeat(step, { promised: accepted.ballot, accepted })
  setState(step, { votingStatus: { kind: 'seated' } })
  see(step, accepted.ballot)
}

/** The last grant of the value, if signatures for it are still needed. Null when nothing is granted, or the value already has the proof. */
export function whatToSign({ ballot, value: { registry, proof } }: Accepted): GrantAtBallot | null {
  if (registry.status !== 'founded' || proof !== null) return null
  return { grant: grantOf(registry, registry.lastGrant), ballot }
}

/** Notes the time of a new grant, from which RG3 counts. */
function noticeGrant(step: CurrentStep, before: RegisterValue | null, { registry }: RegisterValue): void {
  if (registry.status !== 'founded') return
  const was = before?.registry
  if (was?.status === 'founded' && sameToken(was.lastGrant, registry.lastGrant)) return
  setState(step, { hearing: { ...step.state.hearing, grantedAt: step.context.now } })
}

function see(step: CurrentStep, { counter }: Ballot): void {
  if (counter > step.state.counter) setState(step, { counter })
}
