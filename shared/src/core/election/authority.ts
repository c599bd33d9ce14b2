/** The session with the arbiter. Its events can make a waiting candidate claim at once. */
import { LIMITS } from '../../limits.ts'
import type { Input } from './inputs.ts'
import { sendReport } from './reporting.ts'
import type { Turn } from './turn.ts'
import { hastenClaim } from './view.ts'

/**
 * RG2, EL5: the founder gets epoch 1 without a claim, for the first challenge that it answers: the grant repeats that challenge instead of
 * a nonce. Epoch 1 is granted only once, and the session or process that answered may have ended when the grant arrives. So the challenge
 * is on disk before the answer leaves.
 */
export function onChallenged(turn: Turn, { challenge }: Input<'challenged'>): void {
  const { own, challenges } = turn.state
  if (own === null && !challenges.includes(challenge)) {
    const kept = [...challenges, challenge].slice(-LIMITS.challengesKept)
    turn.write({ kind: 'challenges', challenges: kept })
    turn.set({ challenges: kept })
  }
  turn.send({ kind: 'answerChallenge', challenge })
}

export function onAuthorityUp(turn: Turn): void {
  turn.set({ authority: { ...turn.state.authority, linkUp: true } })
  sendReport(turn)
  hastenClaim(turn, true)
}

export function onAuthorityDown(turn: Turn): void {
  turn.set({ authority: { ...turn.state.authority, linkUp: false, unanswered: [] } })
}

/**
 * RG3: the arbiter no longer hears the master once its session has closed, so a refused claim is repeated now. A claim without an answer
 * reached the arbiter after that, and needs no repeat.
 */
export function onSessionClosed(turn: Turn, { node }: Input<'sessionClosed'>): void {
  if (node === turn.state.own?.node) hastenClaim(turn, false)
}

/** The answer proves contact at the time when the report was sent, not when the answer arrived. */
export function onHeardByAuthority(turn: Turn, { report }: Input<'heardByAuthority'>): void {
  const { authority } = turn.state
  const answered = authority.unanswered.find((sent) => sent.report === report)
  if (answered === undefined) return
  turn.set({
    authority: {
      ...authority,
      answeredAt: answered.sentAt,
      unanswered: authority.unanswered.filter((sent) => sent.report > report),
    },
  })
}
