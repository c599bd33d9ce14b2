/** The request of an operator, and what the registry decides about it. */

import type { Refusal, RegistryEvent, RegistryEventKind, RegistrySend, RegistryStep } from '../messages.ts'
import type { Created } from '../types.ts'

export interface Operator {
  readonly by: string
  readonly why: string
}

/** The decision on an operation. */
export type Ruling =
  | {
      readonly ruling: 'change'
      readonly registry: Created
      readonly event: RegistryEventKind
      readonly more?: readonly RegistryEvent[]
      readonly send?: readonly RegistrySend[]
      readonly timers?: RegistryStep['timers']
    }
  /** The registry already is as requested (RG1). */
  | { readonly ruling: 'repeat'; readonly why: string }
  | { readonly ruling: 'refuse'; readonly refusal: Refusal }
