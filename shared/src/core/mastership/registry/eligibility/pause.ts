/** RG10: while a pause lasts, only the recorded master is granted an epoch. */
import type { NodeId, UnixMs, Version } from '../../../../base/ids.ts'
import { stepOf } from '../../../../base/step.ts'
import type { PauseView } from '../../../../formats/registry-view.ts'
import type { Refusal, RegistryContext, RegistryStep } from '../messages.ts'
import { changed, eventOf } from '../outcome.ts'
import type { FoundedRegistry, RegistryState } from '../types.ts'
import { refusal } from './electable.ts'

/** The pause, if it has not expired. An expired one stays recorded until the next grant or tick, but has no effect. */
export function pauseAt(registry: Pick<FoundedRegistry, 'pause'>, wallClock: UnixMs): PauseView | null {
  return registry.pause !== null && wallClock < registry.pause.until ? registry.pause : null
}

/** Refuses a claim in a pause, and says for which reason (`granted`) it would have been granted. Null: no pause, or the master claims. */
export function pauseRefusal(
  registry: FoundedRegistry,
  claimant: NodeId,
  granted: string,
  wallClock: UnixMs,
): Refusal | null {
  const pause = pauseAt(registry, wallClock)
  if (pause === null || claimant === registry.master) return null
  const why = `${pause.by} has paused switches (${pause.why}); otherwise the claim would be granted: ${granted}`
  return refusal('PAUSED', why, pause.until - wallClock)
}

/** Removes an expired pause and records its end. */
export function endExpiredPause(
  state: RegistryState & { readonly registry: FoundedRegistry },
  { wallClock }: RegistryContext,
): RegistryStep & { readonly state: RegistryState & { readonly registry: FoundedRegistry } } {
  const { pause } = state.registry
  if (pause === null || wallClock < pause.until) return stepOf(state)
  const registry = { ...state.registry, version: (state.registry.version + 1) as Version, pause: null }
  const { write, send } = changed(registry)
  const event = eventOf('pause-expired', registry, { who: pause.by, why: pause.why })
  const next = { ...state, registry }
  return stepOf(next, { write: [write], send: [send], events: [event] })
}

/** RG13: a pause is remembered among the orders, so that a restore can tell that it has ended. */
export function pauseId({ until }: Pick<PauseView, 'until'>): string {
  return `pause-${until}`
}
