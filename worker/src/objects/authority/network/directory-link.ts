/** Connects a cluster's authority to the network's directory: sends its grants and receives the signed master table (NW2). */

import { assert } from '@baton/shared/base/assert'
import type { KeyPair } from '@baton/shared/base/crypto/keys'
import {
  type ClusterId,
  compareTokens,
  type Jws,
  type NetworkId,
  type NodeId,
  type Token,
  type UnixMs,
} from '@baton/shared/base/ids'
import { isoDate } from '@baton/shared/base/iso-date'
import { LIMITS } from '@baton/shared/base/limits'
import type { Result } from '@baton/shared/base/result'
import type { Cut, Move } from '@baton/shared/core/mastership/placement/witness'
import type { ActiveAlert } from '@baton/shared/core/mastership/registry/alerts'
import type { FoundedRegistry, Registry } from '@baton/shared/core/mastership/registry/types'
import type { Grant } from '@baton/shared/formats/statements/types'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { peekGrant, verifyCredential } from '@baton/shared/trust/credential'
import { peekStatement, signStatement, verifyStatement } from '@baton/shared/trust/statements'
import { deleteMeta, readMeta, writeMeta } from '../../../adapters/meta.ts'
import type { Sql } from '../../../adapters/sql.ts'
import type { DirectoryApi, DirectoryTable } from '../../directory-api.ts'
import type { Credentials } from '../registry/credentials.ts'

const TABLE = 'masters'
const KNOWN = 'directory-knows'
/** Since when every attempt to send the grant has failed. */
const FAILING = 'directory-fails-since'

export interface DirectoryLinkParts {
  readonly sql: Sql
  /** Called for each request, because a stub stays broken after a call of it has thrown. */
  readonly directory: () => DirectoryApi
  readonly cluster: { readonly cluster: ClusterId }
  readonly clock: { wallNow(): UnixMs }
}

export function emptyTable(network: NetworkId, { privateKey }: KeyPair): Promise<Jws> {
  return signStatement('masterTable', { network, version: 0, masters: [] }, privateKey)
}

export class DirectoryLink {
  readonly #sql: Sql
  readonly #directory: () => DirectoryApi
  readonly #cluster: ClusterId
  readonly #clock: DirectoryLinkParts['clock']
  readonly #credentials: Credentials
  #table: { readonly version: number; readonly table: Jws } | null
  #resigned: { readonly from: Jws; readonly table: Jws } | undefined
  #busy = false
  #noticesThere: number | null = null

  constructor({ sql, directory, cluster, clock }: DirectoryLinkParts, credentials: Credentials) {
    this.#sql = sql
    this.#directory = directory
    this.#cluster = cluster.cluster
    this.#clock = clock
    this.#credentials = credentials
    const stored = readMeta(sql, TABLE)
    this.#table = stored === null ? null : JSON.parse(stored)
  }

  /** Stores the table if it is newer, and returns whether it was. The caller then sends it to the sessions. */
  take(version: number, table: Jws): boolean {
    if (this.#table !== null && version <= this.#table.version) return false
    this.#table = { version, table }
    writeMeta(this.#sql, TABLE, JSON.stringify(this.#table))
    return true
  }

  /** Number of owner-signed notices in the directory at the last poll; null before the first. */
  get noticesThere(): number | null {
    return this.#noticesThere
  }

  /** The newest known table. There must be one. */
  get newest(): Jws {
    assert(this.#table !== null, 'a table was taken')
    return this.#table.table
  }

  /** The newest known table. Without one, asks the directory, and returns an empty table when that is unreachable. */
  async table(network: NetworkId, authority: KeyPair): Promise<Jws> {
    if (this.#table === null) await this.poll()
    if (this.#table !== null) return this.#signedNow(this.#table.table, authority)
    return emptyTable(network, authority)
  }

  /** A stored table can be older than the authority's key, and nodes no longer accept the signature of a retired one (ID8). */
  async #signedNow(stored: Jws, { publicKey, privateKey }: KeyPair): Promise<Jws> {
    if (this.#resigned?.from === stored) return this.#resigned.table
    const read = peekStatement('masterTable', stored)
    const current = !read.ok || (await verifyStatement('masterTable', stored, [publicKey])).ok
    const table = current ? stored : await signStatement('masterTable', read.payload, privateKey)
    this.#resigned = { from: stored, table }
    return table
  }

  /** Asks the directory for its table. Returns whether it was newer. */
  async poll(): Promise<boolean> {
    const answer = await attempt(() => this.#directory().table(this.#table?.version ?? 0))
    if (answer === null) return false
    this.#noticesThere = answer.notices
    this.#notice(answer)
    return this.take(answer.version, answer.table)
  }

  /** The highest grant of this cluster in the newest known table, verified; null when there is none (RG8). */
  async grantOf(trust: Trust, cluster: ClusterId): Promise<Grant | null> {
    const read = this.#table === null ? null : peekStatement('masterTable', this.#table.table)
    for (const credential of read?.ok ? read.payload.masters : []) {
      const grant = peekGrant(credential.grant)
      if (grant.ok && grant.value.cluster === cluster) {
        return (await verifyCredential(trust, credential)).ok ? grant.value : null
      }
    }
    return null
  }

  /** A restored directory may have lost a grant that it had confirmed. Then the grant must be sent again. */
  #notice({ masters }: DirectoryTable): void {
    const text = readMeta(this.#sql, KNOWN)
    if (text === null) return
    const listed = masters.find(({ cluster }) => cluster === this.#cluster)
    if (listed === undefined || compareTokens(listed, JSON.parse(text) as Token) < 0) deleteMeta(this.#sql, KNOWN)
  }

  /** Whether the directory still has to confirm the recorded grant. Derived from the database, so a crash loses nothing. */
  owes(registry: Registry): registry is FoundedRegistry {
    if (registry.status !== 'founded') return false
    const text = readMeta(this.#sql, KNOWN)
    if (text === null) return true
    const known = JSON.parse(text) as Token & { readonly apiAddress?: string }
    const order = compareTokens(known, registry.lastGrant)
    return order < 0 || (order === 0 && known.apiAddress !== addressOf(registry))
  }

  /** Sends the recorded grant to the directory, and any newer one recorded in the meantime. Gives up when the directory is unreachable. */
  async tell(recorded: () => Registry): Promise<void> {
    if (this.#busy) return
    this.#busy = true
    try {
      for (let registry = recorded(); this.owes(registry); registry = recorded()) {
        const credential = await this.#credentials.of(registry)
        const apiAddress = addressOf(registry)
        const answer = await attempt(() => this.#directory().learn(credential, apiAddress))
        if (answer === null) return this.#noteFailure()
        deleteMeta(this.#sql, FAILING)
        const { generation, epoch } = registry.lastGrant
        writeMeta(this.#sql, KNOWN, JSON.stringify({ generation, epoch, apiAddress }))
      }
    } finally {
      this.#busy = false
    }
  }

  #noteFailure(): void {
    if (readMeta(this.#sql, FAILING) === null) writeMeta(this.#sql, FAILING, String(this.#clock.wallNow()))
  }

  /** HI1: the alert about a grant that does not reach the directory, if it is active. */
  stuck(): readonly ActiveAlert[] {
    const since = readMeta(this.#sql, FAILING)
    if (since === null || this.#clock.wallNow() - Number(since) < LIMITS.stuckAfterMs) return []
    const why = `the directory has not accepted the grant of ${this.#cluster} since ${isoDate(Number(since))}, so the master table is outdated`
    return [{ code: 'directory-stuck', why }]
  }

  /** Null when the directory is unreachable or refuses. */
  async notices(): Promise<readonly Jws[] | null> {
    return attempt(() => this.#directory().notices())
  }

  async notice(statement: Jws): Promise<void> {
    await attempt(() => this.#directory().notice(statement, this.#cluster, true))
  }

  /** Null when there is no move, or the directory is unreachable. */
  async cut(cut: Cut | null): Promise<Move | null> {
    return attempt(() => this.#directory().cut(this.#cluster, cut))
  }

  async results(report: Jws, node: NodeId): Promise<void> {
    await this.#bring(() => this.#directory().results(report, { cluster: this.#cluster, node }))
  }

  async findings(findings: Jws, node: NodeId): Promise<void> {
    await this.#bring(() => this.#directory().findings(findings, { cluster: this.#cluster, node }))
  }

  async #bring(call: () => ReturnType<DirectoryApi['results']>): Promise<void> {
    try {
      const answer = await call()
      if (!answer.ok) console.warn('the directory refused a report', answer.code, answer.why)
    } catch (error) {
      console.warn('the directory could not be reached', error)
    }
  }
}

/** Null when the directory is unreachable or refuses. The caller tries again later. */
async function attempt<T>(call: () => Promise<Result<T>>): Promise<T | null> {
  try {
    const answer = await call()
    if (answer.ok) return answer.value
    console.warn('the directory refused a request', answer.code, answer.why)
  } catch (error) {
    console.warn('the directory could not be reached', error)
  }
  return null
}

/** Where the last granted node serves clients; undefined when this registry does not know the node. */
function addressOf({ nodes, lastGrant }: FoundedRegistry): string | undefined {
  return nodes.get(lastGrant.node)?.apiAddress
}
