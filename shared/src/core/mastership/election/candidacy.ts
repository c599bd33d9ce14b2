/** How a follower comes to claim: suspicion, wait for better candidates (EL4), pre-vote (EL3), claim. */

import type { Instant, Ms } from '../../../base/ids.ts'
import { setState, setTimer } from '../../../base/step.ts'
import { barToCandidacy, rank } from './candidates.ts'
import { claimDue, sendClaim } from './claim.ts'
import type { CurrentStep } from './current-step.ts'
import { become } from './current-step.ts'
import { suspicion } from './detection.ts'
import { askPeers } from './pre-vote.ts'
import type { Suspicion } from './types.ts'

/** A stronger reason takes effect at once. A refused reconnect outweighs silence (EL3). */
const STRENGTH: Record<Suspicion['kind'], number> = {
  silence: 0,
  unfit: 0,
  refused: 1,
  lost: 1,
  ordered: 2,
  planned: 2,
  resigned: 3,
  own: 4,
}

/** Called at the end of every step: derives the role of this node from what it knows now. */
export function consider(step: CurrentStep): void {
  const { role } = step.state
  if (role.kind !== 'follower' && role.kind !== 'suspecting' && role.kind !== 'preVoting' && role.kind !== 'claiming')
    return
  const why = suspicion(step.state, step.now)
  if (why === null) {
    withdraw(step)
    return
  }
  if (role.kind === 'follower') {
    suspect(step, why)
    return
  }

  // RG6: from now on the nodes outside the sync set run for election too, in the order of EL4.
  if (why.kind === 'lost' && role.why.kind !== 'lost') {
    suspect(step, why)
    return
  }
  const stronger = STRENGTH[why.kind] > STRENGTH[role.why.kind]
  setState(step, { role: { ...role, why } })
  const bar = barToCandidacy(step.state, why.kind)
  if (bar !== null) {
    if (role.kind !== 'suspecting') become(step, { kind: 'suspecting', why, runAt: step.now }, bar)
    return
  }
  switch (role.kind) {
    case 'suspecting':
      if (role.preVotedAt === undefined) runForElection(step, why, stronger ? step.now : role.runAt)
      else claimAgain(step, why, role.preVotedAt)
      return
    case 'preVoting':
      // The new reason needs no pre-vote.
      if (needsNoPreVote(why)) sendClaim(step, why, step.now)
      return
    case 'claiming':
      if (stronger || claimDue(step)) claimAgain(step, why, role.preVotedAt)
      return
  }
}

function suspect(step: CurrentStep, why: Suspicion): void {
  const master = step.state.own?.node ?? step.state.config.node
  const wait = needsNoPreVote(why) ? 0 : rank(step.state, step.now, why.kind) * step.state.config.heartbeatMs
  const runAt = (step.now + wait) as Instant
  setState(step, { suspectedSince: step.now })
  become(step, { kind: 'suspecting', why, runAt }, `${master} is suspected: ${why.kind}`)
  step.events.push({ kind: 'suspected', master, why: why.kind })
  if (barToCandidacy(step.state, why.kind) === null) runForElection(step, why, runAt)
}

function runForElection(step: CurrentStep, why: Suspicion, runAt: Instant): void {
  if (step.now < runAt) {
    setTimer(step, 'candidacy', (runAt - step.now) as Ms)
    return
  }
  if (needsNoPreVote(why)) {
    sendClaim(step, why, step.now)
    return
  }
  askPeers(step, why)
}

/** A pre-vote is valid for `suspectAfter`. After that, the peers are asked again. */
function claimAgain(step: CurrentStep, why: Suspicion, preVotedAt: Instant): void {
  if (needsNoPreVote(why)) {
    sendClaim(step, why, step.now)
    return
  }
  if (step.now - preVotedAt < step.state.config.suspectAfterMs) {
    sendClaim(step, why, preVotedAt)
    return
  }
  askPeers(step, why)
}

function withdraw(step: CurrentStep): void {
  setState(step, { suspectedSince: null })
  if (step.state.role.kind !== 'follower') become(step, { kind: 'follower' }, 'this node hears the master')
}

/**
 * A pre-vote finds out whether a peer hears the master (EL3). That does not matter after a resignation, an order against the master (RG9)
 * or a planned switch, nor when the registered master itself claims, or says that it cannot do its job (SP2).
 */
function needsNoPreVote(why: Suspicion): boolean {
  return (
    why.kind === 'resigned' ||
    why.kind === 'own' ||
    why.kind === 'ordered' ||
    why.kind === 'planned' ||
    why.kind === 'unfit'
  )
}
