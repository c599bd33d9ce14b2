/** A survey with the tokens of an operator, and requests to the control plane and to the best nodes that it has found. The browser never gets the tokens. */

import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import type { Overview } from '@baton/shared/insight/overview'
import * as z from 'zod'
import { rankOf, type Stale } from '../../../api/stale.ts'
import { arbiterTrust } from '../../../client/api-credentials.ts'
import type { Endpoint } from '../../../client/endpoint.ts'
import { AuthorityHttp } from '../../../platform/http/authority-http.ts'
import { isFromNode } from '../../../platform/http/authority-url.ts'
import { inert } from '../../../platform/text/inert.ts'
import { endpointOf } from '../../status/ask-node.ts'
import { type Surveyed, type SurveyOptions, Surveyor } from '../../status/survey.ts'
import type { LocalOverview, Operator } from '../protocol.ts'
import { overviewSchema } from './overview-schema.ts'

export interface SourcesOptions extends SurveyOptions {
  /** Null: only nodes are asked. */
  readonly authorityUrl: string | null
  /** Of one network; at most one for each cluster. */
  readonly tokens: readonly { readonly text: string; readonly operator: Operator }[]
  readonly credentials: NonNullable<SurveyOptions['credentials']>
}

type Look = Omit<LocalOverview, 'operators' | 'demo'>

const RECORD_MS = 2_000
const AUTHORITY_LOOK_MS = 4_000
const READ_MS = 5_000
/** Records that differ by less count as equal, so that the page does not jump between nodes. */
const EQUAL_RECORDS_MS = 5_000

const anyObject = z.looseObject({})
const recordSchema = z.looseObject({ knownMs: z.number() })

export class Sources {
  readonly #options: SourcesOptions
  readonly #surveyor: Surveyor
  readonly #endpoints = new Map<string, Endpoint>()
  /** Those that the control plane has not refused. Each refusal is an event in its log, so a refused token is not tried again and again. */
  #tokens: SourcesOptions['tokens']
  /** Of the other tokens, by cluster. */
  readonly #refusals = new Map<string, BatonError>()
  /** What the last look has found. */
  nodes: readonly Surveyed[] = []
  /** The nodes that answered last time; those that know the present state first. */
  #readers: readonly { readonly url: string; readonly stale: Stale | null }[]
  /** MJ1: the address of the control plane, if it is that of an arbiter node. */
  #arbiterNode: readonly string[] = []

  constructor(options: SourcesOptions) {
    this.#options = options
    this.#tokens = options.tokens
    this.#readers = options.urls.map((url) => ({ url, stale: null }))
    const network = options.tokens[0]?.operator.network
    this.#surveyor = new Surveyor({ ...options, network, nodesMax: LIMITS.consoleNodes, onlyOverviews: true })
  }

  get operators(): LocalOverview['operators'] {
    return this.#tokens.map(({ operator: { network, cluster, name, role } }) => ({ network, cluster, name, role }))
  }

  /** API25: why even the best node of the last look cannot know the present state. */
  get stale(): Stale | null {
    return this.#readers[0]?.stale ?? null
  }

  /** @throws BatonError when nobody gives an overview */
  async look(): Promise<Look> {
    const central = this.#centralOverview().catch((error: Error) => error)
    const given = central.then((answer) => (answer instanceof Error ? null : answer))
    const { asked, nodes, overview } = await this.#surveyor.survey(this.#arbiterNode, given)
    this.nodes = nodes
    const error = await central.then((answer) => (answer instanceof Error ? answer : null))
    const seeing = nodes.flatMap(({ url, answer }) =>
      answer?.overview ? { url: url!, stale: answer.stale, height: answer.status.height } : [],
    )
    if (seeing.length === 0 && (error !== null || this.#options.authorityUrl === null)) {
      if (error !== null && !isFromNode(error)) throw error
      if (error !== null && this.#arbiterNode.length === 0) {
        this.#arbiterNode = [this.#options.authorityUrl!]
        return this.look()
      }
      throw asked[0]?.cause ?? noOverviewAt(asked[0]!.url)
    }
    const isBehind = ({ height }: { height: number }) =>
      Number(height < (overview.chain?.height ?? 0) - LIMITS.lagBlocks)
    const place = ({ url }: { url: string }) => asked.findIndex((one) => one.url === url) + 1 || asked.length + 1
    if (seeing.length > 0)
      this.#readers = seeing.sort(
        (a, b) => rankOf(a.stale) - rankOf(b.stale) || isBehind(a) - isBehind(b) || place(a) - place(b),
      )
    const refusedTokens = [...this.#refusals].map(([cluster, { message }]) => ({ cluster, message }))
    return { ...overview, controlPlaneError: error?.message ?? null, refusedTokens }
  }

  /** Asks one node after another, because a node may lack old blocks, the newest one, or the index. @throws BatonError of a node */
  async read(path: string): Promise<unknown> {
    const errors: BatonError[] = []
    for (const node of this.#endpointsOfReaders().slice(0, LIMITS.consoleReadAttempts)) {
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
    // A node that was frozen itself has no record of that time, and any node may have been.
    const asked = this.#endpointsOfReaders().map((node) => node.request({ method: 'GET', path, withinMs: RECORD_MS }))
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
    const http = new AuthorityHttp(authorityUrl, {
      token: token.text,
      ...arbiterTrust(authorityUrl, credentials, token.operator.cluster),
      ...(answerMs && { answerMs }),
    })
    try {
      return await http.ask(anyObject, path, body === undefined ? {} : { body })
    } catch (error) {
      if (!(error instanceof BatonError) || error.code !== 'UNAUTHENTICATED' || isFromNode(error)) throw error
      this.#tokens = this.#tokens.filter((other) => other !== token)
      this.#refusals.set(token.operator.cluster, error)
      throw error
    }
  }

  async close(): Promise<void> {
    await Promise.all([this.#surveyor, ...this.#endpoints.values()].map((one) => one.close()))
  }

  /** With connections of their own, so that slow reads cannot make a node look silent. */
  #endpointsOfReaders(): readonly Endpoint[] {
    return this.#readers.map(({ url }) => {
      const { tls } = this.#options.credentials
      if (!this.#endpoints.has(url)) this.#endpoints.set(url, endpointOf(url, this.#surveyor.token, tls, READ_MS))
      return this.#endpoints.get(url)!
    })
  }

  async #centralOverview(): Promise<Overview | null> {
    const { authorityUrl, tokens } = this.#options
    if (authorityUrl === null) return null
    const [refusal] = this.#refusals.values()
    if (this.#tokens.length === 0 && refusal !== undefined) throw refusal
    const network = tokens[0]?.operator.network
    const answer = await this.ask(null, `/v1/networks/${network}/overview`, { answerMs: AUTHORITY_LOOK_MS })
    const { data } = overviewSchema.safeParse(answer)
    if (data === undefined || data.network !== network) throw noOverviewAt(authorityUrl)
    return inert(data)
  }
}

function noOverviewAt(url: string): BatonError {
  return new BatonError('UNREACHABLE', `${url} does not answer with an overview of the network`)
}
