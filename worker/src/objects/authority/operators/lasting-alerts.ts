/**
 * Makes an event of each state that the gauge `baton_alert` shows for long enough, so that the webhook gets it too. What is known is stored,
 * because the object may be stopped while it waits: when all nodes of a cluster are lost, only its alarm starts it again.
 */

import { LIMITS } from '@baton/shared/base/limits'
import type { ActiveAlert, AuthorityAlert } from '@baton/shared/core/mastership/registry/alerts'
import type { Backstop } from '../../../adapters/backstop.ts'
import { readMeta, writeMeta } from '../../../adapters/meta.ts'
import type { Sql } from '../../../adapters/sql.ts'

export interface LastingAlertsParts {
  readonly sql: Sql
  readonly backstop: Pick<Backstop, 'wakeAt'>
  readonly now: () => number
  readonly active: () => readonly ActiveAlert[]
  /** Called in a transaction. */
  readonly raise: (alert: ActiveAlert) => void
}

/** For each active alert: when it is due, or null once it is raised. */
type Due = { [Code in AuthorityAlert]?: number | null }

const DUE = 'lasting-alerts'

export class LastingAlerts {
  readonly #parts: LastingAlertsParts

  constructor(parts: LastingAlertsParts) {
    this.#parts = parts
  }

  /** Raises each alert once for as long as its state lasts. Writes only when something has changed. */
  look(): void {
    const { sql, backstop, active, raise } = this.#parts
    const [now, before, due]: [number, Due, Due] = [this.#parts.now(), this.#read(), {}]
    const ripe: ActiveAlert[] = []
    for (const alert of active()) {
      const { [alert.code]: at = now + patienceMs(alert.code) } = before
      due[alert.code] = at !== null && at > now ? at : null
      if (at === null) continue
      if (at > now) backstop.wakeAt(at)
      else ripe.push(alert)
    }
    if (JSON.stringify(due) === JSON.stringify(before)) return
    sql.transaction(() => {
      writeMeta(sql, DUE, JSON.stringify(due))
      for (const alert of ripe) raise(alert)
    })
  }

  /** An event of the registry has raised this alert already. Must be called in the transaction of that event. */
  raised(code: AuthorityAlert): void {
    writeMeta(this.#parts.sql, DUE, JSON.stringify({ ...this.#read(), [code]: null }))
  }

  #read(): Due {
    return JSON.parse(readMeta(this.#parts.sql, DUE) ?? '{}')
  }
}

/** Each switch and each restart passes through `no-failover` or `recovering`. Stuck work has had its time already. */
function patienceMs(code: AuthorityAlert): number {
  return code.endsWith('-stuck') ? 0 : LIMITS.stuckAfterMs
}
