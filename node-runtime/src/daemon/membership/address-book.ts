/**
 * Knows where the nodes of the network listen. The configuration has priority, because the operator wrote it. The addresses of nodes that joined
 * later come from the registry (own cluster) and from the nodes of their cluster (other clusters). An address proves nothing; TLS does (ID5).
 * Several clusters may claim one name: the certificate that was seen on a link decides, and until then their addresses are tried in turn.
 */
import type { ClusterId, NodeId } from '@baton/shared/ids'
import { LIMITS } from '@baton/shared/limits'
import type { PeerAddress } from '@baton/shared/ports/peer-links'
import type { Roster } from '@baton/shared/protocol/peer'
import type { NodeView } from '@baton/shared/protocol/registry-view'

export interface AddressBookPorts {
  readonly self: NodeId
  readonly cluster: ClusterId
  readonly configured: readonly { readonly node: NodeId; readonly cluster: ClusterId; readonly address: string }[]
  /** The address that this node advertises. */
  readonly advertised: string
}

export class AddressBook {
  readonly #ports: AddressBookPorts
  readonly #configured: ReadonlyMap<NodeId, PeerAddress>
  /** For each name, the address from each cluster that claims it. The first one is tried now. */
  readonly #claims = new Map<NodeId, ReadonlyMap<ClusterId, string>>()
  /** For each name, the cluster in the certificate that it was seen with. */
  readonly #proven = new Map<NodeId, ClusterId>()

  constructor(ports: AddressBookPorts) {
    this.#ports = ports
    this.#configured = new Map(ports.configured.map(({ node, address, cluster }) => [node, { address, cluster }]))
  }

  peers(): ReadonlyMap<NodeId, PeerAddress> {
    const learned = [...this.#claims].map(([node, claims]) => [node, this.#peerOf(node, claims)] as const)
    return new Map([...learned, ...this.#configured])
  }

  /** True when the book has changed. */
  learn(cluster: ClusterId, nodes: readonly { readonly node: NodeId; readonly address: string }[]): boolean {
    let changed = false
    for (const { node, address } of nodes) {
      if (node === this.#ports.self || this.#configured.has(node)) continue
      const claims = this.#claims.get(node) ?? new Map<ClusterId, string>()
      if (claims.get(cluster) === address) continue
      if (!claims.has(cluster) && this.#claimsOf(cluster) >= LIMITS.nodesPerCluster) continue
      this.#claims.set(node, new Map([...claims, [cluster, address]]))
      changed = true
    }
    return changed
  }

  learnClusterNodes(nodes: readonly NodeView[]): boolean {
    const { cluster } = this.#ports
    return this.learn(
      cluster,
      nodes.map(({ node, peerAddress }) => ({ node, address: peerAddress })),
    )
  }

  /** Records that this node has a valid certificate of this cluster. True when the book has changed. */
  prove(node: NodeId, cluster: ClusterId): boolean {
    const changed = this.#proven.get(node) !== cluster && this.#claims.has(node)
    this.#proven.set(node, cluster)
    return changed
  }

  /** Tries the next claim for each name that several clusters claim and that was not seen with a certificate. True when there are any. */
  tryNextClaims(): boolean {
    const disputed = [...this.#claims].filter(([node, claims]) => claims.size > 1 && !this.#proven.has(node))
    for (const [node, claims] of disputed) {
      const [first, ...rest] = claims
      this.#claims.set(node, new Map([...rest, first!]))
    }
    return disputed.length > 0
  }

  /** The nodes of this cluster, as they are sent to the nodes of other clusters. */
  own(): Roster['nodes'] {
    const { self, cluster, advertised } = this.#ports
    const others = [...this.peers()].flatMap(([node, peer]) =>
      peer.cluster === cluster ? [{ node, address: peer.address }] : [],
    )
    return [{ node: self, address: advertised }, ...others].slice(0, LIMITS.nodesPerCluster)
  }

  #peerOf(node: NodeId, claims: ReadonlyMap<ClusterId, string>): PeerAddress {
    const [claimant, address] = [...claims][0]!
    const cluster = this.#proven.get(node)
    if (cluster === undefined) return { address, cluster: claimant, claimed: true }
    return { address: claims.get(cluster) ?? address, cluster }
  }

  #claimsOf(cluster: ClusterId): number {
    return [...this.#claims.values()].filter((claims) => claims.has(cluster)).length
  }
}
