/** RG6: `confirm-fenced` and `allow-data-loss` are about one loss. They must not decide a later one. */
import { LIMITS } from '../../../../base/limits.ts'
import type { RegistryContext } from '../messages.ts'
import type { FoundedRegistry, Hearing, OperatorWord } from '../types.ts'

/**
 * The permissions that still count. One ends when the master works `recoverAfter` later, and in any case after `permissionMs`. An arbiter does not know
 * what was before its start, so the master counts as having worked until then.
 */
export function permissionsInForce(
  { fenced, dataLoss, policy }: FoundedRegistry,
  { masterWorkedAt, startedAt }: Hearing,
  { now, wallClock }: RegistryContext,
): Pick<FoundedRegistry, 'fenced' | 'dataLoss'> {
  const counts = (word: OperatorWord | null) => {
    // Without a date, only a master that works ends it.
    if (word?.at === undefined) return masterWorkedAt === undefined
    const ageMs = wallClock - word.at
    const hasPassed = ageMs - (now - (masterWorkedAt ?? startedAt)) >= policy.recoverAfterMs
    return !hasPassed && ageMs < LIMITS.permissionMs
  }
  return { fenced: counts(fenced) ? fenced : null, dataLoss: counts(dataLoss) ? dataLoss : null }
}
