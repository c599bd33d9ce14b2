/** Outputs that registry steps have in common: writes, replies and events. */
import type { Instant } from '../../../base/ids.ts'
import { stepOf } from '../../../base/step.ts'
import type {
  Refusal,
  RegistryEvent,
  RegistryEventKind,
  RegistryEvidence,
  RegistrySend,
  RegistryStep,
  RegistrySummary,
  RegistryWrite,
  RequestRef,
} from './messages.ts'
import type { Created, Registry, RegistryState } from './types.ts'

function summarize(registry: Registry): RegistrySummary {
  if (registry.status === 'absent') return { generation: null, epoch: null, version: null, master: null, syncSet: [] }
  const { generation, version } = registry
  if (registry.status === 'unfounded') return { generation, epoch: null, version, master: null, syncSet: [] }
  return { generation, epoch: registry.epoch, version, master: registry.master, syncSet: registry.syncSet }
}

export function eventOf(
  event: RegistryEventKind,
  registry: Registry,
  about: { who: string; why: string; evidence?: RegistryEvidence | null; code?: RegistryEvent['code'] },
): RegistryEvent {
  const { who, why, evidence = null, code = null } = about
  return { event, who, why, code, evidence, after: summarize(registry) }
}

/** Stores the changed registry and sends it to every session. */
export function changed(registry: Created): { write: RegistryWrite; send: RegistrySend } {
  return { write: { kind: 'cluster', registry }, send: { kind: 'broadcast' } }
}

/** Answers a refused request and records the refusal as an event. */
export function refused(state: RegistryState, to: RequestRef, refusal: Refusal, event: RegistryEvent): RegistryStep {
  const outcome = { ok: false, ...refusal } as const
  const rejected = { code: refusal.code, why: refusal.why }
  return stepOf(state, { send: [{ kind: 'reply', to, outcome }], events: [event], rejected })
}

export function accepted(to: RequestRef): RegistrySend {
  return { kind: 'reply', to, outcome: { ok: true } }
}

/** Notes that the master was heard (RG3): it has made a request that only the holder of the current token can make. */
export function masterActed(state: RegistryState, now: Instant): RegistryState {
  return { ...state, hearing: { ...state.hearing, masterActedAt: now } }
}

/** Two steps as one. The second begins in the state that the first has left. */
export function followedBy(first: RegistryStep, second: RegistryStep): RegistryStep {
  return {
    ...first,
    state: second.state,
    write: [...first.write, ...second.write],
    send: [...first.send, ...second.send],
    timers: [...first.timers, ...second.timers],
    events: [...first.events, ...second.events],
  }
}
