/**
 * Measures how regularly this node hears the master of its cluster. Long before the master is suspected, this shows operators an overloaded thread,
 * host or link.
 */

import type { Instant, NodeId } from '@baton/shared/base/ids'
import type { NodeState } from '@baton/shared/core/node/state'
import type { Heartbeat } from '@baton/shared/formats/peer-messages'
import type { Metrics } from '../../platform/metrics/metrics.ts'

export interface HeartbeatGapsPorts {
  readonly state: () => Pick<NodeState, 'peers' | 'config'>
  readonly now: () => Instant
  readonly metrics: Pick<Metrics, 'observe'>
}

export function heartbeatGaps({ state, now, metrics }: HeartbeatGapsPorts) {
  let last: { readonly of: string; readonly at: Instant } | null = null
  return (from: NodeId, { role, token }: Heartbeat): void => {
    const { peers, config } = state()
    if (role !== 'master' || peers.links.get(from) !== config.election.cluster) return
    const of = `${from} ${token.generation}.${token.epoch}`
    const at = now()
    if (last?.of === of) metrics.observe('baton_heartbeat_gap_seconds', (at - last.at) / 1_000)
    last = { of, at }
  }
}
