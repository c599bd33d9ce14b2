import type { Clock } from '@baton/shared/base/clock'
import type { Instant, UnixMs } from '@baton/shared/base/ids'

export const systemClock: Clock = {
  now: () => performance.now() as Instant,
  wallNow: () => Date.now() as UnixMs,
}
