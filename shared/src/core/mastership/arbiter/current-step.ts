/** The step that an arbiter node is taking. */
import type { NodeId } from '../../../base/ids.ts'
import { type MutableStep, setState } from '../../../base/step.ts'
import type { RegistryEvent, RegistrySend } from '../registry/messages.ts'
import type {
  ArbiterContext,
  ArbiterEvent,
  ArbiterMessage,
  ArbiterSend,
  ArbiterTimer,
  ArbiterWrite,
} from './messages.ts'
import type { ArbiterState, Seat } from './types.ts'

export interface CurrentStep extends MutableStep<ArbiterState, ArbiterWrite, ArbiterSend, ArbiterTimer, ArbiterEvent> {
  readonly context: ArbiterContext
}

/** Stores the seat. It is on disk before anything of this step is sent. */
export function keepSeat(step: CurrentStep, seat: Seat): void {
  setState(step, { seat })
  // The seat is the only thing that this machine writes, and the last one counts.
  step.write[0] = { kind: 'seat', seat }
}

export function tell(step: CurrentStep, to: NodeId, message: ArbiterMessage): void {
  step.send.push({ kind: 'peer', to, message })
}

export function tellOthers(step: CurrentStep, message: ArbiterMessage): void {
  const { self: me, nodes } = step.state.config
  for (const node of nodes) if (node !== me.node) tell(step, node, message)
}

/** Passes on the replies and events of the registry machine. Its other messages are for the sessions of an authority, and are dropped. */
export function passOn(step: CurrentStep, sends: readonly RegistrySend[], events: readonly RegistryEvent[]): void {
  for (const send of sends) if (send.kind === 'reply') step.send.push({ kind: 'registry', send })
  for (const event of events) step.events.push({ kind: 'registry', event })
}
