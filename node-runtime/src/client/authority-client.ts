/** HTTP client for operators, who authenticate with their token (ID7). */

import { BatonError } from '@baton/shared/base/errors'
import type { ClusterId, NetworkId } from '@baton/shared/base/ids'
import type { OperatorAction, RegistryEvent } from '@baton/shared/core/mastership/registry/messages'
import type { Explanation } from '@baton/shared/core/mastership/registry/operators/explain'
import type { RegistryView } from '@baton/shared/formats/registry-view'
import * as z from 'zod'
import { AuthorityHttp, type Question } from '../platform/http/authority-http.ts'
import type { ServerTrust } from '../platform/http/http-exchange.ts'

export interface AuthorityClientOptions extends ServerTrust {
  /** `http://` or `https://`. */
  readonly url: string
  readonly network: NetworkId
  readonly token: string
}

export interface OperationRequest {
  readonly why: string
  readonly dryRun: boolean
  /** The version of the registry that the operator has seen (RG1). */
  readonly against?: number
  readonly [field: string]: unknown
}

/** The recorded events; in a dry run, those that would be recorded. `state` is null until the founder has registered. */
export interface OperationAnswer {
  readonly state: RegistryView | null
  readonly events: readonly RegistryEvent[]
}

export interface ToldEvent {
  readonly seq: number
  readonly at: number
  readonly event: RegistryEvent
  readonly hash: string
}

export interface ToldStatus {
  /** While the registry is frozen or being restored. */
  readonly nextGeneration?: number
  readonly awaited?: readonly string[]
  readonly state: RegistryView | null
  readonly heard: readonly { readonly node: string; readonly session: string; readonly reportAgeMs: number | null }[]
}

export type ToldExplanation = Explanation & {
  readonly cluster: ClusterId
  readonly alerts: readonly { readonly code: string; readonly why: string }[]
}

const EVENTS_PER_PAGE = 200

export interface EventPage {
  readonly events: readonly ToldEvent[]
  /** Value of `before` for the page before this one; null at the start. */
  readonly previous: number | null
}

/** Every method can throw a `BatonError`: an error of the authority, or UNREACHABLE. */
export class AuthorityClient {
  readonly #http: AuthorityHttp
  readonly #base: string

  constructor({ url, network, ...options }: AuthorityClientOptions) {
    this.#http = new AuthorityHttp(url, options)
    this.#base = `/v1/networks/${network}`
  }

  status(cluster: string): Promise<ToldStatus> {
    return this.#ask(cluster, 'heard')
  }

  explain(cluster: string): Promise<ToldExplanation> {
    return this.#ask(`${cluster}/explain`, 'alerts')
  }

  /** Only the control plane has this route. */
  overview<Overview>(schema: z.ZodType<Overview>): Promise<Overview> {
    return this.#http.ask(schema, `${this.#base}/overview`)
  }

  operate(cluster: string, name: OperatorAction['act'], body: OperationRequest): Promise<OperationAnswer> {
    return this.#ask(`${cluster}/acts/${name}`, 'events', { body })
  }

  /** Events after number `after`, oldest first. If there is none, the answer waits up to `waitSeconds` for the next one. */
  async events(cluster: string, after: number, waitSeconds = 0): Promise<readonly ToldEvent[]> {
    const query = `after=${after}&limit=${EVENTS_PER_PAGE}&wait=${waitSeconds}`
    const question = { waitMs: waitSeconds * 1_000 }
    const { events } = await this.#ask<{ events: readonly ToldEvent[] }>(
      `${cluster}/events?${query}`,
      'events',
      question,
    )
    if (events.every((event) => event?.seq > after)) return events
    throw wrongPage()
  }

  /** The last events before number `before`, oldest first. */
  async eventsBefore(cluster: string, before: number): Promise<EventPage> {
    const page = await this.#ask<EventPage>(`${cluster}/events?before=${before}&limit=${EVENTS_PER_PAGE}`, 'events')
    if (page.previous == null || page.previous < before) return page
    throw wrongPage()
  }

  async close(): Promise<void> {
    this.#http.close()
  }

  /** @param list a field that is a list in every such answer. The rest is not checked: it is only printed, or read by the command that asked */
  #ask<Answer>(path: string, list: string, question: Question = {}): Promise<Answer> {
    const schema = z.looseObject({ [list]: z.array(z.unknown()) }) as unknown as z.ZodType<Answer>
    return this.#http.ask(schema, `${this.#base}/clusters/${path}`, question)
  }
}

/** Whoever reads page after page would never end. */
function wrongPage(): BatonError {
  return new BatonError('PEER_MALFORMED', 'the control plane has sent other events than were asked for')
}
