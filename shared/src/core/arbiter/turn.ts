/** Collects the state and outputs of one arbiter step. */
import type { NodeId } from '../../ids.ts'
import type { RegistryEvent, RegistrySend } from '../registry/messages.ts'
import { StepBuilder } from '../step-builder.ts'
import type {
  ArbiterContext,
  ArbiterEvent,
  ArbiterMessage,
  ArbiterSend,
  ArbiterStep,
  ArbiterTimer,
  ArbiterWrite,
} from './messages.ts'
import type { ArbiterState, Seat } from './types.ts'

export class Turn extends StepBuilder<ArbiterState, ArbiterWrite, ArbiterSend, ArbiterTimer, ArbiterEvent> {
  readonly context: ArbiterContext
  #seat: Seat | null = null

  constructor(state: ArbiterState, context: ArbiterContext) {
    super(state)
    this.context = context
  }

  /** Stores the seat. It is on disk before anything of this step is sent. */
  keep(seat: Seat): void {
    this.set({ seat })
    this.#seat = seat
  }

  tell(to: NodeId, message: ArbiterMessage): void {
    this.send({ kind: 'member', to, message })
  }

  tellOthers(message: ArbiterMessage): void {
    const { member: me, members } = this.state.config
    for (const member of members) if (member !== me.node) this.tell(member, message)
  }

  /** Passes on the replies and events of the registry machine. Its other messages are for the sessions of an authority, and are dropped. */
  answer(sends: readonly RegistrySend[], events: readonly RegistryEvent[]): void {
    for (const send of sends) if (send.kind === 'reply') this.send({ kind: 'registry', send })
    for (const event of events) this.event({ kind: 'registry', event })
  }

  override finish(): ArbiterStep {
    if (this.#seat !== null) this.write({ kind: 'seat', seat: this.#seat })
    return super.finish()
  }
}
