/**
 * RG11: the machine tells the events of a change when its round ends. But a round can time out or meet a higher ballot, and its value be decided all the
 * same. The round that does so changes nothing, and has no events. So the node that has proposed a change tells them when it sees that change decided.
 */
import { isDeepStrictEqual } from 'node:util'
import type { ArbiterEvent } from '@baton/shared/core/arbiter/messages'
import type { ArbiterState, RegisterValue } from '@baton/shared/core/arbiter/types'
import type { RegistryEvent } from '@baton/shared/core/registry/messages'
import { writeValue } from '@baton/shared/protocol/arbiter/messages'

export class UntoldEvents {
  #proposed: { readonly value: RegisterValue; readonly events: readonly RegistryEvent[] } | null = null

  /** Call it after each step. Returns the events that are due before those of the step. */
  after({ proposal, decided }: ArbiterState, told: readonly ArbiterEvent[]): readonly ArbiterEvent[] {
    const due = decided === null ? [] : this.#settle(decided.value, told)
    if (proposal?.kind === 'accepting' && proposal.value.registry.version > (decided?.value.registry.version ?? -1)) {
      if (this.#proposed === null || !isSame(proposal.value, this.#proposed.value)) this.#proposed = proposal
    }
    return due.map((event) => ({ kind: 'registry', event }))
  }

  #settle(decided: RegisterValue, told: readonly ArbiterEvent[]): readonly RegistryEvent[] {
    const proposed = this.#proposed
    if (proposed === null || decided.registry.version < proposed.value.registry.version) return []
    this.#proposed = null
    const isTold = ({ event, who }: RegistryEvent) =>
      told.some((one) => one.kind === 'registry' && one.event.event === event && one.event.who === who)
    return isSame(decided, proposed.value) ? proposed.events.filter((event) => !isTold(event)) : []
  }
}

function isSame(a: RegisterValue, b: RegisterValue): boolean {
  const plain = ({ registry }: RegisterValue): unknown => JSON.parse(writeValue({ registry, proof: null }))
  return a.registry === b.registry || isDeepStrictEqual(plain(a), plain(b))
}
