/** HI1: work that nothing waits for says here why it cannot go on. When that lasts, it is in the status, and is a warning in `/health` and an alert. */

import type { Instant } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { HealthReason } from '@baton/shared/formats/health'
import type { StuckCode } from '@baton/shared/insight/alerts'
import { ALERTS } from '@baton/shared/insight/alerts'
import type { NodeBase } from '../node-base.ts'
import type { Alerts } from './alerts.ts'

/** Each has a row `…-stuck` in the table of alerts. */
export type Work = StuckCode extends `${infer Name}-stuck` ? Name : never

/** @param why what keeps the work from going on; null: it goes on, or is done */
export type NoteObstacle = (why: string | null, cause?: Cause) => void
type Cause = HealthReason['cause']

export interface StuckWork {
  readonly work: Work
  readonly forMs: number
  readonly why: string
}

export class BackgroundWork {
  readonly #now: () => Instant
  readonly #obstacles = new Map<Work, { readonly since: Instant; readonly why: string; readonly cause: Cause }>()
  readonly #watched = new Map<Work, () => string | null>()

  constructor({ clock, alerts, status }: Pick<NodeBase, 'clock' | 'status'> & { readonly alerts: Alerts }) {
    this.#now = clock.now
    alerts.watchAll(() =>
      this.stuck().map(({ work, why }) => ({ code: `${work}-stuck`, why, cause: this.#obstacles.get(work)?.cause })),
    )
    status('stuck', () => this.stuck())
    status('pendingAlerts', () => [...this.#obstacles.keys()].map((work) => `${work}-stuck`))
  }

  note(work: Work, why: string | null, cause?: Cause): void {
    if (why === null) this.#obstacles.delete(work)
    else this.#obstacles.set(work, { since: this.#obstacles.get(work)?.since ?? this.#now(), why, cause })
  }

  /** For work that does not know when it fails. `obstacle` is asked with each call of `stuck`. */
  watch(work: Work, obstacle: () => string | null): void {
    this.#watched.set(work, obstacle)
  }

  stuck(): readonly StuckWork[] {
    for (const [work, obstacle] of this.#watched) this.note(work, obstacle())
    const now = this.#now()
    return [...this.#obstacles]
      .map(([work, { since, why }]) => ({
        work,
        forMs: Math.round(now - since),
        why: `${ALERTS[`${work}-stuck`].effect}: ${why}`,
      }))
      .filter(({ forMs }) => forMs >= LIMITS.stuckAfterMs)
  }
}
