/** EL2: how a node handles its own stalls. The time of a stall does not count as silence of others. */

import { type Ms, sameToken } from '../../../base/ids.ts'
import { setState } from '../../../base/step.ts'
import { patienceMs } from '../../../formats/genesis/waits.ts'
import type { CurrentStep } from './current-step.ts'
import { NO_TOKEN, registry } from './known.ts'

/** A tick that is late by more than `suspectAfter` shows a stall before the driver's own measurement does. */
export function noticeStall(step: CurrentStep): void {
  const { lastTickAt, config, settings } = step.state
  const late = step.now - lastTickAt - config.heartbeatMs
  if (late > settings.suspectAfterMs) onStalled(step, late)
}

export function onStalled(step: CurrentStep, ms: number): void {
  const { config, settings, role, authority, counters } = step.state
  if (ms < settings.suspectAfterMs) return
  setState(step, { awakeSince: step.now, lastTickAt: step.now, tickLateMs: ms })
  step.events.push({ kind: 'ownStall', ms: Math.floor(ms) as Ms })
  // The master does not resign: it works again, so a switch would only add to the pause.
  if (role.kind !== 'master' || ms < patienceMs(config)) return
  // Messages that queued up during the stall may carry a higher token. Until this master has looked for one, it calls itself stalled.
  setState(step, { unsureSince: step.now })
  if (!authority.linkUp) return
  const { request } = counters
  setState(step, { counters: { ...counters, request: request + 1 } })
  step.send.push({ kind: 'confirm', message: { t: 'confirm', request, token: step.state.own?.token ?? NO_TOKEN } })
}

/**
 * Ends the uncertainty after a stall in one of three cases: the arbiter has answered a report that was sent since; a node of the sync set
 * was heard at this token, at least a heartbeat later, so that its message had not waited in a buffer; or this node is alone in the sync
 * set, so that no other could have been granted (RG2).
 */
export function regainCertainty(step: CurrentStep): void {
  const { unsureSince, authority, config, peers } = step.state
  if (unsureSince === null) return
  const known = registry(step.state)
  const others = known?.syncSet.filter((node) => node !== config.node) ?? [...peers.keys()]
  const asked = authority.answeredAt !== null && authority.answeredAt >= unsureSince
  const fresh = unsureSince + config.heartbeatMs
  const token = step.state.own?.token
  const seen = others.some((node) => {
    const peer = peers.get(node)
    return (
      peer?.linkUp === true &&
      peer.heardAt !== null &&
      peer.heardAt >= fresh &&
      peer.heartbeat !== null &&
      token !== undefined &&
      sameToken(peer.heartbeat.token, token)
    )
  })
  const alone = known !== null && others.length === 0
  if (asked || seen || alone) setState(step, { unsureSince: null })
}
