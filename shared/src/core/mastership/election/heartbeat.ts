/** Handles the heartbeats of peers (EL1, EL2). */

import { compareTokens, formatToken } from '../../../base/ids.ts'
import { reject, setState, setTimer } from '../../../base/step.ts'
import { withLateness } from './busy.ts'
import type { CurrentStep } from './current-step.ts'
import { setPeer } from './current-step.ts'
import type { Input } from './inputs.ts'
import { NO_TOKEN } from './known.ts'
import { inform } from './pre-vote.ts'
import { sendHeartbeats } from './reporting.ts'
import { sendHandover } from './resignation.ts'

export function onHeartbeat(step: CurrentStep, { from, message }: Input<'heartbeat'>): void {
  const { own, peers } = step.state
  if (!peers.get(from)?.linkUp) {
    reject(step, { code: 'PEER_UNEXPECTED', why: `a heartbeat from ${from}, whose link is down` })
    return
  }
  const { token } = message
  const lateness = withLateness(step.state, from, step.now)
  if (lateness !== step.state.lateness) setState(step, { lateness })
  setPeer(step, from, { heartbeat: message, heardAt: step.now })
  const order = compareTokens(token, own?.token ?? NO_TOKEN)
  if (order < 0) {
    // The sender may be an old master that was cut off. The higher grant makes it step down (NW1).
    inform(step, from)
    if (message.role === 'master')
      reject(step, { code: 'LOWER_TOKEN', why: `${from} is master only at the lower token ${formatToken(token)}` })
    return
  }
  // A higher token without its grant proves nothing. The sender answers this node's next heartbeat with the grant.
  if (order > 0 || message.role !== 'master') return
  if (own?.node !== from) {
    reject(step, { code: 'TOKEN_CONFLICT', why: `${from} is not the master at ${formatToken(token)}` })
    return
  }
  if (!message.stalled) setPeer(step, from, { asMaster: { token, at: step.now } })
}

export function onTick(step: CurrentStep): void {
  const { lastTickAt, config } = step.state
  const sinceMs = step.now - lastTickAt
  // The tick that has waited during a stall comes right after the stall was noticed, and before the messages of that time.
  if (sinceMs >= config.heartbeatMs / 2) setState(step, { tickLateMs: Math.max(0, sinceMs - config.heartbeatMs) })
  setState(step, { lastTickAt: step.now })
  setTimer(step, 'tick', config.heartbeatMs)
  sendHeartbeats(step)
  sendHandover(step)
}
