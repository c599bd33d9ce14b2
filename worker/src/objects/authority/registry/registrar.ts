/** A cluster's registry as the other parts of its authority use it: stored here (`Decider`), or mirrored from its arbiter nodes (`Mirror`, MJ1). */
import type {
  RegistryContext,
  RegistryEvent,
  RegistryInput,
  RegistryStep,
} from '@baton/shared/core/mastership/registry/messages'
import type { RegistryState } from '@baton/shared/core/mastership/registry/types'
import type { Taken } from './decider.ts'

export interface Registrar {
  /** The state after the last decision. A hint. */
  readonly state: RegistryState
  /** Decides all inputs in order, or none. */
  take(...inputs: readonly RegistryInput[]): Taken
  /** Records an event that does not come from a decision of the registry. */
  note(event: RegistryEvent): void
  /** The outcome that an input would have now. Changes and records nothing. */
  consider(input: RegistryInput): RegistryStep
  context(): RegistryContext
}
