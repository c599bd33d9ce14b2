/** RG9, RG6: which nodes could replace a barred master now. */
import type { NodeId } from '../../../../base/ids.ts'
import { LIMITS } from '../../../../base/limits.ts'
import type { RegistryContext } from '../messages.ts'
import type { FoundedRegistry, Hearing } from '../types.ts'
import { currentStandbys, electionRefusal, saysItMustResync } from './electable.ts'
import { pauseAt } from './pause.ts'

/**
 * Electable standbys that are reachable; while there is one, a barred master may not claim again. A dead standby is left out, because it would
 * keep the cluster without a master, and so is one that has restarted or must re-sync, because it needs a master itself. A standby that has not reported since the
 * authority started may be alive, so it counts at first. In a pause no standby takes over (RG10).
 */
export function heirs(registry: FoundedRegistry, hearing: Hearing, context: RegistryContext): readonly NodeId[] {
  const { wallClock } = context
  if (pauseAt(registry, wallClock) !== null) return []
  const able = currentStandbys(registry, hearing, wallClock)
  return able.filter((node) => !saysItMustResync(hearing, node) && isThere(hearing, node, context))
}

/** RG6: nodes that could recover the cluster instead of a barred master that has lost its log. They need no complete log for that. */
export function rescuers(registry: FoundedRegistry, hearing: Hearing, context: RegistryContext): readonly NodeId[] {
  const { wallClock } = context
  if (pauseAt(registry, wallClock) !== null) return []
  const others = [...registry.nodes.values()].filter(({ node }) => node !== registry.master)
  const able = others.filter((registered) => electionRefusal(registry, registered, wallClock) === null)
  return able.map(({ node }) => node).filter((node) => isThere(hearing, node, context))
}

function isThere({ reports, startedAt }: Hearing, node: NodeId, { now }: RegistryContext): boolean {
  return now - (reports.get(node)?.at ?? startedAt) < LIMITS.standbySilentMs
}
