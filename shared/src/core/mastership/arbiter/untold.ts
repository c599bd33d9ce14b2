/**
 * RG11: a round that times out or meets a higher ballot tells no events, but its value may be decided all the same. So the node that has proposed a
 * change keeps its events, and tells them when it sees the change decided.
 */

import { setState } from '../../../base/step.ts'
import type { RegistryEvent } from '../registry/messages.ts'
import type { Created } from '../registry/types.ts'
import { type CurrentStep, passOn } from './current-step.ts'
import type { RegisterValue, Untold } from './types.ts'

/** More rounds end in vain only while nothing is decided. Later values are based on the newest of them. */
const KEPT_MAX = 8

/** Call it before the current round is given up. */
export function keepUntold(step: CurrentStep): void {
  const { proposal, untold, decided } = step.state
  if (proposal?.kind !== 'accepting' || !proposal.isChange) return
  const { value, events, before } = proposal
  setState(step, { untold: [...untold, { before, registry: value.registry, events }].slice(-KEPT_MAX) })
  if (decided !== null) tellUntold(step, decided.value)
}

/** The events that have led to this value, if this node has proposed it in a round that it gave up. */
export function untoldOf({ state }: CurrentStep, value: RegisterValue): readonly RegistryEvent[] {
  return state.untold.find(({ registry }) => isSame(registry, value.registry))?.events ?? []
}

/** A round that ends tells these events itself, also those that it has taken over. */
export function forgetUntold(step: CurrentStep, told: readonly RegistryEvent[]): void {
  const untold = step.state.untold.filter(({ events }) => !events.every((event) => told.includes(event)))
  setState(step, { untold })
}

export function tellUntold(step: CurrentStep, decided: RegisterValue): void {
  const { untold } = step.state
  if (untold.length === 0) return
  const events = new Set(untold.flatMap((change) => (isInForce(change, decided.registry) ? change.events : [])))
  passOn(step, [], [...events])
  setState(step, { untold: untold.filter(({ registry }) => registry.version > decided.registry.version) })
}

/** Another node may have decided a change together with its own next one. Then only the changed fields show it, but not who has asked for it. */
function isInForce({ before, registry }: Untold, decided: Created): boolean {
  if (before === null || decided.version <= registry.version) return isSame(registry, decided)
  const [old, now] = [fieldsOf(before), fieldsOf(decided)]
  const changed = [...fieldsOf(registry)].filter(([key, value]) => key !== 'version' && !isSame(value, old.get(key)))
  return changed.length > 0 && changed.every(([key, value]) => isSame(value, now.get(key)))
}

/** A value that another node has sent back is a copy, without the fields that were undefined. */
function isSame(a: unknown, b: unknown): boolean {
  if (a === b) return true
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false
  const [ours, theirs] = [fieldsOf(a), fieldsOf(b)]
  return [...new Set([...ours.keys(), ...theirs.keys()])].every((key) => isSame(ours.get(key), theirs.get(key)))
}

function fieldsOf(value: object): ReadonlyMap<unknown, unknown> {
  return new Map(value instanceof Map || value instanceof Set ? value.entries() : Object.entries(value))
}
