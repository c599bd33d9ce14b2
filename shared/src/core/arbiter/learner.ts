/** The decided values that this arbiter node knows (MJ1). */
import type { NodeId } from '../../ids.ts'
import { type Ballot, compareBallots, isAbove } from './ballot.ts'
import type { ArbiterMessage } from './messages.ts'
import { contradiction } from './objection.ts'
import type { Turn } from './turn.ts'
import type { Accepted } from './types.ts'

type Message<Name extends ArbiterMessage['m']> = Extract<ArbiterMessage, { readonly m: Name }>

/**
 * Stores a newly decided value, and reports it to the node. The value also replaces an older accepted one. That is safe, because every later proposal
 * is based on the decided value. It is written to disk before anything is sent.
 */
export function learn(turn: Turn, decided: Accepted): void {
  const known = turn.state.decided
  if (known !== null && !isAbove(decided.ballot, known.ballot)) return
  if (turn.state.standing.kind !== 'asking') hold(turn, decided)
  turn.set({ decided, counter: Math.max(turn.state.counter, decided.ballot.counter) })
  turn.send({ kind: 'decided', decided })
}

export function hold(turn: Turn, decided: Accepted): void {
  const { accepted, promised } = turn.state.seat
  if (accepted !== null && compareBallots(decided.ballot, accepted.ballot) < 0) return
  const higher = promised !== null && isAbove(promised, decided.ballot) ? promised : decided.ballot
  turn.keep({ promised: higher, accepted: decided })
  turn.set({ standing: { kind: 'seated' } })
}

/**
 * Whether a later value conflicts with a decided one. Then an arbiter node has broken its own promise, and the first decision stays.
 */
export function isContradicted({ state: { decided: known } }: Turn, later: Accepted): boolean {
  return known !== null && isAbove(later.ballot, known.ballot) && contradiction(known.value, later.value) !== null
}

export function onDecided(turn: Turn, { decided }: Message<'decided'>): void {
  learn(turn, decided)
}

/** Sends the newest decided value to a peer that knows only an older one. */
export function catchUp(turn: Turn, peer: NodeId, knows: Ballot | null): void {
  const { decided } = turn.state
  if (decided !== null && isAbove(decided.ballot, knows)) turn.tell(peer, { m: 'decided', decided })
}
