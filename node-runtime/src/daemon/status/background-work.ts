/** HI1: work that nothing waits for says here why it cannot go on. When that lasts, it is in the status, and is a warning in `/health` and an alert. */

import type { Instant } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { HealthReason } from '@baton/shared/formats/health'
import type { StuckCode } from '@baton/shared/insight/alerts'
import { ALERTS } from '@baton/shared/insight/alerts'
import type { NodeBase } from '../node-base.ts'
import type { Alerts } from './alerts.ts'

/** These share the alert `upkeep-stuck`. Each text says what follows from the failure. */
const UPKEEP = {
  scan: 'the stored blocks cannot be checked for damage',
  index: 'the index of transactions does not grow, so searches miss transactions',
  'disk-watch': 'the free space of the disk is not known, so nothing warns before it is full',
  checkpoint: 'the journal of the database is not emptied, so it grows and commits become slower',
  'engine-list': 'the list of the nodes that have an engine cannot be stored, so a restart would forget it',
  availability: 'the record of availability cannot be saved, so a restart loses its newest part',
} as const

/** All others have a row `…-stuck` of their own in the table of alerts. */
export type Work = keyof typeof UPKEEP | Exclude<StuckCode extends `${infer Name}-stuck` ? Name : never, 'upkeep'>

function isUpkeep(work: Work): work is keyof typeof UPKEEP {
  return Object.hasOwn(UPKEEP, work)
}

function codeOf(work: Work): StuckCode {
  return isUpkeep(work) ? 'upkeep-stuck' : `${work}-stuck`
}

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
      this.stuck().map(({ work, why }) => ({ code: codeOf(work), why, cause: this.#obstacles.get(work)?.cause })),
    )
    status('stuck', () => this.stuck())
    status('pendingAlerts', () => [...this.#obstacles.keys()].map(codeOf))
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
        why: `${isUpkeep(work) ? UPKEEP[work] : ALERTS[codeOf(work)].effect}: ${why}`,
      }))
      .filter(({ forMs }) => forMs >= LIMITS.stuckAfterMs)
  }
}
