/** Whether a node is cut off from its master or from the chain. Heartbeats and links show that long before a block is missed. */

import type { Instant, NodeId, SiteId } from '@baton/shared/base/ids'
import { quorum } from '@baton/shared/base/quorum'
import { heardAsMasterAt } from '@baton/shared/core/mastership/election/detection'
import { latest } from '@baton/shared/core/mastership/election/known'
import { isStalled } from '@baton/shared/core/mastership/election/reporting'
import { decidedElsewhere } from '@baton/shared/core/node/results/results'
import { isLeading, type NodeState, tipHeight } from '@baton/shared/core/node/state'
import { hasLeft, votersNow } from '@baton/shared/core/node/voters'
import { patienceMs } from '@baton/shared/formats/genesis/waits'
import type { PeerLinks } from '@baton/shared/wire/peer-links'
import type { Stale } from '../../api/stale.ts'

/** Under load, a node that is well lacks the last few blocks. */
const BEHIND_BLOCKS = 10

export type HeardLinks = Pick<PeerLinks, 'isHeard'>

/** API9: a transaction that this node takes now would wait, and not because the network is busy. */
export function isCutOff(state: NodeState, links: HeardLinks | null, now: Instant): boolean {
  const ofCluster = isLeading(state) ? isStalled(state.election, now) : isMasterUnheard(state, now)
  return ofCluster || (links !== null && whyNoQuorum(state, links) !== null)
}

/**
 * API25: why this node cannot know the present state of the chain; null if it can.
 * @param links null: whether other members are heard does not count
 * @param hasDeparted its member has left, which the chain of this node may not show yet (MB43)
 */
export function whyStale(state: NodeState, links: HeardLinks | null, now: Instant, hasDeparted: boolean): Stale | null {
  if (hasDeparted || hasLeft(state)) return 'former-member'
  if (state.results.differing !== null) return 'other-chain'
  if (isCutOff(state, links, now)) return 'cut-off'
  return decidedElsewhere(state) > tipHeight(state) + BEHIND_BLOCKS ? 'behind' : null
}

/** For a node that is not master. A stalled master counts as unheard. */
export function isMasterUnheard({ election }: NodeState, now: Instant): boolean {
  return now - latest(heardAsMasterAt(election), election.awakeSince, election.ownSince) >= patienceMs(election.config)
}

/** Whether this node has had links with a site, and has none now. @param sites of the nodes that have greeted it */
export function missesSite({ peers: { links } }: NodeState, sites: ReadonlyMap<NodeId, SiteId>, own: SiteId): boolean {
  const reached = new Set([own, ...[...links.keys()].map((node) => sites.get(node))])
  return [...sites.values()].some((site) => !reached.has(site))
}

/** Null if this node hears the masters of enough clusters to decide a block. */
export function whyNoQuorum(state: NodeState, links: HeardLinks): string | null {
  const { config, peers } = state
  if (hasLeft(state))
    return `${config.election.cluster} is a former member: its chain ends at height ${tipHeight(state)}`
  const voters = votersNow(state)
  const unreached = voters.filter((cluster) => {
    const master = peers.masterships.get(cluster)?.node
    return master === config.election.node ? !isLeading(state) : master === undefined || !links.isHeard(master)
  })
  const { length: all } = voters
  if (all - unreached.length >= quorum(all)) return null
  const needed = `${quorum(all)} of ${all} votes are needed`
  return `this node reaches no master of ${unreached.join(', ')}, and ${needed}: either the chain has stalled, or this node is cut off from it`
}
