/** Time in a Durable Object. The platform has only a wall clock, which advances between events, not while code runs. */

import type { Clock } from '@baton/shared/base/clock'
import type { Instant, UnixMs } from '@baton/shared/base/ids'

/** `now` never goes back while the object lives. Across a restart of the object, its readings compare only as well as those of a wall clock. */
export function authorityClock(read = () => Date.now()): Clock {
  let latest = 0
  return {
    now: () => {
      latest = Math.max(latest, read())
      return latest as Instant
    },
    wallNow: () => read() as UnixMs,
  }
}
