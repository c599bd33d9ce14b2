/** What the page and the server of `baton console` agree on. */
import type { OperatorAction } from '@baton/shared/core/mastership/registry/messages'
import type { OperatorToken } from '@baton/shared/formats/statements/types'
import type { Overview } from '@baton/shared/insight/overview'

/** Recovery and restore stay on the command line. */
export const CONSOLE_OPERATIONS = [
  'switchover',
  'cancel-switchover',
  'pause',
  'resume',
  'order',
  'evict',
  'clear',
] as const satisfies readonly OperatorAction['act'][]
export type ConsoleOperation = (typeof CONSOLE_OPERATIONS)[number]

export const DEMO_FAULTS = ['kill-master', 'freeze-master', 'kill-site', 'stop-control-plane', 'heal'] as const
export type DemoFault = (typeof DEMO_FAULTS)[number]

export type Operator = Pick<OperatorToken, 'network' | 'cluster' | 'name' | 'role'>

export interface LocalOverview extends Overview {
  /** Whose tokens the server has. */
  readonly operators: readonly Operator[]
  readonly demo: boolean
  /** Why the control plane did not answer the server; null if it did, or was not asked. */
  readonly controlPlaneError: string | null
  /** Tokens that the control plane no longer accepts, each with its reason. */
  readonly refusedTokens: readonly { readonly cluster: string; readonly message: string }[]
}
