/** Pages of the event log, and long polls for the next event, limited in number and time. */

import { LIMITS } from '@baton/shared/base/limits'
import { type Result, success } from '@baton/shared/base/result'
import type { ChainedEvent } from '@baton/shared/core/mastership/registry/event-chain'
import { readEvents, readEventsBefore } from '../../../adapters/event-log.ts'
import type { Sql } from '../../../adapters/sql.ts'
import type { EventsQuery, OperatorCall } from '../../authority-api.ts'

export class EventWaiters {
  readonly #sql: Sql
  readonly #admit: (call: OperatorCall) => Result<null>
  readonly #waiting = new Set<() => void>()

  constructor(sql: Sql, admit: (call: OperatorCall) => Result<null>) {
    this.#sql = sql
    this.#admit = admit
  }

  /** ID7: after a wait the caller is checked again, because the new event may be the revocation of its token. */
  async page(query: EventsQuery, caller: OperatorCall): Promise<Result<readonly ChainedEvent[]>> {
    const { after, before, limit, waitMs } = query
    if (before !== undefined) return success(readEventsBefore(this.#sql, before, limit))
    const read = () => success(readEvents(this.#sql, after, limit))
    const known = read()
    if (known.value.length > 0 || waitMs === 0) return known
    await this.#wait(waitMs)
    const admitted = this.#admit(caller)
    return admitted.ok ? read() : admitted
  }

  /** Resolves at the next event or after `ms`, and at once when too many requests wait already. */
  #wait(ms: number): Promise<void> {
    if (ms <= 0 || this.#waiting.size >= LIMITS.eventWaiters) return Promise.resolve()
    return new Promise((resolve) => {
      const done = () => {
        clearTimeout(timer)
        this.#waiting.delete(done)
        resolve()
      }
      const timer = setTimeout(done, Math.min(ms, LIMITS.eventWaitMs))
      this.#waiting.add(done)
    })
  }

  wake(): void {
    for (const done of [...this.#waiting]) done()
  }
}
