/** Durable Object of one cluster's authority. It has only the platform's callbacks; `authority/` does the work. */

import { DurableObject } from 'cloudflare:workers'
import { messageOf } from '@baton/shared/base/errors'
import type { ClusterId, Jws } from '@baton/shared/base/ids'
import { failure, type Result, success } from '@baton/shared/base/result'
import type { ForeignSilenceOf } from '@baton/shared/core/mastership/audit/types'
import type { ChainedEvent } from '@baton/shared/core/mastership/registry/event-chain'
import type { MastersTally } from '@baton/shared/core/mastership/registry/messages'
import { whyUnknown } from '@baton/shared/core/membership/standing'
import { asAdmitted, memberIn, newestSet } from '@baton/shared/formats/members/member-list'
import type { OrderView } from '@baton/shared/formats/registry-view'
import type { AccessToken } from '@baton/shared/formats/statements/types'
import type { ClusterExplanation } from '@baton/shared/insight/explain-cluster'
import { PROBE_HEADER } from '@baton/shared/wire/control'
import { authorityClock } from '../adapters/authority-clock.ts'
import { Backstop } from '../adapters/backstop.ts'
import { claimForGenesis, clusterOfDatabase, isClaimed, keepCluster } from '../adapters/database-owner.ts'
import { EventLog, searchEvents } from '../adapters/event-log.ts'
import type { EventSearch, FoundEvents } from '../adapters/event-search.ts'
import { migrate } from '../adapters/migrations.ts'
import { durableSql, type Sql } from '../adapters/sql.ts'
import { type Config, type ConfigResult, type Env, readConfig } from '../env.ts'
import { errorAnswer } from '../error-answer.ts'
import { Usage, type UsageCounts } from '../metrics/usage.ts'
import { networkDirectory, otherJurisdictions } from '../place.ts'
import { sourceOf } from '../source.ts'
import { running } from '../version.ts'
import { Authority } from './authority/authority.ts'
import { Notices } from './authority/network/notices.ts'
import { AUTHORITY_MIGRATIONS } from './authority/schema.ts'
import { Sockets } from './authority/sessions/sockets.ts'
import type {
  AuthorityApi,
  ClusterStatus,
  EventsQuery,
  JoinAnswer,
  KnownNodes,
  OperatorAnswer,
  OperatorCall,
  OperatorRequest,
  OrderAnswer,
  OwnerKeys,
  RenewalAnswer,
  RequestAnswer,
  SeenCluster,
  StatementKindOverHttp,
  UnreadRequest,
} from './authority-api.ts'

export class ClusterAuthority extends DurableObject<Env> implements AuthorityApi {
  readonly #usage = new Usage()
  readonly #sql: Sql
  readonly #backstop: Backstop
  readonly #sockets: Sockets
  #config: ConfigResult | undefined
  #known: Notices | undefined
  #authority: Authority | undefined

  constructor(context: DurableObjectState, env: Env) {
    super(context, env)
    this.#sql = durableSql(context.storage, this.#usage)
    this.#backstop = new Backstop(context.storage, this.#usage)
    this.#sockets = new Sockets(context)
    void context.blockConcurrencyWhile(async () => {
      migrate(this.#sql, AUTHORITY_MIGRATIONS, Date.now())
      await this.#backstop.recall()
      this.#config = await readConfig(env)
      const cluster = clusterOfDatabase(this.#sql)
      if (cluster !== null) this.#open(cluster)
    })
  }

  /** Opens a node's WebSocket. The Worker has checked network and cluster, and puts the cluster into the last part of the path. */
  override async fetch(request: Request): Promise<Response> {
    const authority = await this.#asked(new URL(request.url).pathname.split('/').at(-1) as ClusterId)
    if (!authority.ok) return errorAnswer(authority.code, authority.why)
    const { 0: client, 1: server } = new WebSocketPair()
    const probed = request.headers.get(PROBE_HEADER)
    if (probed === null) authority.value.accept(server, sourceOf(request))
    else authority.value.answerProbe(server, probed)
    // Cloudflare adds this header itself; other runtimes may not.
    const headers = { date: new Date().toUTCString() }
    return new Response(null, { status: 101, webSocket: client, headers })
  }

  override async webSocketMessage(socket: WebSocket, frame: string | ArrayBuffer): Promise<void> {
    this.#usage.messages += 1
    await this.#authority?.receive(socket, frame)
  }

  override async webSocketClose(socket: WebSocket, code: number, reason: string): Promise<void> {
    this.#authority?.closed(socket, code, reason)
  }

  override async webSocketError(socket: WebSocket): Promise<void> {
    this.#authority?.closed(socket, 1011, 'the connection failed')
  }

  override async alarm(): Promise<void> {
    this.#usage.requests += 1
    this.#backstop.rang()
    this.#authority?.deadlines()
  }

  async status(cluster: ClusterId): Promise<Result<ClusterStatus>> {
    const own = this.#config?.ok === true && { running: running(this.#config.config.authority) }
    return this.#with(cluster, async (authority) => success({ ...(await authority.insight.status()), ...own }))
  }

  async events(cluster: ClusterId, query: EventsQuery, caller: OperatorCall): Promise<Result<readonly ChainedEvent[]>> {
    return this.#with(cluster, (authority) => authority.events(query, caller))
  }

  async searchEvents(cluster: ClusterId, search: EventSearch): Promise<Result<FoundEvents>> {
    return this.#with(cluster, () => success(searchEvents(this.#sql, search)))
  }

  async facts(cluster: ClusterId): Promise<Result<SeenCluster>> {
    return this.#with(cluster, async (authority) => success(await authority.insight.facts()))
  }

  async admit(cluster: ClusterId, call: OperatorCall): Promise<Result<null>> {
    return this.#with(cluster, (authority) => authority.admit(call))
  }

  async admitReader(cluster: ClusterId, token: Jws): Promise<Result<AccessToken>> {
    return this.#with(cluster, (authority) => authority.admitReader(token))
  }

  async operate(cluster: ClusterId, request: OperatorRequest): Promise<OperatorAnswer> {
    const authority = await this.#asked(cluster)
    if (!authority.ok) return { ...authority, retryAfterMs: null, state: null, events: [] }
    return authority.value.operate(request)
  }

  async explain(cluster: ClusterId): Promise<Result<ClusterExplanation>> {
    return this.#with(cluster, (authority) => success(authority.insight.explain()))
  }

  async request(
    cluster: ClusterId,
    kind: StatementKindOverHttp,
    statement: string,
    certificate: string,
    source: string,
  ): Promise<RequestAnswer> {
    const authority = await this.#asked(cluster)
    if (!authority.ok) return { ...authority, retryAfterMs: null, state: null }
    return authority.value.request(kind, statement, certificate, source)
  }

  async unread(cluster: ClusterId, request: UnreadRequest, source: string): Promise<Result<null>> {
    return this.#with(cluster, (authority) => {
      authority.unread(request, source)
      return success(null)
    })
  }

  async owners(cluster: ClusterId): Promise<Result<OwnerKeys>> {
    return this.#with(cluster, (authority) => success(authority.owners()))
  }

  async usage(cluster: ClusterId): Promise<Result<UsageCounts>> {
    return this.#with(cluster, () => success(this.#usage.counts))
  }

  async nodes(cluster: ClusterId): Promise<Result<KnownNodes>> {
    return this.#with(cluster, (authority) => success(authority.nodes()))
  }

  async join(cluster: ClusterId, request: Jws, source: string): Promise<Result<JoinAnswer>> {
    return this.#with(cluster, (authority) => authority.signedRequests.join(request, source))
  }

  async renew(cluster: ClusterId, request: Jws, source: string): Promise<Result<RenewalAnswer>> {
    return this.#with(cluster, (authority) => authority.signedRequests.renew(request, source))
  }

  async notices(cluster: ClusterId, statements: readonly Jws[]): Promise<Result<null>> {
    return this.#with(cluster, async (authority) => {
      await authority.notices(statements)
      return success(null)
    })
  }

  async foreignSilence(cluster: ClusterId, silence: ForeignSilenceOf): Promise<Result<null>> {
    return this.#with(cluster, (authority) => {
      authority.foreignSilence(silence)
      return success(null)
    })
  }

  async tally(cluster: ClusterId, tally: MastersTally): Promise<Result<null>> {
    return this.#with(cluster, async (authority) => {
      await authority.tally(tally)
      return success(null)
    })
  }

  async order(cluster: ClusterId, order: OrderView, bars: boolean): Promise<Result<OrderAnswer>> {
    return this.#with(cluster, async (authority) => success(await authority.order(order, bars)))
  }

  async masters(version: number, table: Jws): Promise<Result<null>> {
    this.#usage.requests += 1
    this.#authority?.masters(version, table)
    return success(null)
  }

  async #with<T>(
    cluster: ClusterId,
    work: (authority: Authority) => Result<T> | Promise<Result<T>>,
  ): Promise<Result<T>> {
    const authority = await this.#asked(cluster)
    return authority.ok ? work(authority.value) : authority
  }

  /** Counts a billed request, then opens the authority. That of a newcomer first needs the proof of its admission (MB42). */
  async #asked(cluster: ClusterId): Promise<Result<Authority>> {
    this.#usage.requests += 1
    const placed = this.#authority !== undefined || isClaimed(this.#sql) ? null : await this.#checkPlace()
    if (placed?.ok === false) return placed
    const opened = this.#open(cluster)
    if (opened.ok || opened.code !== 'UNKNOWN_CLUSTER' || this.#config?.ok !== true) return opened
    const { config } = this.#config
    const statements = await networkDirectory(this.env, config.genesis.network).notices().catch(withoutDirectory)
    if (!statements.ok) return statements
    await this.#notices(config).take(statements.value, null)
    return this.#open(cluster)
  }

  /** CP8: before the first write of a new registry. */
  async #checkPlace(): Promise<Result<null>> {
    if (this.#config?.ok !== true || otherJurisdictions(this.env).length === 0) return success(null)
    return networkDirectory(this.env, this.#config.config.genesis.network).checkPlace().catch(withoutDirectory)
  }

  /** One for the life of the object, because it keeps in memory what follows from the stored notices. */
  #notices(config: Config): Notices {
    const events = new EventLog(this.#sql, () => this.#authority?.recorded())
    this.#known ??= new Notices(this.#sql, authorityClock(), config, events)
    return this.#known
  }

  /** The authority of this cluster. The first call binds the object to its cluster permanently. */
  #open(cluster: ClusterId): Result<Authority> {
    if (this.#authority !== undefined) return success(this.#authority)
    if (this.#config?.ok !== true) return failure('CONFIG_INVALID', this.#config?.error.message ?? 'not read yet')
    const { config } = this.#config
    const owned = claimForGenesis(this.#sql, config.genesisHash)
    if (!owned.ok) return owned
    const notices = this.#notices(config)
    const found = memberIn(newestSet(notices.trust.members), cluster)
    if (found === null) return failure('UNKNOWN_CLUSTER', whyUnknown(cluster))
    keepCluster(this.#sql, cluster)
    this.#authority = new Authority({
      config,
      cluster: asAdmitted(found),
      notices,
      sql: this.#sql,
      clock: authorityClock(),
      sockets: this.#sockets,
      backstop: this.#backstop,
      directory: () => networkDirectory(this.env, config.genesis.network),
    })
    return success(this.#authority)
  }
}

function withoutDirectory(error: unknown): Result<never> {
  return failure('UNREACHABLE', `the directory does not answer: ${messageOf(error)}`)
}
