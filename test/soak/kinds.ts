/** What operations and faults have in common. */
import type { Clients } from './clients.ts'
import type { Host } from './host.ts'
import type { World } from './world.ts'

export interface Kind {
  /** One is drawn. None: the step concerns the whole network. */
  readonly targets: readonly ('node' | 'cluster')[]
  readonly variants?: readonly string[]
  /** Absent: it fits both kinds of network. */
  readonly only?: 'ledger' | 'validator'
  readonly needsHsm?: true
  /** It is drawn only after this operation. */
  readonly after?: string
}

export interface Scene {
  readonly world: World
  /** Null beside a validator. */
  readonly clients: Clients | null
  /** Those of the step's target. */
  readonly hosts: readonly Host[]
  readonly cluster: string
  readonly variant: string
  /** How long a command may wait for the network. That is short while a fault waits for the operator. */
  readonly wait: () => string
}

/** A part of an operation. If it fails beside a fault, it runs again when the network is well, and must then succeed. */
export type Stage = () => Promise<unknown>

export interface OperationKind extends Kind {
  /** No other operation overlaps it. */
  readonly isAlone?: true
  /** It changes how the network works from then on, so a short script keeps it. */
  readonly lasts?: true
  readonly stages: (scene: Scene) => readonly Stage[]
}
