/** PL4: what the planner remembers: errors, the nodes that have failed as master, and its last move. The caller raises the version. */
import { pauseAfter } from '../../../../base/backoff.ts'
import type { Epoch, NodeId, UnixMs } from '../../../../base/ids.ts'
import { LIMITS } from '../../../../base/limits.ts'
import {
  type Failure,
  hasFailedTrial,
  inForce,
  type NodeErrors,
  type Severity,
  UNTIL_CLEARED,
} from '../../../../formats/node-errors.ts'
import type { FoundedRegistry, PlannerMemory, Trial } from '../types.ts'

const BLANK: PlannerMemory = { errors: [], failures: [], trial: null }

export function memoryOf({ planner }: FoundedRegistry): PlannerMemory {
  return planner ?? BLANK
}

/** The trial of the present master; null if no move of the planner has brought it, or the trial is over. */
export function runningTrial(registry: FoundedRegistry, wallClock: UnixMs): Trial | null {
  const { trial } = memoryOf(registry)
  return trial?.node === registry.master && trial.epoch === registry.epoch && wallClock < trial.until ? trial : null
}

export function withErrors(registry: FoundedRegistry, entry: NodeErrors, wallClock: UnixMs): FoundedRegistry {
  const memory = memoryOf(registry)
  const others = inForce(memory.errors, wallClock).filter(
    ({ node, from }) => node !== entry.node || from !== entry.from,
  )
  return { ...registry, planner: { ...memory, errors: [...others, entry] } }
}

/** Also those that are no longer shown: a fault that comes and goes must not begin with the shortest wait each time. */
function remembered({ failures }: PlannerMemory, wallClock: UnixMs) {
  return failures.filter((one) => hasFailedTrial(one) || wallClock < one.retryAt + LIMITS.homeForgetMs)
}

/** The present master has failed. Each failure doubles its wait. */
export function withFailure(registry: FoundedRegistry, why: string, severity: Severity, at: UnixMs): FoundedRegistry {
  const memory = memoryOf(registry)
  const { master: node } = registry
  const known = remembered(memory, at)
  const times = (known.find((one) => one.node === node)?.times ?? 0) + 1
  const retryAt = (at + pauseAfter(times, LIMITS.failureWait)) as UnixMs
  const until =
    times > 1 && runningTrial(registry, at) !== null ? UNTIL_CLEARED : ((retryAt + LIMITS.homeForgetMs) as UnixMs)
  const failure = { node, why, severity, times, at, retryAt, until }
  return { ...registry, planner: { ...memory, failures: [...known.filter((one) => one.node !== node), failure] } }
}

/**
 * The next epoch is a trial of `node`.
 * @param severity how badly the present master does
 */
export function withTrial(registry: FoundedRegistry, node: NodeId, severity: Severity, at: UnixMs): FoundedRegistry {
  const memory = memoryOf(registry)
  const until = (at + LIMITS.trialMs) as UnixMs
  const trial = { node, epoch: (registry.epoch + 1) as Epoch, severity, until }
  return { ...registry, planner: { ...memory, trial } }
}

/** `node` is master again, for whatever reason. Its earlier failure is shown for the time of a trial. */
export function memoryAfterGrant(
  { planner }: FoundedRegistry,
  node: NodeId,
  at: UnixMs,
): Pick<FoundedRegistry, 'planner'> {
  if (planner === undefined) return {}
  const until = (at + LIMITS.trialMs) as UnixMs
  const isShown = (one: Failure) => one.node === node && until < one.until
  const failures = remembered(planner, at).map((one) => (isShown(one) ? { ...one, retryAt: at, until } : one))
  return { planner: { ...planner, failures } }
}

/** An operator clears the node. Null if nothing is remembered of it. The directory goes on counting for a present master, so its count stays in view. */
export function withoutErrors(registry: FoundedRegistry, node: NodeId, wallClock: UnixMs): FoundedRegistry | null {
  const memory = memoryOf(registry)
  const [counted, failed] = [inForce(memory.errors, wallClock), remembered(memory, wallClock)]
  const errors = counted.filter((one) => one.node !== node || (one.from === 'members' && one.epoch === registry.epoch))
  const failures = failed.filter((one) => one.node !== node)
  if (errors.length === counted.length && failures.length === failed.length) return null
  return { ...registry, planner: { ...memory, errors, failures } }
}
