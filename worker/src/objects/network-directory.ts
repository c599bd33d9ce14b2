/** Durable Object of a network's directory. It signs the master table, distributes it, and audits the masters. */

import { DurableObject } from 'cloudflare:workers'
import type { ClusterId, Credential, Jws, UnixMs } from '@baton/shared/base/ids'
import { failure, type Result, success } from '@baton/shared/base/result'
import { type Cut, hearCut, type Move, NEW_WITNESS } from '@baton/shared/core/mastership/placement/witness'
import type { ChainedEvent } from '@baton/shared/core/mastership/registry/event-chain'
import { formerMember, presentClusters } from '@baton/shared/core/membership/standing'
import type { DiagnosisSummary } from '@baton/shared/formats/diagnosis-summary'
import { type MemberSet, memberIn, newestSet } from '@baton/shared/formats/members/member-list'
import { summaryOf } from '@baton/shared/insight/describe-diagnosis'
import { diagnose } from '@baton/shared/insight/diagnosis'
import type { LastResult, Overview } from '@baton/shared/insight/overview'
import { isChainNotice } from '@baton/shared/trust/continuation-notice'
import { verifyCredential } from '@baton/shared/trust/credential'
import { signStatement } from '@baton/shared/trust/statements'
import { fittingMasters } from '@baton/shared/wire/master-table'
import type { Split } from '@baton/shared/wire/split'
import { authorityClock } from '../adapters/authority-clock.ts'
import { Backstop } from '../adapters/backstop.ts'
import { claimForGenesis } from '../adapters/database-owner.ts'
import { EventLog, readEvents, searchEvents } from '../adapters/event-log.ts'
import type { EventSearch, FoundEvents } from '../adapters/event-search.ts'
import { migrate } from '../adapters/migrations.ts'
import { durableSql, type Sql } from '../adapters/sql.ts'
import { type Config, type ConfigResult, type Env, readConfig } from '../env.ts'
import { Usage, type UsageCounts } from '../metrics/usage.ts'
import { clusterAuthority, otherDirectories } from '../place.ts'
import { running } from '../version.ts'
import { Attempts } from './authority/sessions/attempts.ts'
import { unreadEvent } from './authority/sessions/identity-events.ts'
import type { UnreadRequest } from './authority-api.ts'
import { Audience } from './directory/audience.ts'
import { Broadcast } from './directory/broadcast.ts'
import { Jurisdiction } from './directory/jurisdiction.ts'
import { type ListedMaster, MasterList } from './directory/master-list.ts'
import { NoticeBoard } from './directory/notice-board.ts'
import type { Verified } from './directory/reports.ts'
import { DIRECTORY_MIGRATIONS } from './directory/schema.ts'
import type { DirectoryApi, DirectoryEntry, DirectoryTable, DirectoryUse, SessionOf } from './directory-api.ts'
import { gatherOverview } from './gather-overview.ts'

const PUSH_RETRY_MS = 1_000
const OVERVIEW_FRESH_MS = 1_000

export class NetworkDirectory extends DurableObject<Env> implements DirectoryApi {
  readonly #usage = new Usage()
  readonly #sql: Sql
  readonly #backstop: Backstop
  readonly #masters: MasterList
  readonly #jurisdiction: Jurisdiction
  /** Set with a valid configuration, which `#open` checks. */
  #notices!: NoticeBoard
  /** Refused requests of unauthenticated callers. */
  readonly #attempts: Attempts
  #config: ConfigResult | undefined
  #signed: Pick<DirectoryTable, 'version' | 'table'> | undefined
  #heard: Audience | undefined
  #witness = NEW_WITNESS
  #overview: { readonly at: number; readonly gathered: Promise<Overview> } | undefined
  readonly #clock = authorityClock()

  constructor(context: DurableObjectState, env: Env) {
    super(context, env)
    this.#sql = durableSql(context.storage, this.#usage)
    this.#backstop = new Backstop(context.storage, this.#usage)
    this.#masters = new MasterList(this.#sql)
    this.#jurisdiction = new Jurisdiction(this.#sql, env)
    this.#attempts = new Attempts(this.#sql, this.#clock, new EventLog(this.#sql, () => {}))
    void context.blockConcurrencyWhile(async () => {
      migrate(this.#sql, DIRECTORY_MIGRATIONS, Date.now())
      await this.#backstop.recall()
      this.#config = await readConfig(env)
      if (this.#config.ok) this.#notices = new NoticeBoard(this.#sql, this.#config.config, this.#masters)
    })
  }

  async use(): Promise<DirectoryUse> {
    return this.#jurisdiction.use()
  }

  async checkPlace(): Promise<Result<null>> {
    this.#usage.requests += 1
    return this.#checkPlace()
  }

  /** An invalid configuration is the answer of `#open`. */
  async #checkPlace(): Promise<Result<null>> {
    if (this.#jurisdiction.isGood || this.#config?.ok !== true) return success(null)
    const { network } = this.#config.config.genesis
    return this.#jurisdiction.check(() => otherDirectories(this.env, network))
  }

  async learn(credential: Credential, apiAddress: string | null = null): Promise<Result<DirectoryTable>> {
    return this.#with(async (config) => {
      const mastership = await verifyCredential(this.#notices.trust, credential)
      if (!mastership.ok) return mastership
      const taken = this.#masters.take(mastership.value, apiAddress, Date.now() as UnixMs)
      if (taken === 'conflict')
        return failure('TOKEN_CONFLICT', 'the directory has recorded another node as the holder of this token')
      const table = await this.#table(config)
      if (taken === 'newer') this.#audience(config).tableChanged()
      // Also for a known grant, because the object may have been reset after it had stored the grant and before it distributed it.
      this.#push(config, table)
      return success(table)
    })
  }

  async table(known = 0): Promise<Result<DirectoryTable>> {
    return this.#with(async (config) => {
      this.#masters.countOnFrom(known)
      return success({ ...(await this.#table(config)), running: running(config.authority) })
    })
  }

  async notice(statement: Jws, source: string, isPassedOn = false): Promise<Result<{ readonly added: boolean }>> {
    return this.#with(async (config) => {
      const taken = await this.#notices.take(statement, Date.now() as UnixMs, isPassedOn)
      if (taken.ok) {
        if (taken.value.added && isChainNotice(statement)) await this.#membersChanged(config)
        this.#pushNotices(config)
        return taken
      }
      const { code, why } = taken
      return this.#attempts.refused(source, { event: 'notice-refused', who: 'unknown', why, code, evidence: null })
    })
  }

  async #membersChanged(config: Config): Promise<void> {
    this.#masters.membersChanged()
    this.#overview = undefined
    this.#audience(config).tableChanged()
    this.#push(config, await this.#table(config))
  }

  async members(): Promise<Result<MemberSet>> {
    return this.#with(() => success(this.#members()))
  }

  #members(): MemberSet {
    return newestSet(this.#notices.trust.members)
  }

  async unread(request: UnreadRequest, source: string): Promise<Result<null>> {
    return this.#with(() => {
      this.#attempts.refused(source, unreadEvent(request))
      return success(null)
    })
  }

  async notices(): Promise<Result<readonly Jws[]>> {
    return this.#with(() => success(this.#notices.all()))
  }

  async results(report: Jws, from: SessionOf): Promise<Result<null>> {
    return this.#hear('results', from, (audience) => audience.reports.results(report))
  }

  async findings(findings: Jws, from: SessionOf): Promise<Result<null>> {
    return this.#hear('findings', from, (audience) => audience.reports.findings(findings))
  }

  async cut(cluster: ClusterId, cut: Cut | null): Promise<Result<Move | null>> {
    return this.#with((config) => {
      const { preferredSite = null } = this.#members().policy
      const { witness, move } = hearCut(this.#witness, cluster, cut, {
        now: this.#clock.now(),
        ...this.#audience(config).chain(),
        masters: this.#masters.all(),
        preferredSite,
      })
      this.#witness = witness
      return success(move)
    })
  }

  async split(): Promise<Result<Split | null>> {
    return this.#with(async (config) => success((await this.#freshOverview(config)).split ?? null))
  }

  async diagnosis(): Promise<Result<DiagnosisSummary>> {
    return this.#with(async (config) => success(await this.#diagnose(config)))
  }

  async lastResults(): Promise<Result<readonly LastResult[]>> {
    return this.#with((config) => success(this.#audience(config).lastResults()))
  }

  async #diagnose(config: Config): Promise<DiagnosisSummary> {
    return summaryOf(diagnose(await this.#freshOverview(config)))
  }

  #freshOverview(config: Config): Promise<Overview> {
    const at = this.#clock.now()
    if (this.#overview === undefined || at - this.#overview.at >= OVERVIEW_FRESH_MS) {
      const lastResults = async () => this.#audience(config).lastResults()
      this.#overview = { at, gathered: gatherOverview(this.env, config.genesis.network, this.#members(), lastResults) }
    }
    return this.#overview.gathered
  }

  async #hear(
    kind: string,
    from: SessionOf,
    verify: (audience: Audience) => Promise<Result<readonly Verified[]>>,
  ): Promise<Result<null>> {
    return this.#with(async (config) => {
      const audience = this.#audience(config)
      return audience.hear(kind, from, await verify(audience))
    })
  }

  async usage(): Promise<Result<UsageCounts>> {
    return this.#with(() => success(this.#usage.counts))
  }

  async events(after: number, limit: number): Promise<Result<readonly ChainedEvent[]>> {
    return this.#with(() => success(readEvents(this.#sql, after, limit)))
  }

  async searchEvents(search: EventSearch): Promise<Result<FoundEvents>> {
    return this.#with(() => success(searchEvents(this.#sql, search)))
  }

  override async alarm(): Promise<void> {
    this.#backstop.rang()
    const config = this.#open()
    if (!config.ok) return
    this.#audience(config.value).tick()
    this.#push(config.value, await this.#table(config.value))
    this.#pushNotices(config.value)
  }

  #audience(config: Config): Audience {
    const { genesis, webhook } = config
    this.#heard ??= new Audience({
      sql: this.#sql,
      genesis,
      trust: this.#notices.trust,
      masters: this.#masters,
      clock: this.#clock,
      backstop: this.#backstop,
      webhook,
      diagnose: () => this.#diagnose(config),
      authorityOf: (cluster) => clusterAuthority(this.env, genesis.network, cluster),
      meanwhile: (work) => this.ctx.waitUntil(work),
    })
    return this.#heard
  }

  async #with<T>(work: (config: Config) => Result<T> | Promise<Result<T>>): Promise<Result<T>> {
    const placed = this.#jurisdiction.isGood ? null : await this.#checkPlace()
    if (placed?.ok === false) return placed
    const config = this.#open()
    return config.ok ? work(config.value) : config
  }

  /** Call once in every request. */
  #open(): Result<Config> {
    this.#usage.requests += 1
    if (this.#config?.ok !== true)
      return failure('CONFIG_INVALID', this.#config?.error.message ?? 'the configuration has not been read yet')
    const owned = claimForGenesis(this.#sql, this.#config.config.genesisHash)
    return owned.ok ? success(this.#config.config) : owned
  }

  /** Signs each version once. */
  async #table(config: Config): Promise<DirectoryTable> {
    const { version } = this.#masters
    const { trust, count: notices, history } = this.#notices
    // RC5: the admission of a cluster may be given up.
    const admitted = this.#masters.listed().filter(({ mastership }) => memberIn(this.#members(), mastership.cluster))
    const { listed = [], left = [] } = Object.groupBy(admitted, ({ mastership }) =>
      formerMember(trust, mastership.cluster) === null ? 'listed' : 'left',
    )
    const unsigned = { masters: listed.map(entryOf), former: left.map(entryOf), notices }
    if (this.#signed?.version === version) return { ...this.#signed, ...unsigned }
    const credentials = fittingMasters(listed.map(({ mastership }) => mastership.credential))
    const payload = { network: config.genesis.network, version, masters: credentials, ...history }
    const table = await signStatement('masterTable', payload, config.authority.privateKey)
    if (this.#signed === undefined || this.#signed.version < version) this.#signed = { version, table }
    return { version, table, ...unsigned }
  }

  /** Also to the authorities of former members, which must learn that they have left. */
  #pushNotices({ genesis }: Config): void {
    const clusters = this.#notices.trust.clusters.map(({ cluster }) => cluster)
    if (this.#notices.missing(clusters).length === 0) return
    this.#backstop.wakeAt(Date.now() + PUSH_RETRY_MS)
    const authorityOf = (cluster: ClusterId) => clusterAuthority(this.env, genesis.network, cluster)
    this.ctx.waitUntil(this.#notices.push(clusters, authorityOf))
  }

  /** Does not wait for the authorities, because the caller has to answer its own clients. */
  #push(config: Config, { version, table }: DirectoryTable): void {
    const { network } = config.genesis
    const broadcast = new Broadcast(
      this.#sql,
      presentClusters(this.#notices.trust).map(({ cluster }) => cluster),
      (cluster) => clusterAuthority(this.env, network, cluster),
    )
    if (broadcast.missing(version).length === 0) return
    this.#backstop.wakeAt(Date.now() + PUSH_RETRY_MS)
    this.ctx.waitUntil(broadcast.push(version, table))
  }
}

function entryOf({ mastership, apiAddress }: ListedMaster): DirectoryEntry {
  const { cluster, generation, epoch, node, recovering } = mastership
  return { cluster, generation, epoch, node, recovering, apiAddress }
}
