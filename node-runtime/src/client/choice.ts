/** Chooses the node for the next attempt of a call. */
import { Endpoint, type EndpointOptions } from './endpoint.ts'
import type { KnownNetwork } from './known-network.ts'

/**
 * - `first`: uses the first of the given nodes that answers;
 * - `turn`: uses the given nodes in turn;
 * - `masters`: finds the masters and uses the clusters in turn; if no master answers, any known node.
 */
export type Route = 'first' | 'turn' | 'masters'

const READY_NODES = 2

export class Choice {
  readonly #route: Route
  readonly #known: KnownNetwork
  readonly #options: EndpointOptions
  readonly #endpoints = new Map<string, Endpoint>()
  #next = 0
  #nextMaster = 0

  constructor(route: Route, known: KnownNetwork, options: EndpointOptions) {
    this.#route = route
    this.#known = known
    this.#options = options
  }

  /** Number of attempts before a pause: each known node once. */
  get count(): number {
    return Math.max(1, this.#known.urls.length)
  }

  /** All known nodes, those that are avoided last. */
  get all(): readonly Endpoint[] {
    const endpoints = this.#known.urls.map((url) => this.#at(url))
    return [
      ...endpoints.filter(({ silence }) => !silence.isAvoided),
      ...endpoints.filter(({ silence }) => silence.isAvoided),
    ]
  }

  /** All known nodes: the given ones, then the masters, then the others. */
  get givenFirst(): readonly Endpoint[] {
    const { urls } = this.#known
    const given = urls.filter((url) => this.#known.isGiven(url))
    return [...new Set([...given, ...this.#masterUrls, ...urls])].map((url) => this.#at(url))
  }

  /** The masters, then the given nodes: who may know of a transaction that waits. Silent nodes are left out, unless all are silent. */
  get wellInformed(): readonly Endpoint[] {
    const { urls } = this.#known
    const given = urls.filter((url) => this.#known.isGiven(url))
    const all = [...new Set([...this.#masterUrls, ...given])].map((url) => this.#at(url))
    for (const endpoint of all) endpoint.silence.askIfBack()
    const answering = all.filter(({ silence }) => silence.condition !== 'silent')
    return answering.length > 0 ? answering : all
  }

  /** Null when no node is known. */
  next(): Endpoint | null {
    return this.notAvoided() ?? this.#nextInOrder()
  }

  /** Keeps connections to the nodes that would take the place of this one. The nodes of a cluster follow each other, so its standby is among them. */
  prepareFailover(inUse: Endpoint): void {
    const { urls } = this.#known
    const at = urls.indexOf(inUse.url)
    for (let step = 1; step <= READY_NODES && step < urls.length; step++) {
      const next = urls[(at + step) % urls.length]!
      if (this.#known.isGiven(next)) this.#at(next).keepReady(inUse)
    }
  }

  /** API34: the next node that is not avoided, which is where the calls go on if `first` fails. Another member's node may not accept this client. */
  second(first: Endpoint): Endpoint | null {
    const { urls } = this.#known
    const at = urls.indexOf(first.url)
    const others = [...urls.slice(at + 1), ...urls.slice(0, at)].map((url) => this.#at(url))
    const able = others.filter(({ silence }) => !silence.isAvoided)
    return able.find(({ url }) => this.#known.isGiven(url)) ?? able[0] ?? null
  }

  /** Null when every node is avoided. */
  notAvoided(): Endpoint | null {
    const chosen = (this.#route === 'masters' ? this.#master() : null) ?? this.#node()
    for (const endpoint of this.#endpoints.values()) endpoint.silence.askIfBack()
    for (const { silence } of this.#endpoints.values()) if (silence.isLost) chosen?.silence.standsInFor(silence)
    return chosen
  }

  /** For a write that waits only at silent nodes, while all others are avoided. */
  cutOff(): Endpoint | null {
    return [...this.#endpoints.values()].find(({ silence }) => silence.isOnlyCutOff) ?? null
  }

  /** In place of a node that lacks what a call needs: one that may have it. Null when every node lacks it. @param turn rises with each attempt */
  besides(lacking: ReadonlySet<Endpoint>, turn: number): Endpoint | null {
    const others = this.all.filter((endpoint) => !lacking.has(endpoint))
    return others.find(({ silence }) => !silence.isAvoided) ?? others[turn % others.length] ?? null
  }

  async close(): Promise<void> {
    await Promise.all([...this.#endpoints.values()].map((endpoint) => endpoint.close()))
  }

  /** Other routes use only the given addresses, also after `masters()`. */
  get #masterUrls(): readonly string[] {
    return this.#route === 'masters' ? this.#known.masters.flatMap(({ url }) => url ?? []) : []
  }

  #master(): Endpoint | null {
    const urls = this.#masterUrls
    for (let step = 0; step < urls.length; step++) {
      const endpoint = this.#at(urls[(this.#nextMaster + step) % urls.length]!)
      if (endpoint.silence.isAvoided) continue
      this.#nextMaster += step + 1
      return endpoint
    }
    return null
  }

  /** The preferred node among those that are not avoided. */
  #node(): Endpoint | null {
    const { urls } = this.#known
    const count = urls.length
    for (let step = 0; step < count; step++) {
      const at = (this.#next + step) % count
      const endpoint = this.#at(urls[at]!)
      if (endpoint.silence.isAvoided) continue
      this.#next = this.#route === 'first' ? at : (at + 1) % count
      return endpoint
    }
    return null
  }

  /** When all nodes are avoided, each is tried again, but a silent one only if all are silent. */
  #nextInOrder(): Endpoint | null {
    const all = this.#known.urls.map((url) => this.#at(url))
    if (all.length === 0) return null
    const from = this.#next % all.length
    const inOrder = [...all.slice(from), ...all.slice(0, from)]
    const endpoint = inOrder.find(({ silence }) => silence.condition !== 'silent') ?? inOrder[0]!
    this.#next = (all.indexOf(endpoint) + 1) % all.length
    return endpoint
  }

  #at(url: string): Endpoint {
    const known = this.#endpoints.get(url)
    if (known !== undefined) return known
    const endpoint = new Endpoint(url, { ...this.#options, mayBeShared: true })
    this.#endpoints.set(url, endpoint)
    return endpoint
  }
}
