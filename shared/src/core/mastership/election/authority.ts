/** The session with the arbiter. Its events can make a waiting candidate claim at once. */

import { LIMITS } from '../../../base/limits.ts'
import { setState } from '../../../base/step.ts'
import type { CurrentStep } from './current-step.ts'
import type { Input } from './inputs.ts'
import { noteAsked } from './question.ts'
import { sendReport } from './reporting.ts'
import { hastenClaim } from './view.ts'

/** The weight of one answer in the round trip. */
const NEWEST_WEIGHT = 1 / 4

/**
 * RG2, EL5: the founder gets epoch 1 without a claim, for the first challenge that it answers: the grant repeats that challenge instead of
 * a nonce. Epoch 1 is granted only once, and the session or process that answered may have ended when the grant arrives. So the challenge
 * is on disk before the answer leaves.
 */
export function onChallenged(step: CurrentStep, { challenge }: Input<'challenged'>): void {
  const { own, challenges } = step.state
  if (own === null && !challenges.includes(challenge)) {
    const kept = [...challenges, challenge].slice(-LIMITS.challengesKept)
    step.write.push({ kind: 'challenges', challenges: kept })
    setState(step, { challenges: kept })
  }
  step.send.push({ kind: 'answerChallenge', challenge })
}

export function onAuthorityUp(step: CurrentStep): void {
  setState(step, { authority: { ...step.state.authority, linkUp: true, upSince: step.now } })
  sendReport(step)
  hastenClaim(step, true)
}

export function onAuthorityDown(step: CurrentStep): void {
  const authority = { ...step.state.authority, linkUp: false, roundTripMs: null, shortestMs: null, unanswered: [] }
  setState(step, { authority: { ...authority, lostAt: authority.answeredAt }, question: null })
}

/**
 * RG3: the arbiter no longer hears the master once its session has closed, so a refused claim is repeated now. A claim without an answer
 * reached the arbiter after that, and needs no repeat.
 */
export function onSessionClosed(step: CurrentStep, { node }: Input<'sessionClosed'>): void {
  if (node === step.state.own?.node) hastenClaim(step, false)
}

/** The answer proves contact at the time when the report was sent, not when the answer arrived. */
export function onHeardByAuthority(step: CurrentStep, { report, claimAfterMs }: Input<'heardByAuthority'>): void {
  const { authority } = step.state
  const answered = authority.unanswered.find((sent) => sent.report === report)
  if (answered === undefined) return
  const tookMs = step.now - answered.sentAt
  setState(step, {
    authority: {
      ...authority,
      roundTripMs: NEWEST_WEIGHT * tookMs + (1 - NEWEST_WEIGHT) * (authority.roundTripMs ?? tookMs),
      shortestMs: claimAfterMs === undefined ? null : Math.min(tookMs, authority.shortestMs ?? tookMs),
      answeredAt: answered.sentAt,
      wasStalled: answered.stalled,
      unanswered: authority.unanswered.filter((sent) => sent.report > report),
    },
  })
  noteAsked(step, report, claimAfterMs)
}
