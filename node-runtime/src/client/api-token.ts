/** API12: the one place that decides which address gets the token of the API. An address that a node or the control plane reports may be anybody's. */
import { normalizeUrl } from './node-url.ts'

export class ApiToken {
  readonly #secret: string | undefined
  readonly #scheme: 'http' | 'https'
  readonly #given: ReadonlySet<string>
  readonly #named = new Set<string>()

  /** @param given the addresses that the holder of the token has given @throws BatonError BAD_REQUEST for one that is not valid */
  constructor(
    { token, tls }: { readonly token?: string | undefined; readonly tls?: unknown },
    given: readonly string[],
  ) {
    this.#secret = token
    this.#scheme = tls === undefined ? 'http' : 'https'
    this.#given = new Set(given.map((url) => this.#plain(url)))
  }

  /** Undefined for an address that must not get it. */
  for(url: string): string | undefined {
    const plain = this.#plain(url)
    return this.#given.has(plain) || this.#named.has(plain) ? this.#secret : undefined
  }

  /** A node at a given address has the token already, so it may name other nodes of its own member. Nobody else may. */
  learn(from: Place, named: Place): void {
    if (from.cluster === named.cluster && this.#given.has(this.#plain(from.url)))
      this.#named.add(this.#plain(named.url))
  }

  #plain(url: string): string {
    return normalizeUrl(url, this.#scheme)
  }
}

interface Place {
  readonly url: string
  readonly cluster: string
}
