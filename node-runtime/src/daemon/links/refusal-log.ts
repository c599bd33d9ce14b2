/**
 * RG11: logs what was refused from unknown senders and from faulty peers: one event per kind and source in ten minutes, and two hundred in all. The
 * rest is counted, and the count is logged when the window ends. So a faulty sender cannot fill the log of a node.
 */

import { EventBudget } from '@baton/shared/base/event-budget'
import { LIMITS } from '@baton/shared/base/limits'
import type { NodeBase } from '../node-base.ts'

export interface LoggedRefusal {
  readonly event:
    | 'request-refused'
    | 'notice-refused'
    | 'address-refused'
    | 'peer-message-refused'
    | 'link-refused'
    | 'link-silent'
    | 'relay-lost'
    | 'operator-refused'
    | 'other-genesis'
  /** What was wrong, in one word. */
  readonly kind: string
  /** An address, the id of a peer, or the control plane. */
  readonly source: string
  readonly code?: string
  readonly why: string
  /** Further fields of the event. */
  readonly fields?: Readonly<Record<string, unknown>>
  /** The sentence for operators. Default: something from `source` was refused. */
  readonly sentence?: string
}

const SETTLE_EVERY_MS = 60_000

export class RefusalLog {
  readonly #node: Pick<NodeBase, 'log' | 'clock'>
  readonly #budget = new EventBudget<string>({
    told: 1,
    windowMs: LIMITS.attemptWindowMs,
    sources: LIMITS.attemptsRecorded,
  })

  constructor(node: Pick<NodeBase, 'log' | 'clock' | 'job'>) {
    this.#node = node
    node.job({ everyMs: SETTLE_EVERY_MS }, () => this.settle())
  }

  refused({ fields = {}, sentence, ...refusal }: LoggedRefusal): void {
    const { event, kind, source, why } = refusal
    this.settle()
    const { log, clock } = this.#node
    if (!this.#budget.spend(`${event} (${kind}) of ${source}`, clock.now())) return
    log.warn({ ...refusal, ...fields }, sentence ?? `a message from ${source} was refused: ${why}`)
  }

  /** Logs how many refusals were only counted, for the windows that have ended. */
  settle(): void {
    const { log, clock } = this.#node
    for (const { source, events } of this.#budget.settle(clock.now())) {
      const of = source ?? 'others'
      log.warn({ event: 'refusals-left-out', of, events }, `${events} more refusals within ten minutes: ${of}`)
    }
  }
}
