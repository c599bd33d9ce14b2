/** API12: the one place that decides which address gets a token of the API. An address that a node or the control plane reports may be anybody's. */
import { isPlainToOtherHost, refusePlainToken } from '../platform/http/plain-http.ts'
import type { ClientTls, ClusterAccess, NodeTrust } from './connections.ts'
import { normalizeUrl } from './node-url.ts'

export interface ApiCredentials {
  /** For the given addresses. It takes the place of the tokens of `clusters`. */
  readonly token?: string | undefined
  readonly tls?: ClientTls | undefined
  readonly clusters?: readonly ClusterAccess[] | undefined
}

export class ApiToken {
  readonly #secret: string | undefined
  readonly #scheme: 'http' | 'https'
  readonly #clusters: readonly ClusterAccess[]
  readonly #given: ReadonlySet<string>
  readonly #named = new Set<string>()
  /** The cluster of each address that a context lists, or that a node at such an address has named. */
  readonly #clusterAt = new Map<string, ClusterAccess>()

  /** @param given the addresses that the holder of the token has given @throws BatonError BAD_REQUEST for one that is not valid, or not encrypted */
  constructor({ token, tls, clusters = [] }: ApiCredentials, given: readonly string[]) {
    this.#secret = token
    this.#scheme = tls === undefined ? 'http' : 'https'
    this.#clusters = clusters
    this.#given = new Set(given.map((url) => this.#plain(url)))
    if (token !== undefined) for (const url of this.#given) refusePlainToken(url)
    for (const access of clusters.toReversed())
      for (const url of access.urls) this.#clusterAt.set(this.#plain(url), access)
  }

  /** Undefined for an address that must not get one, and for one that must first prove its cluster. */
  for(url: string): string | undefined {
    const plain = this.#plain(url)
    if (isPlainToOtherHost(plain)) return undefined
    const isMeant = this.#given.has(plain) || this.#named.has(plain)
    return (isMeant ? this.#secret : undefined) ?? this.#clusterAt.get(plain)?.apiToken
  }

  /** ID12. Only a node of the token's own cluster may answer where that token goes. */
  trustAt(url: string): NodeTrust {
    const plain = this.#plain(url)
    const listed = this.#clusterAt.get(plain)
    if (listed !== undefined) return { clusters: [listed] }
    const isMeant = this.#given.has(plain) || this.#named.has(plain)
    return { clusters: this.#clusters, isTokenByProof: isMeant && this.#secret === undefined }
  }

  /** A node at a given or listed address has the token already, so it may name other nodes of its own member. Nobody else may. */
  learn(from: Place, named: Place): void {
    const [source, plain] = [this.#plain(from.url), this.#plain(named.url)]
    if (from.cluster !== named.cluster) return
    if (this.#given.has(source)) this.#named.add(plain)
    const access = this.#clusterAt.get(source)
    if (access?.cluster === from.cluster && !this.#clusterAt.has(plain)) this.#clusterAt.set(plain, access)
  }

  #plain(url: string): string {
    return normalizeUrl(url, this.#scheme)
  }
}

interface Place {
  readonly url: string
  readonly cluster: string
}
