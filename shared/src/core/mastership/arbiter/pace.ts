/** How long arbiter nodes wait for each other (MJ1). Derived from the cluster's timings, which match the distances between its nodes. */

import type { Ms } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import type { ClusterPolicy } from '../../../formats/genesis/genesis.ts'

type Timings = Pick<ClusterPolicy, 'suspectAfterMs'>

/** Time for one round of messages and disk writes at a majority. If it were shorter, proposals would restart before the answers arrive. */
export function roundMs({ suspectAfterMs }: Timings): Ms {
  return Math.max(LIMITS.arbiterRoundMs, suspectAfterMs / 2) as Ms
}

/** Time for a whole request. After that the requester is told that the outcome is unknown. */
export function askMs(timings: Timings): Ms {
  return Math.max(LIMITS.arbiterAskMs, 4 * roundMs(timings)) as Ms
}
