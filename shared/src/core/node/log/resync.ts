/** EL6: a node whose log is missing, damaged or wrong is not electable until it has re-synced. */

import { sameToken } from '../../../base/ids.ts'
import { type CurrentStep, setLog } from '../current-step.ts'
import { isCurrent, lacksBlocks, type NodeState } from '../state.ts'

/**
 * Notes, also on disk, that this node must re-sync before it may be elected.
 * @param cause `chain`: its blocks or results are wrong, and its disk has forgotten nothing (RG13)
 */
export function markResync(step: CurrentStep, why: string, cause: 'disk' | 'chain' = 'disk'): void {
  if (step.state.log.resync !== null) return
  setLog(step, { resync: why, isDiskIntact: cause === 'chain' })
  step.write.push({ kind: 'resync', needed: true, why, ...(cause === 'chain' && { isDiskIntact: true }) })
}

/** The log counts as complete from here on. */
export function clearResync(step: CurrentStep): void {
  if (step.state.log.resync === null) return
  setLog(step, { resync: null })
  step.write.push({ kind: 'resync', needed: false, why: '' })
}

/**
 * A re-sync ends when this node has its master's whole log, and every decided block is executed. A block that this node cannot execute, or
 * whose certificate it refuses, stays in `decided` (GU4).
 */
export function endResync(step: CurrentStep): void {
  const { results } = step.state
  const { resync, decided } = step.state.log
  if (resync === null || lacksBlocks(step.state) || decided.size > 0 || results.differing !== null) return
  if (isCurrent(step.state) && hasLogOfMaster(step.state)) clearResync(step)
}

/**
 * This node follows its master's stream and has as much log as the master's heartbeat names. The held index alone would not prove that, since
 * the master never names more than its followers have acknowledged.
 */
export function hasLogOfMaster({ guard, election }: NodeState): boolean {
  if (guard.role.kind !== 'following' || !guard.role.attached || guard.role.master === null) return false
  const said = election.peers.get(guard.role.master)?.heartbeat
  return said?.role === 'master' && sameToken(said.token, guard.token) && guard.last.index >= said.durableIndex
}
