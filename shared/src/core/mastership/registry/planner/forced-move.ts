/** The arbiter moves a master for its errors, or in a split, by a switchover that is due at once, and that EL8 does not delay (PL3, SP2). */
import type { Ms, NodeId, UnixMs, Version } from '../../../../base/ids.ts'
import { stepOf } from '../../../../base/step.ts'
import type { RegistryStep } from '../messages.ts'
import { changed, eventOf } from '../outcome.ts'
import type { FoundedRegistry, RegistryState } from '../types.ts'

const CAUSES = {
  errors: { by: 'the arbiter', event: 'master-failed' },
  split: { by: 'the control plane', event: 'side-chosen' },
} as const

interface Move {
  readonly cause: keyof typeof CAUSES
  readonly to: NodeId
  readonly why: string
  /** After this time, a move that has not happened is dropped. */
  readonly withinMs: Ms
}

/** Replaces a switchover that is planned for later. */
export function forceMove(
  state: RegistryState & { readonly registry: FoundedRegistry },
  { cause, to, why, withinMs }: Move,
  at: UnixMs,
): RegistryStep {
  const { epoch, switchover: planned } = state.registry
  const { by, event } = CAUSES[cause]
  const version = (state.registry.version + 1) as Version
  const until = (at + withinMs) as UnixMs
  const switchover = { id: `${cause}-${epoch}-${version}`, to, by, why, at, until, due: true, forced: true } as const
  const registry = { ...state.registry, version, switchover }
  const { write, send } = changed(registry)
  const events = [eventOf(event, registry, { who: by, why, evidence: { kind: 'switchover', switchover } })]
  if (planned !== null) {
    const evidence = { kind: 'switchover', switchover: planned } as const
    events.push(eventOf('switchover-dropped', registry, { who: planned.by, why, evidence }))
  }
  const timers = [{ name: 'switchover', after: withinMs }] as const
  return stepOf({ ...state, registry }, { write: [write], send: [send], timers, events })
}
