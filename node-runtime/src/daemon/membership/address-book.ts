/**
 * Knows where the nodes of the network listen: from the configuration, and from what each node has signed (MB40). For nodes whose statements have not
 * arrived, the registry (own cluster) and the nodes of their cluster (other clusters) tell. An address proves nothing; TLS does (ID5).
 * Several clusters may claim one name: an admission or the certificate that was seen on a link decides, and until then their addresses are tried in turn.
 */

import type { ClusterId, NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { Roster } from '@baton/shared/formats/peer-messages'
import type { NodeView } from '@baton/shared/formats/registry-view'
import type { Reach } from '@baton/shared/formats/statements/reach'
import type { PeerAddress } from '@baton/shared/wire/peer-links'
import type { PeerConfig } from '../../setup/config/types.ts'
import { peerAddressOf } from './reach.ts'

export interface AddressBookPorts {
  readonly self: NodeId
  readonly cluster: ClusterId
  readonly configured: readonly PeerConfig[]
  /** The address that this node advertises. */
  readonly advertised: string
  /** MB47: the member whose admission names this node. */
  readonly holderOf?: (node: NodeId) => ClusterId | null
}

/** MB41: which of two addresses of a node is dialed. The configured one may be outdated, or may be a proxy in front of the signed one. */
export interface Route {
  readonly node: NodeId
  readonly configured: string
  readonly signed: string
  readonly use: 'configured' | 'signed'
  /** `new`: it gets one more turn. `trying`: the other address is next. `works`: it has led to the node, and stays until an address changes. */
  readonly state: 'new' | 'trying' | 'works'
}

/** What a cluster says about one of its nodes. */
interface Claim {
  readonly peer: Omit<PeerAddress, 'cluster'>
  readonly isSigned: boolean
}

export class AddressBook {
  readonly #ports: AddressBookPorts
  readonly #configured: Map<NodeId, PeerAddress>
  /** For each name, the address from each cluster that claims it. The first one is tried now. */
  readonly #claims = new Map<NodeId, ReadonlyMap<ClusterId, Claim>>()
  /** For each name, the cluster in the certificate that it was seen with. */
  readonly #proven = new Map<NodeId, ClusterId>()
  readonly #routes: Map<NodeId, Route>

  /** @param routes as `routes` has returned them before a restart */
  constructor(ports: AddressBookPorts, routes: readonly Route[] = []) {
    this.#ports = ports
    this.#configured = new Map(ports.configured.map(({ node, ...peer }) => [node, peer]))
    const fitting = routes.filter(({ node, configured }) => this.#configured.get(node)?.address === configured)
    this.#routes = new Map(fitting.map((route) => [route.node, route]))
  }

  peers(): ReadonlyMap<NodeId, PeerAddress> {
    const learned = [...this.#claims].map(([node, claims]) => [node, this.#peerOf(node, claims)] as const)
    return new Map([...this.#configured, ...learned])
  }

  routes(): readonly Route[] {
    return [...this.#routes.values()]
  }

  /** True when the book has changed. */
  learn(cluster: ClusterId, nodes: readonly { readonly node: NodeId; readonly address: string }[]): boolean {
    let changed = false
    for (const { node, address } of nodes) {
      const known = this.#claims.get(node)?.get(cluster)
      if (this.#configured.has(node) || known?.isSigned === true || known?.peer.address === address) continue
      changed = this.#claim(cluster, node, { peer: { address }, isSigned: false }) || changed
    }
    return changed
  }

  /** Takes the newest statement of a node. False when the name is that of another cluster's node, or when its cluster has no place left. */
  learnSigned(cluster: ClusterId, node: NodeId, reach: Reach): boolean {
    const configured = this.#configured.get(node)
    if (configured !== undefined && configured.cluster !== cluster) return false
    const peer = peerAddressOf(reach)
    if (!this.#claim(cluster, node, { peer, isSigned: true })) return false
    const before = this.#routes.get(node)
    if (configured !== undefined && before?.signed !== peer.address) {
      const use = before === undefined ? 'configured' : 'signed'
      this.#routes.set(node, { node, configured: configured.address, signed: peer.address, use, state: 'new' })
    }
    return true
  }

  /** The node has confirmed its signed address on a link that was dialed to `dialed`. True when that is new. */
  reached(node: NodeId, dialed: string): boolean {
    const route = this.#routes.get(node)
    if (route === undefined || route.state === 'works' || ![route.configured, route.signed].includes(dialed))
      return false
    this.#routes.set(node, { ...route, use: dialed === route.configured ? 'configured' : 'signed', state: 'works' })
    return true
  }

  /** Tries the other address of each node that has two, and no link. True when there are any. */
  tryNextRoutes(isLinked: (node: NodeId) => boolean): boolean {
    const open = this.routes().filter(
      ({ node, configured, signed, state }) => configured !== signed && state !== 'works' && !isLinked(node),
    )
    for (const route of open) {
      const other = route.use === 'signed' ? 'configured' : 'signed'
      this.#routes.set(route.node, { ...route, use: route.state === 'new' ? route.use : other, state: 'trying' })
    }
    return open.length > 0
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

  /** MB43: drops the nodes of a former member, whose names are free from now on. True when there were any. */
  forget(cluster: ClusterId): boolean {
    const configured = [...this.#configured].filter(([, peer]) => peer.cluster === cluster)
    for (const [node] of configured) {
      this.#configured.delete(node)
      this.#routes.delete(node)
    }
    const claimed = [...this.#claims].filter(([, claims]) => claims.has(cluster))
    for (const [node, claims] of claimed) {
      if (claims.size === 1) this.#claims.delete(node)
      else this.#claims.set(node, new Map([...claims].filter(([claimant]) => claimant !== cluster)))
    }
    for (const [node, proven] of this.#proven) if (proven === cluster) this.#proven.delete(node)
    return configured.length + claimed.length > 0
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

  #claim(cluster: ClusterId, node: NodeId, claim: Claim): boolean {
    const claims = this.#claims.get(node) ?? new Map<ClusterId, Claim>()
    const isFull = !claims.has(cluster) && this.#claimsOf(cluster) >= LIMITS.nodesPerCluster
    if (node === this.#ports.self || isFull) return false
    this.#claims.set(node, new Map([...claims, [cluster, claim]]))
    return true
  }

  #peerOf(node: NodeId, claims: ReadonlyMap<ClusterId, Claim>): PeerAddress {
    const [claimant, { peer }] = [...claims][0]!
    const route = this.#routes.get(node)
    if (route !== undefined) return { ...peer, address: route[route.use], cluster: claimant }
    const cluster = this.#ports.holderOf?.(node) ?? this.#proven.get(node)
    if (cluster === undefined) return { ...peer, cluster: claimant, claimed: true }
    return { ...(claims.get(cluster)?.peer ?? peer), cluster }
  }

  #claimsOf(cluster: ClusterId): number {
    return [...this.#claims.values()].filter((claims) => claims.has(cluster)).length
  }
}
