/** Connects the parts of the directory's audit: takes in masters' reports, and sends orders and silences to the authorities (NW4, NW5, RG6). */

import type { Clock } from '@baton/shared/base/clock'
import { EventBudget } from '@baton/shared/base/event-budget'
import type { ClusterId, Ms } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { type Result, success } from '@baton/shared/base/result'
import type { AuditSend, AuditStep } from '@baton/shared/core/mastership/audit/types'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import type { LastResult } from '@baton/shared/insight/overview'
import type { BookTrust } from '@baton/shared/trust/notice-book'
import type { Backstop } from '../../adapters/backstop.ts'
import { appendEvent } from '../../adapters/event-log.ts'
import type { Sql } from '../../adapters/sql.ts'
import type { AlertWebhook } from '../../env.ts'
import { AlertPost, type AlertPostParts } from '../authority/operators/alert-post.ts'
import type { AuthorityApi } from '../authority-api.ts'
import type { SessionOf } from '../directory-api.ts'
import { Audit } from './audit.ts'
import type { MasterList } from './master-list.ts'
import { Orders } from './orders.ts'
import { Reports, type Verified } from './reports.ts'

export interface AudienceParts {
  readonly sql: Sql
  readonly genesis: Genesis
  /** Verifies the credentials in evidence; a live view. */
  readonly trust: BookTrust
  readonly masters: MasterList
  readonly clock: Clock
  readonly backstop: Backstop
  /** Null when no webhook is configured. */
  readonly webhook: AlertWebhook | null
  readonly diagnose: AlertPostParts['diagnose']
  readonly authorityOf: (cluster: ClusterId) => Pick<AuthorityApi, 'order' | 'foreignSilence' | 'tally'>
  /** Keeps the object alive until the work is done, without waiting for it. */
  readonly meanwhile: (work: Promise<void>) => void
}

export class Audience {
  readonly reports: Reports
  readonly #parts: AudienceParts
  /** Limits the events for findings and refused reports of a cluster. */
  readonly #budget = new EventBudget<ClusterId>({
    told: LIMITS.findingsPerMinute,
    windowMs: 60_000 as Ms,
    sources: LIMITS.clusters,
  })
  readonly #audit: Audit
  readonly #orders: Orders
  readonly #alerts: AlertPost

  constructor(parts: AudienceParts) {
    this.#parts = parts
    const { genesis, trust, masters, clock, authorityOf } = parts
    this.reports = new Reports(trust, masters)
    this.#alerts = new AlertPost({
      ...parts,
      network: genesis.network,
      cluster: null,
      now: () => clock.wallNow(),
    })
    this.#audit = new Audit({
      ...parts,
      budget: this.#budget,
      alert: (seq) => this.#alerts.enter(seq, 'too-many-suspects'),
      // Not repeated after an error: the next one brings the whole count.
      counted: (cluster, tally) => this.#withoutAnswer(cluster, authorityOf(cluster).tally(cluster, tally)),
    })
    this.#orders = new Orders({
      audit: this.#audit,
      clock,
      authorityOf,
      take: (input, notes) => void this.#take({ input }, notes),
    })
  }

  /** Takes in a master's verified statement. A statement that cannot be verified is recorded as an event and has no other effect. */
  hear(kind: string, from: SessionOf, said: Result<readonly Verified[]>): Result<null> {
    this.#tellLeftOut()
    if (!said.ok) {
      this.#refused(kind, from, said)
      return said
    }
    let answer: Result<null> = success(null)
    for (const verified of said.value) {
      const { rejected } = this.#take(verified)
      if (rejected === undefined) continue
      answer = { ok: false, ...rejected }
      this.#refused(kind, from, rejected)
    }
    return answer
  }

  chain(): Audit['chain'] {
    this.tableChanged()
    return this.#audit.chain
  }

  lastResults(): readonly LastResult[] {
    return this.#audit.lastResults
  }

  /** The table has a new master, which ends an order against the last one (RG9), or the members have changed. */
  tableChanged(): void {
    this.#follow(this.#audit.learnMasters())
  }

  tick(): void {
    this.#parts.meanwhile(this.#alerts.deliver())
    this.#tellLeftOut()
    this.#take({ input: { kind: 'tick' } })
  }

  #take(verified: Verified, notes?: readonly object[]): AuditStep {
    const steps = this.#audit.take(verified, notes)
    this.#follow(steps)
    return steps.at(-1)!
  }

  #follow(steps: readonly AuditStep[]): void {
    const { clock, backstop, meanwhile } = this.#parts
    if (steps.some(({ events }) => events.length > 0)) meanwhile(this.#alerts.deliver())
    for (const send of steps.flatMap((done) => done.send)) this.#tell(send)
    const { againAfterMs } = this.#orders
    if (againAfterMs === null) return
    // If this object is stopped before the authority has answered, the alarm starts it again.
    backstop.wakeAt(clock.wallNow() + againAfterMs)
    meanwhile(this.#orders.ask())
  }

  #tell(send: AuditSend): void {
    const { meanwhile, authorityOf } = this.#parts
    if (send.kind === 'order') {
      meanwhile(this.#orders.deliver(send))
      return
    }
    // Not repeated after an error: while the silence lasts, the audit sends it again.
    const { cluster, reporters, clusters, silentForMs } = send
    this.#withoutAnswer(cluster, authorityOf(cluster).foreignSilence(cluster, { reporters, clusters, silentForMs }))
  }

  #withoutAnswer(cluster: ClusterId, told: Promise<unknown>): void {
    this.#parts.meanwhile(
      told.then(
        () => undefined,
        (error) => console.warn('an authority could not be reached', cluster, error),
      ),
    )
  }

  #refused(
    kind: string,
    { cluster, node }: SessionOf,
    { code, why }: { readonly code: string; readonly why: string },
  ): void {
    if (!this.#budget.spend(cluster, this.#parts.clock.now())) return
    this.#append({ event: 'report-refused', kind, cluster, who: node, code, why })
  }

  #tellLeftOut(): void {
    for (const { source: cluster, events } of this.#budget.settle(this.#parts.clock.now())) {
      this.#append({ event: 'events-left-out', cluster, events })
    }
  }

  #append(event: object): void {
    const { sql, clock } = this.#parts
    sql.transaction(() => appendEvent(sql, clock.wallNow(), event))
  }
}
