/** RG8: freezes a registry when a node or the directory knows a newer state: the registry is an old copy, or the newer state is forged. */

import type { NodeId, Version } from '../../../../base/ids.ts'
import { stepOf } from '../../../../base/step.ts'
import type { Refusal, RegistryContext, RegistryEvidence, RegistryStep } from '../messages.ts'
import { changed, eventOf, followedBy } from '../outcome.ts'
import type { Created, FoundedRegistry, Hearing } from '../types.ts'
import { refusal } from './electable.ts'
import { fencedNodes } from './permissions.ts'
import { restoreWaits } from './restore-best.ts'

/** Why the registry decides nothing about the mastership: it is frozen or being restored. Null: it decides. */
export function whyFrozen(registry: Created): string | null {
  return registry.frozen ?? restoreWaits(registry)
}

export function frozenRefusal(registry: Created): Refusal | null {
  const why = whyFrozen(registry)
  return why === null ? null : refusal('CLUSTER_FROZEN', why)
}

/**
 * Adds a freeze to a step that found the registry to be in conflict with what `who` knows.
 *
 * A report or a claim with a higher token or version proves nothing: it is the word of one admitted node. It freezes the registry all the
 * same. A registry that was restored from an old copy cannot tell that by itself, and would grant an epoch twice, or to a node that has
 * left the sync set since. Waiting for a signed statement is no protection, because none covers bars, orders and pauses. A lie costs
 * failovers until a restore (RG13), or until an operator has removed the liar. The master goes on working meanwhile.
 */
export function contradicted(
  step: RegistryStep,
  who: string,
  why: string,
  evidence: RegistryEvidence | null,
): RegistryStep {
  const { registry } = step.state
  if (registry.status === 'absent' || registry.frozen !== null) return step
  const version = (registry.version + 1) as Version
  const frozen: Created = { ...registry, version, frozen: `${who}: ${why}`, restore: null }
  const { write, send } = changed(frozen)
  const events = [eventOf('frozen', frozen, { who, why, evidence, code: 'CLUSTER_FROZEN' })]
  return followedBy(step, stepOf({ ...step.state, registry: frozen }, { write: [write], send: [send], events }))
}

/**
 * RG8: a registry that has started from a snapshot cannot tell that by itself. Any node that knows more would freeze it. So it does not take the word of a
 * standby alone that may have been removed since, unless it has heard the master to its end.
 */
export function unconfirmedRefusal(
  registry: FoundedRegistry,
  hearing: Hearing,
  node: NodeId,
  context: RegistryContext,
): Refusal | null {
  const { master, acknowledged, policy } = registry
  const isAlone = node !== master && [...hearing.sessions.keys()].every((one) => one === node)
  // Every node has answered a restore, or was fenced.
  const isRestored = registry.generation > registry.lastGrant.generation
  if (!isAlone || isRestored || !acknowledged.get(master)?.isOpen) return null
  if (fencedNodes(registry, hearing, context).includes(master)) return null
  const why = `${node} has lost ${master} and the control plane at once, so no node can confirm that it is still a standby. Start another node, or switch ${master} off and run: baton fence ${master}`
  return refusal('NOT_ELECTABLE', why, policy.masterTtlMs)
}
