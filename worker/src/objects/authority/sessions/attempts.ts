/**
 * Counts refused attempts by source (ID5). The limit bounds how much a stranger can make the authority write. It never
 * locks out a node with a valid proof, because strangers may share its address.
 */

import type { Clock } from '@baton/shared/base/clock'
import type { ErrorCode } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import { type Failure, failure } from '@baton/shared/base/result'
import type { EventLog } from '../../../adapters/event-log.ts'
import type { Sql } from '../../../adapters/sql.ts'
import type { AlertPost } from '../operators/alert-post.ts'
import type { IdentityEvent } from './identity-events.ts'

export const ATTEMPT_TABLE =
  'CREATE TABLE attempts (source TEXT PRIMARY KEY, failures INTEGER NOT NULL, since INTEGER NOT NULL) WITHOUT ROWID'

/** The row for all sources together. */
const ALL = '*'

export class Attempts {
  readonly #sql: Sql
  readonly #clock: Clock
  readonly #events: EventLog
  readonly #alerts: Pick<AlertPost, 'enter'> | null

  constructor(sql: Sql, clock: Clock, events: EventLog, alerts: Pick<AlertPost, 'enter'> | null = null) {
    this.#alerts = alerts
    this.#sql = sql
    this.#clock = clock
    this.#events = events
  }

  /** Records a refusal unless its source already has too many. Returns the answer to send. */
  refused(source: string, event: IdentityEvent & { readonly code: ErrorCode }): Failure {
    const at = this.#clock.wallNow()
    return this.#sql.transaction(() => {
      const before = this.#failures(source, at)
      const recorded = this.#failures(ALL, at)
      if (before >= LIMITS.attemptsPerSource) {
        if (before === LIMITS.attemptsPerSource && recorded < LIMITS.attemptsRecorded) this.#limit(source, before, at)
        const minutes = Math.ceil(LIMITS.attemptWindowMs / 60_000)
        return failure('TOO_MANY_ATTEMPTS', `${event.why} (refused ${before} times within ${minutes} minutes)`)
      }
      if (recorded < LIMITS.attemptsRecorded) {
        this.#count(source, before + 1, at)
        this.#count(ALL, recorded + 1, at)
        const seq = this.#events.append(at, { ...event, evidence: { ...event.evidence, source } })
        this.#alerts?.enter(seq, event.code === 'IDENTITY_IN_USE' ? 'identity-in-use' : null)
      }
      return failure(event.code, event.why)
    })
  }

  /** Records once per window that further refusals of this source are not recorded. */
  #limit(source: string, failures: number, at: ReturnType<Clock['wallNow']>): void {
    this.#count(source, failures + 1, at)
    const event: IdentityEvent = {
      event: 'attempts-limited',
      who: source,
      why: `refused ${failures} times: further refusals are not recorded for up to ${LIMITS.attemptWindowMs / 60_000} minutes`,
      code: 'TOO_MANY_ATTEMPTS',
      evidence: null,
    }
    this.#events.append(at, event)
  }

  #failures(source: string, at: number): number {
    type Row = { failures: number; since: number }
    const row = this.#sql.all<Row>('SELECT failures, since FROM attempts WHERE source = ?', source)[0]
    // `abs`, because a clock that was set back would otherwise make the window endless.
    const open = row !== undefined && Math.abs(at - row.since) < LIMITS.attemptWindowMs
    return open ? row.failures : 0
  }

  #count(source: string, failures: number, at: number): void {
    this.#sql.run(
      `INSERT INTO attempts (source, failures, since) VALUES (?, ?, ?) ON CONFLICT (source) DO UPDATE SET
         since = CASE WHEN excluded.failures = 1 THEN excluded.since ELSE since END, failures = excluded.failures`,
      source,
      failures,
      at,
    )
    if (failures > 1) return
    this.#sql.run(
      'DELETE FROM attempts WHERE source IN (SELECT source FROM attempts ORDER BY since DESC LIMIT -1 OFFSET ?)',
      LIMITS.attemptSources,
    )
  }
}
