/**
 * EL11: a follower acknowledges entries between the slices of a block. But while a further block waits, it does so only between blocks. So a master cannot
 * run away from its standby, which would then take long to take over.
 */

import { sameToken } from '../../../base/ids.ts'
import type { AppendAck } from '../../../formats/log/types.ts'
import { isHere } from '../../mastership/guard/log.ts'
import { type CurrentStep, sendTo, setLog } from '../current-step.ts'
import type { NodeState } from '../state.ts'

/** False if the acknowledgement leaves now. Either way it replaces an earlier one. */
export function withholdsAck(step: CurrentStep, ack: AppendAck): boolean {
  const withheldAck = lags(step.state) ? ack : null
  if (withheldAck !== step.state.log.withheldAck) setLog(step, { withheldAck })
  return withheldAck !== null
}

/** GU1: the acknowledgement leaves only if it is still true. */
export function releaseAck(step: CurrentStep): void {
  const { guard, log } = step.state
  const ack = log.withheldAck
  if (ack === null || lags(step.state)) return
  setLog(step, { withheldAck: null })
  const { role } = guard
  if (role.kind !== 'following' || role.master === null || !role.attached) return
  if (sameToken(ack.token, guard.token) && isHere(guard, step.context.log, ack.durable)) sendTo(step, role.master, ack)
}

function lags({ heights, log }: NodeState): boolean {
  return heights.paused?.kind === 'executing' && log.decided.size > 1
}
