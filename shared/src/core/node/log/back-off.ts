/**
 * EL8: a node that left the sync set is offered again only after a while. An unstable node would otherwise cause a change of the sync set
 * each time.
 */

import type { Instant, NodeId } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import type { GuardState } from '../../mastership/guard/state.ts'
import { type CurrentStep, setLog } from '../current-step.ts'
import type { BackOff } from './types.ts'

/** Called after each step of the guard: starts the wait of nodes that left the sync set in that step, under the same token. */
export function noteRemovals(step: CurrentStep, before: GuardState): void {
  const after = step.state.guard
  if (before.role.kind !== 'leading' || after.role.kind !== 'leading' || before.role.required === after.role.required)
    return
  const { syncSet } = after.role.required
  for (const node of before.role.required.syncSet) if (!syncSet.includes(node)) backOff(step, node)
}

function backOff(step: CurrentStep, node: NodeId): void {
  const { now } = step.context
  const known = step.state.log.backOffs.get(node)
  const again = known !== undefined && now - known.leftAt < LIMITS.readdForgetMs
  const waitMs = again ? Math.min(known.waitMs * 2, LIMITS.readdMaxMs) : LIMITS.readdMinMs
  setLog(step, { backOffs: new Map(step.state.log.backOffs).set(node, { leftAt: now, waitMs }) })
}

export function waits(backOffs: ReadonlyMap<NodeId, BackOff>, node: NodeId, now: Instant): boolean {
  const known = backOffs.get(node)
  return known !== undefined && now - known.leftAt < known.waitMs
}
