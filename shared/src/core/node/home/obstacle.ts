/** EL9: what speaks against a planned switch now, and which node could take over at home. */

import type { Instant, NodeId, SiteId, UnixMs } from '../../../base/ids.ts'
import { byPriority } from '../../mastership/registry/eligibility/electable.ts'
import type { NodeState } from '../state.ts'
import { setNow } from '../voters.ts'

/** An idle chain decides an empty block every `heartbeatBlockMs`. After this many of them without a block, it has stalled. */
const BLOCKS_MISSED = 3

/**
 * Why this is no time for a planned switch; null when there is no obstacle.
 * @param alert the code of an active alert that keeps a master where it is
 */
export function findObstacle(
  state: NodeState,
  alert: string | null,
  { now, wallClock }: { readonly now: Instant; readonly wallClock: UnixMs },
): string | null {
  const { election, heights } = state
  const { view, peers } = election
  if (alert !== null) return `alert ${alert}`
  if (view === null) return 'the registry is not known'
  if (view.recovering) return 'the cluster is recovering'
  if (view.pause !== null && wallClock < view.pause.until) return `${view.pause.by} has paused switches`
  if (view.orders.length > 0 || view.bars.length > 0) return 'a node is barred'
  if (view.switchover) return 'a switchover is planned'
  const stalled = [...peers].find(([, { linkUp, heartbeat }]) => linkUp && heartbeat?.stalled)
  if (stalled !== undefined) return `${stalled[0]} is stalled`
  return now - heights.heightSince > BLOCKS_MISSED * setNow(state).policy.heartbeatBlockMs
    ? 'the chain has stalled'
    : null
}

/** The best standby at that site. It has everything that the master has promised, because it is in the sync set. */
export function findHeir({ election }: NodeState, site: SiteId): NodeId | null {
  const { view, peers, config } = election
  const able = (view?.members ?? []).filter(({ node, site: its }) => {
    const peer = peers.get(node)
    const inSyncSet = node !== config.node && view?.syncSet.includes(node)
    return its === site && inSyncSet && peer?.linkUp && peer.heartbeat?.electable
  })
  const [best] = able.sort(byPriority)
  return best?.node ?? null
}
