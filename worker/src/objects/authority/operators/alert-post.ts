/**
 * Delivers alerts to the webhook. An alert is stored in the transaction of its event, so a crash cannot lose it. No other
 * work waits for its delivery. After a limited number of attempts it gives way to newer alerts; the newest is never given up.
 */

import { LIMITS } from '@baton/shared/base/limits'
import type { ActiveAlert, AuthorityAlert } from '@baton/shared/core/mastership/registry/alerts'
import { ALERT_SIGNATURE_HEADER, type AlertMessage, alertRetryMs, signAlert } from '@baton/shared/formats/alert'
import type { DiagnosisSummary } from '@baton/shared/formats/diagnosis-summary'
import type { Backstop } from '../../../adapters/backstop.ts'
import type { Sql } from '../../../adapters/sql.ts'
import type { AlertWebhook } from '../../../env.ts'
import { USER_AGENT } from '../../../version.ts'

export interface AlertPostParts {
  readonly sql: Sql
  readonly network: string
  /** Null when the network's directory sends the alerts. */
  readonly cluster: string | null
  /** Null when no webhook is configured. */
  readonly webhook: AlertWebhook | null
  readonly backstop: Backstop
  readonly now: () => number
  readonly diagnose: () => Promise<DiagnosisSummary | undefined>
}

type Row = { seq: number; code: string; attempts: number; at: number; event: string }

export const ALERT_TABLE = `CREATE TABLE alerts (
  seq INTEGER PRIMARY KEY, code TEXT NOT NULL, attempts INTEGER NOT NULL, due INTEGER NOT NULL
)`

/** With their pauses, they take as long as `LIMITS.stuckAfterMs`. */
const STUCK_ATTEMPTS = 6
/** An alert waits this long for a diagnosis, and then leaves without one. */
const DIAGNOSIS_MS = 2_000

export class AlertPost {
  readonly #parts: AlertPostParts
  #busy = false

  constructor(parts: AlertPostParts) {
    this.#parts = parts
  }

  /** Must be called in the transaction that appends the event. @param code null when the event is not an alert */
  enter(seq: number, code: AuthorityAlert | null): void {
    const { sql, webhook, now } = this.#parts
    if (code === null || webhook === null) return
    sql.run('INSERT INTO alerts (seq, code, attempts, due) VALUES (?, ?, 0, ?)', seq, code, now())
    // Drops the oldest alerts when the receiver has been unreachable for long.
    sql.run(
      'DELETE FROM alerts WHERE seq NOT IN (SELECT seq FROM alerts ORDER BY seq DESC LIMIT ?)',
      LIMITS.alertsWaiting,
    )
  }

  /** An alert is on its way, and known by the number of its event. */
  get isBusy(): boolean {
    return this.#busy
  }

  /** HI1: the alert about the webhook itself, if it is active. */
  stuck(): readonly ActiveAlert[] {
    const { sql, webhook } = this.#parts
    if (webhook === null) return []
    const [row] = sql.all<Pick<Row, 'code'>>('SELECT code FROM alerts WHERE attempts >= ? LIMIT 1', STUCK_ATTEMPTS)
    if (row === undefined) return []
    return [{ code: 'webhook-stuck', why: `the webhook of the control plane has not accepted the alert ${row.code}` }]
  }

  /** Delivers all due alerts. Never rejects. */
  async deliver(): Promise<void> {
    const { webhook, sql } = this.#parts
    if (webhook === null) return
    // Another call is delivering. If the alarm has just fired, none is set any more to resume that delivery after a stop of this object.
    if (this.#busy) return this.#parts.backstop.wakeAt(this.#parts.now() + LIMITS.alertAttemptMs)
    if (this.#due() === null) return this.#wakeForNext()
    this.#busy = true
    // If this object is stopped during an attempt, the alarm starts it again.
    this.#parts.backstop.wakeAt(this.#parts.now() + LIMITS.alertAttemptMs)
    try {
      for (let row = this.#due(); row !== null; row = this.#due()) {
        if (await this.#attempt(webhook, row)) sql.run('DELETE FROM alerts WHERE seq = ?', row.seq)
        else this.#postpone(row)
      }
    } catch (error) {
      console.error('alerts could not be delivered', error)
    } finally {
      this.#busy = false
    }
    this.#wakeForNext()
  }

  #wakeForNext(): void {
    const { sql } = this.#parts
    const next = sql.all<{ due: number | null }>('SELECT min(due) AS due FROM alerts')[0]?.due ?? null
    if (next !== null) this.#parts.backstop.wakeAt(next)
  }

  #due(): Row | null {
    const { sql, now } = this.#parts
    const query = `SELECT alerts.seq, code, attempts, at, event FROM alerts JOIN events ON events.seq = alerts.seq
      WHERE due <= ? ORDER BY alerts.seq LIMIT 1`
    return sql.all<Row>(query, now())[0] ?? null
  }

  #postpone({ seq, code, attempts }: Row): void {
    const { sql, now } = this.#parts
    const made = attempts + 1
    if (made >= LIMITS.alertAttempts && sql.all('SELECT 1 FROM alerts WHERE seq > ? LIMIT 1', seq).length > 0) {
      console.error('an alert is dropped: the webhook has not accepted it in any attempt', seq, code)
      sql.run('DELETE FROM alerts WHERE seq = ?', seq)
      return
    }
    sql.run('UPDATE alerts SET attempts = ?, due = ? WHERE seq = ?', made, now() + alertRetryMs(made), seq)
  }

  #diagnosis(): Promise<DiagnosisSummary | undefined> {
    return new Promise((resolve) => {
      const timer = setTimeout(() => resolve(undefined), DIAGNOSIS_MS)
      void this.#parts
        .diagnose()
        .then(resolve, () => resolve(undefined))
        .finally(() => clearTimeout(timer))
    })
  }

  async #attempt({ url, secret }: AlertWebhook, { seq, code, at, event }: Row): Promise<boolean> {
    const { network, cluster } = this.#parts
    const { who, why } = JSON.parse(event) as { readonly who: string; readonly why: string }
    const message: AlertMessage = {
      format: 'baton-alert/1',
      id: cluster === null ? `${network}/${seq}` : `${network}/${cluster}/${seq}`,
      network,
      cluster,
      node: null,
      code: code as AuthorityAlert,
      raised: true,
      why: `${who}: ${why}`,
      at,
      diagnosis: await this.#diagnosis(),
    }
    const body = JSON.stringify(message)
    try {
      const headers = {
        ...USER_AGENT,
        'content-type': 'application/json',
        [ALERT_SIGNATURE_HEADER]: await signAlert(secret, body),
      }
      const signal = AbortSignal.timeout(LIMITS.alertAttemptMs)
      const answer = await fetch(url, { method: 'POST', headers, body, signal, redirect: 'manual' })
      await answer.body?.cancel()
      return answer.ok
    } catch (error) {
      console.warn('the alert webhook could not be reached', code, error)
      return false
    }
  }
}
