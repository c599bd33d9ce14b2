/** Limits of the core that a run lowers, so that what is rare in production becomes common. */
import { LIMITS } from '@baton/shared/base/limits'

interface Bounds {
  logHeightsKept: number
  appendEntries: number
  blocksKept?: number
  unnamedBlockBytes?: number
}

/** Runs `work` under these limits and restores the usual ones. */
export function withBounds<Value>(bounds: Bounds, work: () => Value): Value {
  const {
    logHeightsKept,
    appendEntries,
    blocksKept = LIMITS.blocksKept,
    unnamedBlockBytes = LIMITS.unnamedBlockBytes,
  } = bounds
  const limits: Bounds = LIMITS
  const before = {
    logHeightsKept: limits.logHeightsKept,
    appendEntries: limits.appendEntries,
    blocksKept: limits.blocksKept,
    unnamedBlockBytes: limits.unnamedBlockBytes,
  }
  Object.assign(limits, { logHeightsKept, appendEntries, blocksKept, unnamedBlockBytes })
  try {
    return work()
  } finally {
    Object.assign(limits, before)
  }
}
