/** HI1: work that nothing waits for says here why it cannot go on. When that lasts, it is in the status, and is a warning in `/health` and an alert. */
import type { Instant } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'

/** What an operator must know when each is stuck. */
const WORKS = {
  history: 'the earlier blocks cannot be fetched, so this node does not serve them',
  snapshot: 'the state of a peer cannot be taken, so this node executes all blocks that it lacks',
  'catch-up': 'this node gets none of the blocks that it lacks',
  repair: 'a damaged block cannot be replaced',
  scan: 'the stored blocks cannot be checked for damage',
  index: 'the index of transactions does not grow, so searches miss new transactions',
  renewal: 'the certificate of this node cannot be renewed',
  reload: 'a file under [api] cannot be taken, so its old content stays in use',
  checkpoint: 'the journal of the database is not emptied, so it grows and commits become slower',
  'engine-list': 'the list of the nodes that have an engine cannot be stored, so a restart would forget it',
  availability: 'the record of availability cannot be saved, so a restart loses its newest part',
  members: 'this node and the control plane cannot exchange a change of the members',
  activation: 'this observer was promoted, but does not get its vote',
  relay: 'this node has no session with a relay, so no link can use that relay',
  'direct-link': 'the direct way to these nodes is cut, and their links depend on a relay',
  webhook: 'alerts do not reach the webhook',
} as const

export type Work = keyof typeof WORKS

export const STUCK_CODES = Object.keys(WORKS).map((work) => `${work as Work}-stuck` as const)

/** @param why what keeps the work from going on; null: it goes on, or is done */
export type NoteObstacle = (why: string | null) => void

export interface StuckWork {
  readonly work: Work
  readonly forMs: number
  readonly why: string
}

export class BackgroundWork {
  readonly #now: () => Instant
  readonly #obstacles = new Map<Work, { readonly since: Instant; readonly why: string }>()
  readonly #watched = new Map<Work, () => string | null>()

  constructor(now: () => Instant) {
    this.#now = now
  }

  note(work: Work, why: string | null): void {
    if (why === null) this.#obstacles.delete(work)
    else this.#obstacles.set(work, { since: this.#obstacles.get(work)?.since ?? this.#now(), why })
  }

  /** For work that does not know when it fails. `obstacle` is asked with each call of `stuck`. */
  watch(work: Work, obstacle: () => string | null): void {
    this.#watched.set(work, obstacle)
  }

  stuck(): readonly StuckWork[] {
    for (const [work, obstacle] of this.#watched) this.note(work, obstacle())
    const now = this.#now()
    return [...this.#obstacles]
      .map(([work, { since, why }]) => ({ work, forMs: Math.round(now - since), why: `${WORKS[work]}: ${why}` }))
      .filter(({ forMs }) => forMs >= LIMITS.stuckAfterMs)
  }
}
