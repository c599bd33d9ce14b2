/** Answers `prepare` and `accept` of a proposing arbiter node. Promises and votes are written to disk before they are sent (MJ1). */
import { type NodeId, sameToken } from '../../ids.ts'
import { grantOf } from '../registry/view.ts'
import { type Ballot, compareBallots, isAbove } from './ballot.ts'
import { toldHearing } from './hearing.ts'
import type { ArbiterMessage } from './messages.ts'
import type { Turn } from './turn.ts'
import type { Accepted, GrantAtBallot, Promised, RegisterValue } from './types.ts'

type Message<Name extends ArbiterMessage['m']> = Extract<ArbiterMessage, { readonly m: Name }>

/** Promises a ballot only once, so that an arbiter node that lost its disk cannot use an old ballot of its own again. */
export function onPrepare(turn: Turn, from: NodeId, { ballot }: Message<'prepare'>): void {
  if (ballot.node !== from) {
    turn.reject('PEER_UNEXPECTED', `${from} sent a ballot of ${ballot.node}`)
    return
  }
  const { promised } = turn.state.seat
  if (promised !== null && !isAbove(ballot, promised)) {
    turn.tell(from, { m: 'refused', ballot, promised })
    return
  }
  turn.tell(from, { m: 'promise', ballot, ...promise(turn, ballot) })
}

/** Promises `ballot`: from then on nothing with a lower ballot is accepted. */
export function promise(turn: Turn, ballot: Ballot): Promised {
  const { seat } = turn.state
  turn.keep({ ...seat, promised: ballot })
  see(turn, ballot)
  return { accepted: seat.accepted, hearing: toldHearing(turn.state.hearing, turn.context.now) }
}

export function onAccept(turn: Turn, from: NodeId, message: Message<'accept'>): void {
  const { ballot, value, founding } = message
  if (ballot.node !== from) {
    turn.reject('PEER_UNEXPECTED', `${from} sent a ballot of ${ballot.node}`)
    return
  }
  const { standing, seat } = turn.state
  if (standing.kind === 'asking' || (standing.kind === 'fresh' && !founding)) {
    turn.reject('PEER_UNEXPECTED', 'this node has no vote yet')
    return
  }
  if (seat.promised !== null && compareBallots(ballot, seat.promised) < 0) {
    turn.tell(from, { m: 'refused', ballot, promised: seat.promised })
    return
  }
  accept(turn, { ballot, value })
  turn.send({ kind: 'accepted', to: from, ballot, sign: whatToSign({ ballot, value }) })
}

/** Stores an accepted value. With its first value the node becomes `seated`. */
export function accept(turn: Turn, accepted: Accepted): void {
  const before = turn.state.seat.accepted
  noticeGrant(turn, before?.value ?? null, accepted.value)
  turn.keep({ promised: accepted.ballot, accepted })
  turn.set({ standing: { kind: 'seated' } })
  see(turn, accepted.ballot)
}

/** The last grant of the value, if signatures for it are still needed. Null when nothing is granted, or the value already has the proof. */
export function whatToSign({ ballot, value: { registry, proof } }: Accepted): GrantAtBallot | null {
  if (registry.status !== 'founded' || proof !== null) return null
  return { grant: grantOf(registry, registry.lastGrant), ballot }
}

/** Notes the time of a new grant, from which RG3 counts. */
function noticeGrant(turn: Turn, before: RegisterValue | null, { registry }: RegisterValue): void {
  if (registry.status !== 'founded') return
  const was = before?.registry
  if (was?.status === 'founded' && sameToken(was.lastGrant, registry.lastGrant)) return
  turn.set({ hearing: { ...turn.state.hearing, grantedAt: turn.context.now } })
}

function see(turn: Turn, { counter }: Ballot): void {
  if (counter > turn.state.counter) turn.set({ counter })
}
