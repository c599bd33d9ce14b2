/** MB64: the peers of a new node in other clusters. An owner can list any name and address, and must not be able to spoil the node's configuration. */
import type { GenesisCluster } from '@baton/shared/formats/genesis/genesis'

interface Listed {
  readonly node: string
  readonly address: string
}

interface Peer extends Listed {
  readonly cluster: string
}

/** RFC 6761: no such name exists. */
const NOWHERE = '.invalid:7100'

/** A node does not start with a name or an address twice. It learns the others from signed addresses (MB40). */
export function undisputed(peers: readonly Peer[], own: readonly Listed[]): readonly Peer[] {
  const all = [...peers, ...own]
  return peers.filter((peer) =>
    all.every((other) => other === peer || (other.node !== peer.node && other.address !== peer.address)),
  )
}

/**
 * Nor does it start without a node of each member of genesis. A member without an undisputed node gets its founder, with an address that leads
 * nowhere. The signed address is dialed then (MB41).
 * @param founders the other members of genesis that have not left
 */
export function listedPeers(
  listed: readonly Peer[],
  own: readonly Listed[],
  founders: readonly GenesisCluster[],
): readonly Peer[] {
  const isTaken = ({ node, cluster }: Peer) => founders.some((one) => one.founder === node && one.cluster !== cluster)
  const peers = undisputed(
    listed.filter((peer) => !isTaken(peer) && !peer.address.includes(NOWHERE)),
    own,
  )
  const absent = founders.filter(({ cluster }) => !peers.some((peer) => peer.cluster === cluster))
  return [
    ...peers,
    ...absent.map(({ cluster, founder }) => ({ node: founder, cluster, address: `${founder}${NOWHERE}` })),
  ]
}
