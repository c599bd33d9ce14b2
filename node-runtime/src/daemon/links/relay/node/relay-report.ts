/** RL7: what a node tells its operator about its relays, and about the links that go through them. */

import type { ClusterId, NodeId } from '@baton/shared/base/ids'
import type { LinkedPeer, PeerAddress } from '@baton/shared/wire/peer-links'
import type { RelayReport, RelayState } from '../../../../api/node-service.ts'

export interface ReportSources {
  readonly cluster: ClusterId
  readonly dialOnly: boolean
  readonly relays: readonly RelayState[]
  readonly open: readonly LinkedPeer[]
  readonly peers: ReadonlyMap<NodeId, PeerAddress>
}

export function relayReport({ cluster, dialOnly, relays, open, peers }: ReportSources): RelayReport {
  const relayed = open.flatMap(({ node, relay, ...peer }) => {
    const needsRelay = dialOnly && peer.cluster !== cluster && peers.get(node)?.dialOnly === true
    return relay === undefined ? [] : [{ node, relay, aroundCut: !needsRelay }]
  })
  return { dialOnly, relays, relayed }
}

/** The relays of the node's own configuration with which it has no session; null if there are none. */
export function lostRelays({ relays }: RelayReport): string | null {
  const lost = relays.filter(({ own, problem }) => own && problem !== null)
  return lost.length === 0 ? null : lost.map(({ address, problem }) => `${address} (${problem})`).join(', ')
}

/** The peers whose link goes around a cut; null if there are none. */
export function cutPeers({ relayed }: RelayReport): string | null {
  const nodes = relayed.filter(({ aroundCut }) => aroundCut).map(({ node }) => node)
  return nodes.length === 0 ? null : nodes.toSorted().join(', ')
}
