/** LM7, EL9: what speaks against a planned switch now, and which node could take over. */

import type { NodeId, SiteId, UnixMs } from '../../../base/ids.ts'
import type { DatedMoment } from '../../../base/step.ts'
import { successors } from '../../mastership/succession.ts'
import { wouldDoNoWorse } from '../delivery/told.ts'
import type { NodeState } from '../state.ts'
import { setNow } from '../voters.ts'

/** An idle chain decides an empty block every `heartbeatBlockMs`. After this many of them without a block, it has stalled. */
const BLOCKS_MISSED = 3

/**
 * Why this is no time to go home; null when there is no obstacle.
 * @param alert the code of an active alert that keeps a master where it is
 */
export function findObstacle(state: NodeState, alert: string | null, { now, wallClock }: DatedMoment): string | null {
  const { election, heights } = state
  const { view, peers } = election
  if (alert !== null) return `alert ${alert}`
  const refusal = foreseenRefusal(state, wallClock)
  if (refusal !== null) return refusal
  if (view!.bars.length > 0) return 'a node is quarantined'
  const stalled = [...peers].find(([, { linkUp, heartbeat }]) => linkUp && heartbeat?.stalled)
  if (stalled !== undefined) return `${stalled[0]} is stalled`
  return now - heights.heightSince > BLOCKS_MISSED * setNow(state).policy.heartbeatBlockMs
    ? 'the chain has stalled'
    : null
}

/** Why the arbiter would refuse a planned switchover, as far as this node knows; null if it would not. */
export function foreseenRefusal({ election: { view } }: NodeState, wallClock: UnixMs): string | null {
  if (view === null) return 'the registry is not known'
  if (view.recovering) return 'the cluster is recovering'
  if (view.pause !== null && wallClock < view.pause.until) return `${view.pause.by} has paused switches`
  if (view.orders.length > 0) return 'a node is quarantined'
  return view.switchover ? 'a switchover is planned' : null
}

/**
 * The best standby that would do no worse than this master. It has everything that the master has promised, because it is in the sync set.
 *
 * @param site null: anywhere
 * @param isFull LM7: whether the node has said that its disk takes no new transactions
 */
export function findHeir(
  state: NodeState,
  site: SiteId | null,
  isFull: (node: NodeId) => boolean,
  moment: DatedMoment,
): NodeId | null {
  const { view, peers, config } = state.election
  const able = (view?.members ?? []).filter(({ node, site: its }) => {
    const peer = peers.get(node)
    const isStandby = node !== config.node && view?.syncSet.includes(node) && peer?.linkUp && peer.heartbeat?.electable
    return (site === null || its === site) && isStandby && !isFull(node) && wouldDoNoWorse(state, node, moment)
  })
  const [best] = successors(able, config.site)
  return best?.node ?? null
}
