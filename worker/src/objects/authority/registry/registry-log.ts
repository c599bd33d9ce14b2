/**
 * Writes the registry's events to the log (RG11). Events of a change are always recorded. An event without a change is recorded once in each state of
 * the registry. These events, and those that arbiter nodes report, are also limited for each node, so that a faulty node or a replayed request cannot
 * fill the log. Further refusals are counted, and the count is recorded when the window ends.
 */

import type { Clock } from '@baton/shared/base/clock'
import { EventBudget } from '@baton/shared/base/event-budget'
import type { Instant } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { RegistryEvent, RegistryEventKind } from '@baton/shared/core/mastership/registry/messages'
import type { IdentityEvent } from '../sessions/identity-events.ts'

/** Raises an alert each time. */
const CONFLICT: RegistryEventKind = 'report-conflict'

/** Events of node requests that change nothing. Operators' calls have their own limit (ID7). */
const IN_VAIN: ReadonlySet<RegistryEventKind> = new Set([
  'claim-refused',
  'grant-repeated',
  'reshape-refused',
  'reshape-repeated',
  'confirmed',
  'confirm-refused',
  'recovery-end-refused',
  'recovery-end-repeated',
  'verified-refused',
  'verified-repeated',
  'switchover-refused',
  'switchover-repeated',
  CONFLICT,
] as const satisfies readonly RegistryEventKind[])

export interface RegistryLogParts {
  readonly clock: Clock
  /** Must be called in the transaction that the event describes. */
  readonly append: (event: RegistryEvent) => void
  readonly note: (event: IdentityEvent) => void
}

export class RegistryLog {
  readonly #parts: RegistryLogParts
  readonly #budget = new EventBudget<string>({
    told: LIMITS.eventsInVain,
    windowMs: LIMITS.attemptWindowMs,
    sources: LIMITS.nodesPerCluster,
  })
  readonly #repeats = new Repeats()

  constructor(parts: RegistryLogParts) {
    this.#parts = parts
  }

  record(event: RegistryEvent): void {
    const isNews = this.#isNews(event, event.who)
    if (!IN_VAIN.has(event.event) || (isNews && this.#may(event.who))) this.#parts.append(event)
  }

  /** An event that arbiter node `teller` reports. It is not signed (MJ1). */
  told(event: RegistryEvent, teller: string): void {
    const source = `what ${teller} tells`
    if (this.#isNews(event, source) && this.#may(source)) this.#parts.append(event)
  }

  /** A refusal that is no news is counted. */
  #isNews(event: RegistryEvent, source: string): boolean {
    const repeated = this.#repeats.has(event) && IN_VAIN.has(event.event) && event.event !== CONFLICT
    if (repeated && event.code !== null) this.#budget.leaveOut(source, this.#settled())
    return !repeated
  }

  #may(source: string): boolean {
    return this.#budget.spend(source, this.#settled())
  }

  /** Records the counts of windows that have ended. Returns the present time. */
  #settled(): Instant {
    const { clock, note } = this.#parts
    const now = clock.now()
    for (const { source: over, events } of this.#budget.settle(now)) {
      const who = over ?? 'others'
      const why = `${events} more events within ten minutes were not recorded`
      note({ event: 'attempts-limited', who, why, code: 'TOO_MANY_ATTEMPTS', evidence: null })
    }
    return now
  }
}

/** The event that has already told what a repeat says. */
const TOLD_BY: { readonly [Kind in RegistryEventKind]?: RegistryEventKind } = {
  'grant-repeated': 'granted',
  'reshape-repeated': 'reshaped',
  'recovery-end-repeated': 'recovery-ended',
  'verified-repeated': 'bar-lifted',
  'switchover-repeated': 'switchover-due',
}

/**
 * RG11: nodes repeat a request until they have heard its answer, and a refused one until something changes. Only the first of these events is news;
 * the others would bury what an operator looks for.
 */
class Repeats {
  #state = ''
  /** Kind and node → what was last said. Has at most an entry for each node and kind, and is emptied with each change of the registry. */
  readonly #said = new Map<string, string>()

  /** Whether this node has caused the same event before, in the same state of the registry. Call it once for each event. */
  has({ event, who, why, code, after }: RegistryEvent): boolean {
    const state = `${after.generation} ${after.epoch} ${after.version}`
    if (state !== this.#state) {
      this.#state = state
      this.#said.clear()
    }
    const key = `${event} ${who}`
    // Some reasons contain a time that passes.
    const said = `${code} ${why.replaceAll(/\d+/g, '#')}`
    const told = TOLD_BY[event]
    const known = this.#said.get(key) === said || (told !== undefined && this.#said.has(`${told} ${who}`))
    this.#said.set(key, said)
    return known
  }
}
