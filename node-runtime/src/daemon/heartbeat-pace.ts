/**
 * EL1: when a master's next heartbeat is due. A long iteration of the event loop holds heartbeats up, and would come on top of the time since the last
 * one. So a master that has had a long iteration sends them more often.
 */

import type { Instant } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { ElectionState } from '@baton/shared/core/mastership/election/types'

export class HeartbeatPace {
  #busyUntil = Number.NEGATIVE_INFINITY

  iterationWasLong(now: Instant): void {
    this.#busyUntil = now + LIMITS.busyMs
  }

  isDue({ role, lastTickAt, config }: ElectionState, now: Instant): boolean {
    const beats = now < this.#busyUntil ? LIMITS.busyHeartbeats : 1
    return role.kind === 'master' && now - lastTickAt >= config.heartbeatMs / beats
  }
}
