/** RG6: an operator's fence and permission to lose data are about one loss. They must not decide a later one. */
import { LIMITS } from '../../../../base/limits.ts'
import type { RegistryContext } from '../messages.ts'
import type { FoundedRegistry, Hearing, OperatorWord } from '../types.ts'

/**
 * The permissions that still count. One ends when the master works `recoverAfter` later, and in any case after `permissionMs`. A fence also ends when one of its
 * nodes reports with its log. An arbiter does not know
 * what was before its start, so the master counts as having worked until then.
 */
export function permissionsInForce(
  { fenced, dataLoss, policy }: FoundedRegistry,
  { masterWorkedAt, startedAt, reports }: Hearing,
  { now, wallClock }: RegistryContext,
): Pick<FoundedRegistry, 'fenced' | 'dataLoss'> {
  const counts = (word: OperatorWord | null) => {
    // Without a date, only a master that works ends it.
    if (word?.at === undefined) return masterWorkedAt === undefined
    return stillCounts(wallClock - word.at, now - (masterWorkedAt ?? startedAt), policy)
  }
  const isBack = fenced?.nodes?.some((node) => {
    const report = reports.get(node)
    return report?.complete === true && now - report.at < wallClock - fenced.at!
  })
  return { fenced: counts(fenced) && !isBack ? fenced : null, dataLoss: counts(dataLoss) ? dataLoss : null }
}

/** @param idleMs for how long no master is known to have worked */
export function stillCounts(ageMs: number, idleMs: number, policy: { readonly recoverAfterMs: number }): boolean {
  return ageMs - idleMs < policy.recoverAfterMs && ageMs < LIMITS.permissionMs
}
