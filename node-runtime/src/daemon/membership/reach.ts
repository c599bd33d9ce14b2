/** What a node says about how to reach it, and what a peer makes of that (MB40). */
import type { Reach } from '@baton/shared/formats/statements/reach'
import type { PeerAddress } from '@baton/shared/wire/peer-links'
import type { NodeConfig } from '../../setup/config/types.ts'

export function reachOf({ advertise, links }: Pick<NodeConfig, 'advertise' | 'links'>): Reach {
  const { dialOnly, relays } = links
  return { address: advertise.peer, ...(dialOnly ? { dialOnly } : {}), ...(relays.length > 0 ? { relays } : {}) }
}

/** How this node dials a peer that has signed `reach`. */
export function peerAddressOf({ address, dialOnly, relays }: Reach): Omit<PeerAddress, 'cluster'> {
  return { address, ...(dialOnly && { dialOnly }), ...(relays && { relays }) }
}
