/** PL3, PL4: whether the planner moves a master that could go on, whoever has asked: its standby, the directory or the master itself. */
import type { NodeId, UnixMs } from '../../../../base/ids.ts'
import { LIMITS } from '../../../../base/limits.ts'
import { type Severity, waitOf } from '../../../../formats/node-errors.ts'
import { refusal } from '../eligibility/electable.ts'
import type { Refusal } from '../messages.ts'
import type { FoundedRegistry } from '../types.ts'
import { memoryOf } from './memory.ts'

const QUICK_RETURNS = 6

/** How badly the present master does, and for how long without a break. */
export interface Complaint {
  readonly severity: Severity
  readonly forMs: number
}

/** Why the mastership stays away from a node that has failed before; null if it may go there. */
export function failureRefusal(
  registry: FoundedRegistry,
  to: NodeId,
  { severity, forMs }: Complaint,
  wallClock: UnixMs,
): Refusal | null {
  const failure = waitOf(memoryOf(registry), to, wallClock)
  if (failure === undefined || severity > failure.severity) return null
  // A fault that began after the master's trial is not the one for which that node has failed.
  const isNew = wallClock - forMs > failure.at + LIMITS.trialMs
  // A fault that returns on every master must not keep the cluster switching.
  if (isNew && forMs >= LIMITS.lastingFaultMs * 2 ** Math.max(0, failure.times - QUICK_RETURNS)) return null
  return refusal('SETTLING', `${to} has failed as master: ${failure.why}`, failure.retryAt - wallClock)
}
