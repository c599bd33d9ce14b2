/** What a world provides to a host, and what the host reports to it. */

import type { Token } from '@baton/shared/base/ids'
import type { Application } from '@baton/shared/core/chain/application'
import type { NodeStep } from '@baton/shared/core/node/current-step'
import type { NodeInput, NodeSend } from '@baton/shared/core/node/io'
import type { NodeState } from '@baton/shared/core/node/state'
import type { HeldClaim, Host } from './host.ts'
import type { Schedule } from './schedule.ts'

export interface HostPorts {
  readonly schedule: Schedule
  readonly application: () => Application
  /** Duration of one commit. */
  /** From [0, 1). */
  readonly draw: () => number
  readonly commitMs: () => number
  /** EL11: whether work on a block pauses here, and how long it then takes until its next slice. */
  readonly isSliceOver: () => boolean
  readonly sliceMs: number
  readonly perform: (host: Host, send: NodeSend) => void
  readonly held: (host: Host, held: HeldClaim) => void
  readonly stepped: (host: Host, before: NodeState, input: NodeInput, step: NodeStep) => void
  readonly failed: (host: Host, error: unknown) => void
  /** The process stops because its disk has failed. */
  readonly stopped: (host: Host, why: string) => void
  /** A process starts. `remembered` is the token that the previous process had on disk. */
  readonly began: (host: Host, remembered: Token | null) => void
  /** The disk has lost data. */
  readonly diskChanged: (host: Host) => void
}
