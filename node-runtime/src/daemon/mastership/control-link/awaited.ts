/** What one session has sent and the authority has not answered yet: requests by number, reports with the time of their sending. */

import type { Clock } from '@baton/shared/base/clock'
import type { Instant } from '@baton/shared/base/ids'
import type { ControlReply } from '@baton/shared/wire/control-link'
import { Pending } from '../../../platform/pending.ts'
import { REPORTS_AWAITED } from './constants.ts'
import { unreachable } from './http-answer.ts'

export class Awaited {
  readonly #clock: Clock
  readonly #requests = new Pending<ControlReply>()
  readonly #reports = new Map<number, Instant>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Resolves with the reply, or with UNREACHABLE when it does not come in time. */
  reply(request: number, ms: number): Promise<ControlReply> {
    const late = () => unreachable(`no answer within ${ms} ms`)
    return this.#requests.wait(request, null, { ms, late })
  }

  answered(request: number, reply: ControlReply): void {
    this.#requests.settle(request, reply)
  }

  reported(report: number): void {
    if (this.#reports.size >= REPORTS_AWAITED) this.#reports.delete(this.#reports.keys().next().value!)
    this.#reports.set(report, this.#clock.now())
  }

  /** When the report was sent; null if it is not awaited. The answer counts for all earlier reports too. */
  heard(report: number): Instant | null {
    const sentAt = this.#reports.get(report) ?? null
    for (const older of this.#reports.keys()) if (older <= report) this.#reports.delete(older)
    return sentAt
  }

  /** Names the oldest report that waits for an answer; null when none does. */
  oldestReport(): string | null {
    const [oldest] = this.#reports.keys()
    return oldest === undefined ? null : `report ${oldest}`
  }

  /** The session has ended, so no answer will come. */
  abandon(why: string): void {
    this.#reports.clear()
    this.#requests.settleAll(unreachable(why))
  }
}
