/** How a drill reaches the network: the overview, the arbiter of each cluster that it has a token for, and the API of nodes. */

import { randomBytes } from 'node:crypto'
import { BatonError } from '@baton/shared/base/errors'
import type { NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { DRILL_MARK } from '@baton/shared/core/mastership/registry/grants/switchover'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import type { Overview } from '@baton/shared/insight/overview'
import type { NodeStatus } from '../../api/node-service.ts'
import { arbiterTrust } from '../../client/api-credentials.ts'
import { ApiToken } from '../../client/api-token.ts'
import { AuthorityClient } from '../../client/authority-client.ts'
import { BatonClient } from '../../client/baton-client.ts'
import type { ApplicationModule } from '../../setup/application-module.ts'
import { Sources, type SourcesOptions } from '../console/local/sources.ts'
import type { Part, Plan } from './format.ts'

export interface Trusted {
  readonly genesis: Genesis
  readonly application?: ApplicationModule
}

/** Where the API of a node is. */
export interface NodeAddress {
  readonly node: NodeId
  readonly url: string
}

interface When {
  /** By the clock of the arbiter; 0: now. */
  readonly at?: number
  readonly dryRun?: boolean
  /** Only if the registry has this version. */
  readonly against?: number | undefined
}

const NODE_ANSWER_MS = 5_000

export class Access {
  readonly trusted: Trusted
  readonly #options: SourcesOptions
  readonly #sources: Sources
  readonly #apiToken: ApiToken
  readonly #arbiters: ReadonlyMap<string, AuthorityClient>
  readonly #clients = new Map<string, BatonClient>()

  constructor(options: SourcesOptions & { readonly authorityUrl: string }, trusted: Trusted) {
    const { authorityUrl: url, tokens, credentials } = options
    this.trusted = trusted
    this.#options = options
    this.#apiToken = new ApiToken(credentials, options.urls)
    this.#sources = new Sources(options)
    this.#arbiters = new Map(
      tokens.map(({ text: token, operator: { network, cluster } }) => [
        cluster,
        new AuthorityClient({ url, network, token, ...arbiterTrust(url, credentials, cluster) }),
      ]),
    )
  }

  /** @throws BatonError when nobody answers */
  look(): Promise<Overview> {
    return this.#sources.look()
  }

  /** @throws BatonError FORBIDDEN without a token for the cluster */
  arbiter(cluster: string): AuthorityClient {
    const arbiter = this.#arbiters.get(cluster)
    if (arbiter === undefined)
      throw new BatonError('FORBIDDEN', `there is no operator token for ${cluster}`, {
        why: 'each cluster needs a token of its own owner',
        remedy: 'give it with --token',
      })
    return arbiter
  }

  /** @throws BatonError of the arbiter */
  async switchover(
    plan: Plan,
    { cluster }: Part,
    to: NodeId,
    { at = 0, dryRun = false, against }: When = {},
  ): Promise<void> {
    const id = `${DRILL_MARK}${plan.id}-${randomBytes(4).toString('hex')}`
    await this.arbiter(cluster).operate(cluster, 'switchover', {
      id,
      to,
      at,
      why: whyOf(plan),
      dryRun,
      ...(against !== undefined && { against }),
    })
  }

  async cancelSwitchover(plan: Plan, { cluster }: Part, against: number): Promise<void> {
    await this.arbiter(cluster).operate(cluster, 'cancel-switchover', { why: whyOf(plan), dryRun: false, against })
  }

  /** An address that the operator has given comes before the one that the node reports. */
  async addresses({ clusters }: Overview): Promise<readonly NodeAddress[]> {
    const given = await Promise.all(
      this.#options.urls.map(async (url) => {
        const status = await this.client([url])
          .status({ retryForMs: 0 })
          .catch(() => null)
        return { url, node: status?.node }
      }),
    )
    return clusters
      .flatMap(({ nodes }) => nodes)
      .flatMap(({ node, apiAddress }) => {
        const url = given.find((one) => one.node === node)?.url ?? apiAddress
        return url === null ? [] : { node, url }
      })
  }

  /** A client of this node alone. @throws BatonError UNREACHABLE when its address is unknown */
  clientOf(node: string, addresses: readonly NodeAddress[]): BatonClient {
    const url = addresses.find((address) => address.node === node)?.url
    if (url === undefined)
      throw new BatonError('UNREACHABLE', `the address of ${node} is unknown`, {
        why: 'no node in reach knows the address',
        remedy: 'give the address with --url',
      })
    return this.client([url])
  }

  /** One attempt. @throws BatonError, also when another node answers at the address */
  async statusOf(node: string, addresses: readonly NodeAddress[]): Promise<NodeStatus> {
    const status = await this.clientOf(node, addresses).status({ retryForMs: 0 })
    if (status.node === node) return status
    throw new BatonError('UNREACHABLE', `another node answers at the address of ${node}`, {
      why: 'the address belongs to another node',
      remedy: 'give the right address with --url',
    })
  }

  /** A client that prefers the first of these addresses. `close` ends it. */
  client(urls: readonly string[]): BatonClient {
    const known = this.#clients.get(urls.join())
    if (known !== undefined) return known
    const { tls, clusters, token } = this.#options.credentials
    // The client takes all its addresses for given ones.
    const isMeant = urls.every((url) => this.#apiToken.for(url) === token)
    const shown = {
      ...(tls && { tls }),
      ...(clusters && { clusters }),
      ...(token !== undefined && isMeant && { token }),
    }
    const client = new BatonClient({ ...this.trusted, ...shown, urls, connections: 4, attemptMs: NODE_ANSWER_MS })
    this.#clients.set(urls.join(), client)
    return client
  }

  async close(): Promise<void> {
    await Promise.all([this.#sources, ...this.#arbiters.values(), ...this.#clients.values()].map((one) => one.close()))
  }
}

function whyOf({ id, reason }: Plan): string {
  return `drill ${id}${reason === null ? '' : `: ${reason}`}`.slice(0, LIMITS.operatorTextCharacters).toWellFormed()
}

/** The nodes of a cluster, its master first: a client of that node feels a crash most. */
export function urlsOf(plan: Plan, { cluster, home }: Part, addresses: readonly NodeAddress[]): readonly string[] {
  return addresses
    .filter(({ node }) => plan.nodes.some((one) => one.node === node && one.cluster === cluster))
    .sort((a, b) => Number(b.node === home.node) - Number(a.node === home.node))
    .map(({ url }) => url)
}
