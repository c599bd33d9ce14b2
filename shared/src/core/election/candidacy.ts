/** How a follower comes to claim: suspicion, wait for better candidates (EL4), pre-vote (EL3), claim. */
import type { Instant, Ms } from '../../ids.ts'
import { barToStanding, rank } from './candidates.ts'
import { claimDue, sendClaim } from './claim.ts'
import { suspicion } from './detection.ts'
import { askPeers } from './pre-vote.ts'
import type { Turn } from './turn.ts'
import type { Suspicion } from './types.ts'

/** A stronger reason takes effect at once. A refused reconnect outweighs silence (EL3). */
const STRENGTH: Record<Suspicion['kind'], number> = {
  silence: 0,
  refused: 1,
  lost: 1,
  ordered: 2,
  planned: 2,
  resigned: 3,
  own: 4,
}

/** Called at the end of every step: derives the role of this node from what it knows now. */
export function consider(turn: Turn): void {
  const { role } = turn.state
  if (role.kind !== 'follower' && role.kind !== 'suspecting' && role.kind !== 'preVoting' && role.kind !== 'claiming')
    return
  const why = suspicion(turn.state, turn.now)
  if (why === null) {
    standDown(turn)
    return
  }
  if (role.kind === 'follower') {
    suspect(turn, why)
    return
  }

  // RG6: from now on the nodes outside the sync set stand too, in the order of EL4.
  if (why.kind === 'lost' && role.why.kind !== 'lost') {
    suspect(turn, why)
    return
  }
  const stronger = STRENGTH[why.kind] > STRENGTH[role.why.kind]
  turn.set({ role: { ...role, why } })
  const bar = barToStanding(turn.state, why.kind)
  if (bar !== null) {
    if (role.kind !== 'suspecting') turn.become({ kind: 'suspecting', why, standAt: turn.now }, bar)
    return
  }
  switch (role.kind) {
    case 'suspecting':
      stand(turn, why, stronger ? turn.now : role.standAt)
      return
    case 'preVoting':
      // The new reason needs no pre-vote.
      if (needsNoPreVote(why)) sendClaim(turn, why, turn.now)
      return
    case 'claiming':
      if (stronger || claimDue(turn)) claimAgain(turn, why, role.preVotedAt)
      return
  }
}

function suspect(turn: Turn, why: Suspicion): void {
  const master = turn.state.own?.node ?? turn.state.config.node
  const wait = needsNoPreVote(why) ? 0 : rank(turn.state, turn.now, why.kind) * turn.state.config.heartbeatMs
  const standAt = (turn.now + wait) as Instant
  turn.set({ suspectedSince: turn.now })
  turn.become({ kind: 'suspecting', why, standAt }, `${master} is suspected: ${why.kind}`)
  turn.event({ kind: 'suspected', master, why: why.kind })
  if (barToStanding(turn.state, why.kind) === null) stand(turn, why, standAt)
}

function stand(turn: Turn, why: Suspicion, standAt: Instant): void {
  if (turn.now < standAt) {
    turn.timer('stand', (standAt - turn.now) as Ms)
    return
  }
  if (needsNoPreVote(why)) {
    sendClaim(turn, why, turn.now)
    return
  }
  askPeers(turn, why)
}

/** A pre-vote is valid for `suspectAfter`. After that, the peers are asked again. */
function claimAgain(turn: Turn, why: Suspicion, preVotedAt: Instant): void {
  if (needsNoPreVote(why)) {
    sendClaim(turn, why, turn.now)
    return
  }
  if (turn.now - preVotedAt < turn.state.config.suspectAfterMs) {
    sendClaim(turn, why, preVotedAt)
    return
  }
  askPeers(turn, why)
}

function standDown(turn: Turn): void {
  turn.set({ suspectedSince: null })
  if (turn.state.role.kind !== 'follower') turn.become({ kind: 'follower' }, 'this node hears the master')
}

/**
 * A pre-vote finds out whether a peer hears the master (EL3). That does not matter after a resignation, an order against the master (RG9)
 * or a planned switch, nor when the registered master itself claims.
 */
function needsNoPreVote(why: Suspicion): boolean {
  return why.kind === 'resigned' || why.kind === 'own' || why.kind === 'ordered' || why.kind === 'planned'
}
