/**
 * Measures how regularly this node hears the master of its cluster. Long before the master is suspected, this shows operators an overloaded thread,
 * host or link.
 */

import type { Instant } from '@baton/shared/base/ids'
import type { Node } from '../node.ts'

export function measureHeartbeatGaps({ state, clock, metrics, on }: Node): void {
  let last: { readonly of: string; readonly at: Instant } | null = null
  on('heard', (from, message) => {
    if (message.t !== 'heartbeat') return
    const { role, token } = message
    const { peers, config } = state()
    if (role !== 'master' || peers.links.get(from) !== config.election.cluster) return
    const of = `${from} ${token.generation}.${token.epoch}`
    const at = clock.now()
    if (last?.of === of) metrics.observe('baton_heartbeat_gap_seconds', (at - last.at) / 1_000)
    last = { of, at }
  })
}
