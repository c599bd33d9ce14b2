/** What `baton node replace` does alike for nodes under a control plane and for arbiter nodes. */

import { BatonError } from '@baton/shared/base/errors'
import { type FinalOptions, mayEnd } from './notices/final.ts'

export interface Replaced {
  readonly site: string | null
  /** The only host that can take the place; any, if undefined. */
  readonly host?: string
  /** Steps on other hosts than the new one. */
  readonly afterwards: readonly string[]
}

export function stillRuns(node: string): BatonError {
  return new BatonError('BAD_REQUEST', `${node} still runs: nothing was changed`, {
    remedy: 'check the name, and stop that node. For a host that you cannot stop, add --force',
  })
}

/** False after a dry run. @throws BatonError BAD_REQUEST when not confirmed */
export function mayReplace(cluster: string, node: string, options: FinalOptions): Promise<boolean> {
  return mayEnd(options, async () => ({ cluster, ends: [`The present host of ${node} can never take part again.`] }))
}
