/** What the parts of a `Node` itself need, such as its alerts. They cannot import `node.ts`, which imports them. */

import type { Clock } from '@baton/shared/base/clock'
import type { Log } from '@baton/shared/base/log'
import type { NodeState } from '@baton/shared/core/node/state'
import type { Metrics } from '../platform/metrics/metrics.ts'
import type { NodeConfig } from '../setup/config/types.ts'
import type { Hooks } from './hooks.ts'

export interface NodeBase extends Hooks {
  readonly config: NodeConfig
  readonly clock: Clock
  /** The state of the machine. */
  readonly state: () => NodeState
  readonly log: Log
  readonly metrics: Metrics
}
