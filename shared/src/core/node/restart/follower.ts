/** RG2: the phases of a restarted follower. */

import { compareTokens, type NodeId, sameToken } from '../../../base/ids.ts'
import { type CurrentStep, setRestart } from '../current-step.ts'
import { hasLogOfMaster } from '../log/resync.ts'
import { runGuard } from '../log/run-guard.ts'
import { unheardNodes } from './known-nodes.ts'
import type { Restart } from './types.ts'

/**
 * The disk may have forgotten that it promised a later token, and an old master would then count it again (GU1). The arbiter knows the highest
 * token, and so does one of the other nodes. A node that has lost its log may have lost their names too, so it believes only the arbiter.
 */
export function awaitToken(step: CurrentStep, phase: Restart): Restart {
  const { election, guard, log, restart } = step.state
  const { view, own } = election
  if (own === null) return phase
  const isToldByArbiter = view?.frozen === null && compareTokens(view, guard.token) <= 0
  const isToldByAll = log.resync === null && restart.nodes.length > 0 && unheardNodes(step.state).length === 0
  if (!isToldByArbiter && !isToldByAll) return phase
  // The guard's attach leaves only in a later phase.
  setRestart(step, { phase: { kind: 'attaching' } })
  runGuard(step, { kind: 'timer' })
  return step.state.restart.phase
}

/**
 * Only a heartbeat that arrives after the stream has begun names a length that covers what a stale disk forgot. An earlier one may have waited
 * for the master's disk since before this process started, while the process before it acknowledged further entries.
 */
export function awaitStream({ state }: CurrentStep, phase: Restart, { from }: { readonly from: NodeId }): Restart {
  const { role, token } = state.guard
  return role.kind === 'following' && role.attached && role.master === from ? { kind: 'copying', token } : phase
}

export function copyLog({ state }: CurrentStep, phase: Extract<Restart, { kind: 'copying' }>): Restart {
  return sameToken(phase.token, state.guard.token) && hasLogOfMaster(state) ? { kind: 'current' } : phase
}
