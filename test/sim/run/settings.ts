/** Limits of the core that a run lowers, so that what is rare in production becomes common. */
import { LIMITS } from '@baton/shared/base/limits'

interface Bounds {
  logHeightsKept: number
  appendEntries: number
}

/** Runs `work` under these limits and restores the usual ones. */
export function withBounds<Value>({ logHeightsKept, appendEntries }: Bounds, work: () => Value): Value {
  const limits: Bounds = LIMITS
  const before = { logHeightsKept: limits.logHeightsKept, appendEntries: limits.appendEntries }
  Object.assign(limits, { logHeightsKept, appendEntries })
  try {
    return work()
  } finally {
    Object.assign(limits, before)
  }
}
