/** RG6: an operator's fence and permission to lose data are about one loss. They must not decide a later one. */
import type { NodeId } from '../../../../base/ids.ts'
import { LIMITS } from '../../../../base/limits.ts'
import type { RegistryContext } from '../messages.ts'
import type { FoundedRegistry, Hearing, OperatorWord } from '../types.ts'
import { hasRestarted, logIsShort } from './electable.ts'

/**
 * The permissions that still count. One ends when the master works `recoverAfter` later, and in any case after `permissionMs`. An arbiter does not know
 * what was before its start, so the master counts as having worked until then. A fence counts while it names all `unfenced` nodes.
 */
export function permissionsInForce(
  registry: FoundedRegistry,
  hearing: Hearing,
  context: RegistryContext,
): Pick<FoundedRegistry, 'fenced' | 'dataLoss'> {
  const { fenced, dataLoss } = registry
  const counts = (word: OperatorWord | null) => isCurrent(word, registry, hearing, context)
  const isWhole = fenced?.nodes === undefined || unfenced(registry, hearing, context).length === 0
  return { fenced: counts(fenced) && isWhole ? fenced : null, dataLoss: counts(dataLoss) ? dataLoss : null }
}

/** The nodes that an operator has fenced, and that have not reported since. */
export function fencedNodes(registry: FoundedRegistry, hearing: Hearing, context: RegistryContext): readonly NodeId[] {
  const { fenced } = registry
  if (!fenced?.nodes || !isCurrent(fenced, registry, hearing, context)) return []
  const ageMs = context.wallClock - fenced.at!
  return fenced.nodes.filter((node) => context.now - (hearing.reports.get(node)?.at ?? -Infinity) >= ageMs)
}

/** The nodes of the sync set that could still act under the recorded token, as far as the arbiter knows. */
export function unfenced(registry: FoundedRegistry, hearing: Hearing, context: RegistryContext): readonly NodeId[] {
  const off = fencedNodes(registry, hearing, context)
  return registry.syncSet.filter(
    (node) => !off.includes(node) && !logIsShort(hearing, node) && !hasRestarted(hearing, node),
  )
}

function isCurrent(
  word: OperatorWord | null,
  { policy }: FoundedRegistry,
  { masterWorkedAt, startedAt }: Hearing,
  { now, wallClock }: RegistryContext,
): boolean {
  // Without a date, only a master that works ends it.
  if (word?.at === undefined) return masterWorkedAt === undefined
  return stillCounts(wallClock - word.at, now - (masterWorkedAt ?? startedAt), policy)
}

/** @param idleMs for how long no master is known to have worked */
export function stillCounts(ageMs: number, idleMs: number, policy: { readonly recoverAfterMs: number }): boolean {
  return ageMs - idleMs < policy.recoverAfterMs && ageMs < LIMITS.permissionMs
}
