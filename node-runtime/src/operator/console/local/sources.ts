/** Asks the control plane and the nodes for `baton console`, with the tokens that the browser never gets. */

import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import type { NodeFacts, Overview, Silence } from '@baton/shared/insight/overview'
import { z } from 'zod'
import { rankOf, type Stale } from '../../../api/stale.ts'
import { ApiToken } from '../../../client/api-token.ts'
import { Endpoint, type EndpointOptions } from '../../../client/endpoint.ts'
import { KnownNetwork } from '../../../client/known-network.ts'
import { AuthorityHttp } from '../../../platform/http/authority-http.ts'
import { isFromNode } from '../../../platform/http/authority-url.ts'
import { inert } from '../../../platform/text/inert.ts'
import { silenceAt } from '../../status/ask-node.ts'
import type { LocalOverview, Operator } from '../protocol.ts'
import { mergeOverviews } from './merge.ts'
import { overviewSchema } from './overview-schema.ts'

export interface SourcesOptions {
  /** Null: only nodes are asked. */
  readonly authorityUrl: string | null
  /** Of one network; at most one for each cluster. */
  readonly tokens: readonly { readonly text: string; readonly operator: Operator }[]
  /** More nodes are learned from the answers, unless `onlyGiven` is set. */
  readonly urls: readonly string[]
  readonly onlyGiven?: boolean
  readonly credentials: Pick<EndpointOptions, 'tls'> & { readonly token?: string | undefined }
}

type Look = Omit<LocalOverview, 'operators' | 'demo'>

/** How long an overview waits for a node, and for the control plane. */
const NODE_LOOK_MS = 2_000
const AUTHORITY_LOOK_MS = 4_000
const READ_MS = 5_000
/** Records that differ by less count as equal, so that the page does not jump between nodes. */
const EQUAL_RECORDS_MS = 5_000

const anyObject = z.looseObject({})
const recordSchema = z.looseObject({ knownMs: z.number() })

export class Sources {
  readonly #options: SourcesOptions
  #known: KnownNetwork
  readonly #apiToken: ApiToken
  readonly #endpoints = new Map<string, Endpoint>()
  readonly #silent = new Map<Endpoint, Silence | undefined>()
  /** API25: what each node has said of itself with its last overview. */
  readonly #stale = new Map<Endpoint | undefined, Stale | null>()
  /** Those that the control plane has not refused. Each refusal is an event in its log, so a refused token is not tried again and again. */
  #tokens: SourcesOptions['tokens']
  #refusal: BatonError | null = null
  /** The nodes that answered last time; those that know the present state first. */
  #readers: readonly Endpoint[] = []
  #network: string | undefined

  constructor(options: SourcesOptions) {
    this.#options = options
    this.#tokens = options.tokens
    this.#network = options.tokens[0]?.operator.network
    this.#apiToken = new ApiToken(options.credentials, options.urls)
    this.#known = new KnownNetwork(null, options.urls, options.credentials.tls !== undefined)
  }

  get operators(): LocalOverview['operators'] {
    return this.#tokens.map(({ operator: { network, cluster, name, role } }) => ({ network, cluster, name, role }))
  }

  /** API25: why even the best node of the last look cannot know the present state. */
  get stale(): Stale | null {
    return this.#stale.get(this.#readers[0]) ?? null
  }

  /** @throws BatonError when nobody answers */
  async look(): Promise<Look> {
    const asked = this.#answering()
    const known = this.#endpoints.size
    const [central, ...answers] = await Promise.allSettled([
      this.#centralOverview(),
      ...asked.map((node) => this.#overviewOf(node)),
    ])
    if (this.#known.urls.length === 0 && central.status === 'rejected' && isFromNode(central.reason)) {
      this.#known = new KnownNetwork(null, [this.#options.authorityUrl!], this.#options.credentials.tls !== undefined)
      return this.look()
    }
    const seen = [central, ...answers].flatMap((one) => (one.status === 'fulfilled' ? (one.value ?? []) : []))
    if (seen.length === 0) {
      const errors = [central, ...answers].flatMap((one) => (one.status === 'rejected' ? one.reason : []))
      throw errors[Number(central.status === 'rejected' && isFromNode(central.reason))]
    }
    const merged = mergeOverviews(seen)
    const heights = answers.flatMap((one, index) =>
      one.status === 'fulfilled' ? { node: asked[index]!, height: one.value.chain?.height ?? 0 } : [],
    )
    const isBehind = ({ height }: { height: number }) => Number(height < (merged.chain?.height ?? 0) - LIMITS.lagBlocks)
    const rank = ({ node }: { node: Endpoint }) => rankOf(this.#stale.get(node) ?? null)
    this.#readers = heights.sort((a, b) => rank(a) - rank(b) || isBehind(a) - isBehind(b)).map(({ node }) => node)
    // Masters first, so that every cluster is among the nodes that are asked.
    const nodes = merged.clusters
      .flatMap((facts) => facts.nodes)
      .sort((a, b) => Number(b.role === 'master') - Number(a.role === 'master'))
    await this.#known.learn(
      [],
      nodes.flatMap(({ apiAddress }) => apiAddress ?? []),
    )
    if (this.#nodes().length > known) return this.look()
    const clusters = merged.clusters.map((facts) => ({
      ...facts,
      nodes: facts.nodes.map((one) => this.#withSilence(one)),
    }))
    return {
      ...merged,
      clusters,
      controlPlaneError: central.status === 'rejected' ? (central.reason as Error).message : null,
    }
  }

  /** Asks one node after another, because a node may lack old blocks, the newest one, or the index. @throws BatonError of a node */
  async read(path: string): Promise<unknown> {
    const errors: BatonError[] = []
    for (const node of this.#firstReaders()) {
      try {
        let isOtherChain = false
        const answer = await node.request({
          method: 'GET',
          path,
          onSaid: ({ stale }) => {
            isOtherChain = stale === 'other-chain'
          },
        })
        if (!isOtherChain) return answer
        errors.push(new BatonError('PROOF_INVALID', `${node.url} has blocks or results that the network has not`))
      } catch (error) {
        if (!(error instanceof BatonError) || error.code === 'BAD_REQUEST') throw error
        errors.push(error)
      }
    }
    const told =
      errors.find(({ details }) => details?.state === 'waiting' || details?.state === 'decided') ??
      errors.find(({ code }) => code === 'NOT_FOUND')
    throw told ?? errors[0] ?? new BatonError('UNREACHABLE', 'no node is known', { remedy: 'give --url' })
  }

  /** The availability as that node tells it which knows most of the period. @throws BatonError of a node */
  async longestRecord(path: string): Promise<unknown> {
    const asked = this.#firstReaders().map((node) => node.request({ method: 'GET', path, withinMs: NODE_LOOK_MS }))
    const records = (await Promise.allSettled(asked)).flatMap((one) =>
      one.status === 'fulfilled' ? (recordSchema.safeParse(one.value).data ?? []) : [],
    )
    const most = Math.max(...records.map(({ knownMs }) => knownMs))
    return records.find(({ knownMs }) => knownMs >= most - EQUAL_RECORDS_MS) ?? this.read(path)
  }

  /** @param cluster whose token is sent; null: any @throws BatonError of the control plane */
  async ask(
    cluster: string | null,
    path: string,
    { body, answerMs }: { body?: object; answerMs?: number } = {},
  ): Promise<unknown> {
    const { authorityUrl, credentials } = this.#options
    const token = this.#tokens.find(({ operator }) => cluster === null || operator.cluster === cluster)
    if (authorityUrl === null || token === undefined) {
      throw new BatonError('FORBIDDEN', `baton console has no valid operator token for ${cluster ?? 'this network'}`, {
        remedy: 'start it with --authority-url and --token FILE',
      })
    }
    const ca = credentials.tls?.ca
    const http = new AuthorityHttp(authorityUrl, {
      token: token.text,
      ...(ca && { ca }),
      ...(answerMs && { answerMs }),
    })
    try {
      return await http.ask(anyObject, path, body === undefined ? {} : { body })
    } catch (error) {
      if (!(error instanceof BatonError) || error.code !== 'UNAUTHENTICATED' || isFromNode(error)) throw error
      this.#tokens = this.#tokens.filter((other) => other !== token)
      this.#refusal = error
      throw error
    }
  }

  async close(): Promise<void> {
    await Promise.all([...this.#endpoints.values()].map((node) => node.close()))
  }

  /** Whether a node is down, hangs or is out of reach, as `baton status` finds it. */
  #withSilence(facts: NodeFacts): NodeFacts {
    const [, silence] = [...this.#silent].find(([{ url }]) => url.endsWith(`//${facts.apiAddress}`)) ?? []
    return facts.up || silence === undefined ? facts : { ...facts, silence }
  }

  #firstReaders(): readonly Endpoint[] {
    return (this.#readers.length > 0 ? this.#readers : this.#nodes()).slice(0, LIMITS.consoleReadAttempts)
  }

  async #centralOverview(): Promise<Overview | null> {
    if (this.#options.authorityUrl === null) return null
    if (this.#tokens.length === 0 && this.#refusal !== null) throw this.#refusal
    const answer = await this.ask(null, `/v1/networks/${this.#network}/overview`, { answerMs: AUTHORITY_LOOK_MS })
    return this.#checked(answer, this.#options.authorityUrl)
  }

  async #overviewOf(node: Endpoint): Promise<Overview> {
    const began = performance.now()
    try {
      const overview = this.#checked(
        await node.request({
          method: 'GET',
          path: '/v1/overview',
          withinMs: NODE_LOOK_MS,
          onSaid: ({ stale }) => this.#stale.set(node, stale),
        }),
        node.url,
      )
      this.#silent.delete(node)
      return overview
    } catch (error) {
      this.#silent.set(node, await silenceAt(node.url, performance.now() - began))
      throw error
    }
  }

  /** The nodes to wait for. Silent ones, such as those behind the firewall of another member, are asked on the side until they answer. */
  #answering(): readonly Endpoint[] {
    const answering = this.#nodes().filter((node) => !this.#silent.has(node))
    if (answering.length === 0) return this.#nodes()
    for (const node of this.#silent.keys()) this.#overviewOf(node).catch(() => undefined)
    return answering
  }

  #checked(answer: unknown, url: string): Overview {
    const { data } = overviewSchema.safeParse(answer)
    this.#network ??= data?.network
    if (data !== undefined && data.network === this.#network) return inert(data)
    throw new BatonError('UNREACHABLE', `${url} does not answer with an overview of ${this.#network ?? 'a network'}`)
  }

  #nodes(): readonly Endpoint[] {
    for (const url of this.#known.urls.slice(0, LIMITS.consoleNodes)) {
      if (this.#endpoints.has(url) || (this.#options.onlyGiven && !this.#known.isGiven(url))) continue
      const shown = { tls: this.#options.credentials.tls, token: this.#apiToken }
      this.#endpoints.set(url, new Endpoint(url, { connections: 4, attemptMs: READ_MS, ...shown }))
    }
    return [...this.#endpoints.values()]
  }
}
