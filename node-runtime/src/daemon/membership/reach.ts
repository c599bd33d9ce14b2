/** What a node says about how to reach it, and what a peer makes of that (MB40). */
import type { Reach } from '@baton/shared/crypto/reach'
import type { PeerAddress } from '@baton/shared/ports/peer-links'
import type { NodeConfig } from '../../config/types.ts'

export function reachOf({ advertise }: Pick<NodeConfig, 'advertise'>): Reach {
  return { address: advertise.peer }
}

/** How this node dials a peer that has signed `reach`. */
export function peerAddressOf({ address }: Reach, _isOfOwnCluster: boolean): Omit<PeerAddress, 'cluster'> {
  return { address }
}
