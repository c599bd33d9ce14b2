/** EL10: a busy node is not a dead one. Where heartbeats come late again and again, a node waits longer for the next one. */

import type { Instant, Ms, NodeId } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { patienceMs } from '../../../formats/genesis/waits.ts'
import { registry } from './known.ts'
import type { ElectionState, Lateness } from './types.ts'

/** Call before the heartbeat is noted. Only the sync set counts, so that a slow ordinary node delays no failover. */
export function withLateness(state: ElectionState, from: NodeId, now: Instant): readonly Lateness[] {
  const { peers, config, settings, lateness } = state
  const peer = peers.get(from)
  if (peer?.heardAt == null || peer.heartbeat === null) return lateness
  const ms = now - peer.heardAt - config.heartbeatMs
  if (LIMITS.busyFactor * ms <= patienceMs(settings)) return lateness
  const syncSet = registry(state)?.syncSet ?? []
  if (!syncSet.includes(from) || !syncSet.includes(config.node)) return lateness
  // One stall of this process makes the heartbeats of all peers late, and counts once.
  const earlier = lateness.filter(({ at }) => at <= peer.heardAt! && now - at < LIMITS.busyForgetMs)
  return [...earlier, { at: now, ms }]
}

/** How long a node waits for a heartbeat after these delays; 0 if it is not busy. A dropped standby delays no failover. */
export function busyWaitMs(state: ElectionState, now: Instant): Ms {
  const { lateness, settings, config } = state
  if (lateness.length < LIMITS.busyDelays) return 0 as Ms
  const recent = lateness.flatMap(({ at, ms }) => (now - at < LIMITS.busyForgetMs ? [ms] : []))
  if (recent.length < LIMITS.busyDelays || registry(state)?.syncSet.includes(config.node) === false) return 0 as Ms
  const repeated = recent.sort((a, b) => b - a)[LIMITS.busyDelays - 1]!
  return Math.ceil(Math.min(LIMITS.busyFactor * repeated, LIMITS.busyPatiences * patienceMs(settings))) as Ms
}
