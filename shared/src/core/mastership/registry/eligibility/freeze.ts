/** RG8: freezes a registry when a node or the directory knows a newer state: the registry is an old copy, or the newer state is forged. */
import type { Version } from '../../../../base/ids.ts'
import { stepOf } from '../../../../base/step.ts'
import type { Refusal, RegistryEvidence, RegistryStep } from '../messages.ts'
import { changed, eventOf } from '../outcome.ts'
import type { Created, RegistryState } from '../types.ts'
import { refusal } from './electable.ts'
import { restoreWaits } from './restore-best.ts'

/** Why the registry decides nothing about the mastership: it is frozen or being restored. Null: it decides. */
export function whyFrozen(registry: Created): string | null {
  return registry.frozen ?? restoreWaits(registry)
}

export function frozenRefusal(registry: Created): Refusal | null {
  const why = whyFrozen(registry)
  return why === null ? null : refusal('CLUSTER_FROZEN', why)
}

/** Adds a freeze to a step that found the registry to be in conflict with what `who` knows. */
export function contradicted(step: RegistryStep, who: string, why: string, evidence: RegistryEvidence): RegistryStep {
  const { registry } = step.state
  if (registry.status === 'absent') return step
  const frozen = freeze({ ...step.state, registry }, { who, why, evidence })
  return {
    ...step,
    state: frozen.state,
    write: [...step.write, ...frozen.write],
    send: [...step.send, ...frozen.send],
    events: [...step.events, ...frozen.events],
  }
}

/** Freezes the registry. Changes nothing if it is frozen already. */
export function freeze(
  state: RegistryState & { readonly registry: Created },
  about: { readonly who: string; readonly why: string; readonly evidence: RegistryEvidence },
): Pick<RegistryStep, 'state' | 'write' | 'send' | 'events'> {
  if (state.registry.frozen !== null) return stepOf(state)
  const version = (state.registry.version + 1) as Version
  const registry: Created = { ...state.registry, version, frozen: `${about.who}: ${about.why}`, restore: null }
  const { write, send } = changed(registry)
  return {
    state: { ...state, registry },
    write: [write],
    send: [send],
    events: [eventOf('frozen', registry, { ...about, code: 'CLUSTER_FROZEN' })],
  }
}
