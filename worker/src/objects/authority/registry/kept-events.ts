/**
 * RG11: the nodes keep the event log, and a restored registry takes it back. The events that it has logged since its start then move behind the recalled
 * ones, so the chain of hashes goes on. An event that a node has got or brought never moves.
 */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { brokenLink, CHAIN_START, type EventPage } from '@baton/shared/core/mastership/registry/event-chain'
import type { ToAuthority } from '@baton/shared/core/mastership/registry/node-requests'
import type { Created, Registry } from '@baton/shared/core/mastership/registry/types'
import { verifyBound } from '@baton/shared/trust/binding'
import { signStatement } from '@baton/shared/trust/statements'
import type { FromAuthority } from '@baton/shared/wire/control'
import { insertEvents, readEvents } from '../../../adapters/event-log.ts'
import { readMeta, writeMeta } from '../../../adapters/meta.ts'
import type { AuthorityParts } from '../authority.ts'

const PAGE = { events: 100, characters: 96 * 1024 }
/** After a restore, the nodes get this long to bring their copies. */
const RECALL_MS = 8_000
const [FINAL, GENERATION] = ['events-final', 'events-generation']

type Answer = FromAuthority | null

export class KeptEvents {
  readonly #parts: Pick<AuthorityParts, 'sql' | 'clock' | 'config' | 'cluster' | 'notices'>
  readonly #registry: () => Registry
  readonly #alerts: { readonly isBusy: boolean }
  #recall = { generation: 0, until: 0 }

  constructor(parts: AuthorityParts, registry: () => Registry, alerts: { readonly isBusy: boolean }) {
    this.#alerts = alerts
    this.#parts = parts
    this.#registry = registry
  }

  /** A bad page gets no answer. A refusal would end the session, and with it the failover. */
  async answer(message: Extract<ToAuthority, { t: 'getEvents' | 'events' }>): Promise<Answer> {
    if (message.t === 'events') return this.#take(message.page)
    if (this.#hashAt(message.seq) === message.hash) return await this.#give(message.seq)
    return { t: 'wantEvents', seq: Math.min(message.seq, this.#final + 1) }
  }

  async #take({ events, head }: EventPage): Promise<Answer> {
    const { sql, clock, notices, cluster } = this.#parts
    const [first, last] = [events[0]!, events.at(-1)!]
    const signed = await verifyBound(notices.trust, 'eventHead', head, notices.trust.authorityKeys)
    // The key may be retired. Then the node gets this log in place of the page.
    const isOurs = signed.ok && signed.payload.cluster === cluster.cluster && signed.payload.hash === last.hash
    if (first.seq < 1 || brokenLink(sha256, events, { seq: first.seq - 1, hash: first.previous }) !== null) return null
    if (this.#hashAt(first.seq - 1) !== first.previous)
      return first.seq > 1 ? { t: 'wantEvents', seq: first.seq - 1 } : null
    const lacked = events.filter(({ seq, hash }) => this.#hashAt(seq) !== hash)
    const [from] = lacked
    if (from !== undefined && (!isOurs || from.seq <= this.#final)) return await this.#give(first.seq - 1)
    if (from !== undefined) {
      this.#recall = { generation: (this.#registry() as Created).generation, until: clock.now() + RECALL_MS }
      // The node asks again.
      if (this.#alerts.isBusy) return null
      sql.transaction(() => {
        insertEvents(sql, lacked)
        sql.run('UPDATE alerts SET seq = -seq - ? WHERE seq >= ?', lacked.length, from.seq)
        sql.run('UPDATE alerts SET seq = -seq WHERE seq < 0')
        writeMeta(sql, FINAL, String(last.seq))
      })
    }
    return { t: 'wantEvents', seq: last.seq + 1 }
  }

  async #give(after: number): Promise<Answer> {
    const { sql, config, cluster } = this.#parts
    const events = this.#mayGive() ? readEvents(sql, after, PAGE.events, PAGE.characters) : []
    const last = events.at(-1)
    if (last === undefined) return null
    if (last.seq > this.#final) sql.transaction(() => writeMeta(sql, FINAL, String(last.seq)))
    const payload = { network: config.genesis.network, cluster: cluster.cluster, hash: last.hash }
    const head = await signStatement('eventHead', payload, config.authority.privateKey, config.trust.members.boundTo)
    return { t: 'events', page: { events, head } }
  }

  #mayGive(): boolean {
    const { sql, clock } = this.#parts
    const registry = this.#registry()
    if (registry.status !== 'founded' || registry.frozen !== null || registry.restore !== null) return false
    const { generation } = registry
    if (generation === Number(readMeta(sql, GENERATION) ?? 0)) return true
    if (this.#recall.generation !== generation) this.#recall = { generation, until: clock.now() + RECALL_MS }
    if (clock.now() < this.#recall.until) return false
    sql.transaction(() => writeMeta(sql, GENERATION, String(generation)))
    return true
  }

  /** The number of the last event that never moves. */
  get #final(): number {
    return Number(readMeta(this.#parts.sql, FINAL) ?? 0)
  }

  #hashAt(seq: number): string | undefined {
    if (seq === 0) return CHAIN_START
    return this.#parts.sql.all<{ hash: string }>('SELECT hash FROM events WHERE seq = ?', seq)[0]?.hash
  }
}
