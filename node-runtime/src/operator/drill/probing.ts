/** DR3, DR4: keeps the probers of a drill writing, and gives up when a probe waits too long or is refused. */
import { setTimeout as sleep } from 'node:timers/promises'
import { BatonError, messageOf } from '@baton/shared/base/errors'
import type { Cause, Plan } from './format.ts'
import type { Journal } from './journal.ts'
import type { Prober } from './prober.ts'

const PAUSE_MS = 100
const HOLD_PAUSE_MS = 1_000
/** Of all clusters together, so that a long drill does not fill the chain and the report. */
const HOLD_PROBES_MAX = 20_000

/** Between an answer and the next probe. An outage that is shorter may go unseen. */
export function pausesOf({ parts, holdMs }: Plan): { readonly switchMs: number; readonly holdMs: number } {
  return {
    switchMs: PAUSE_MS * Math.ceil(parts.length / 4),
    holdMs: Math.max(HOLD_PAUSE_MS, Math.ceil((holdMs * parts.length) / HOLD_PROBES_MAX)),
  }
}

export class Probing {
  readonly #journal: Journal
  readonly #giveUp: (cause: Cause) => void
  readonly #ended = new AbortController()
  readonly #streams: Promise<unknown>
  #isEnding = false

  constructor(probers: readonly Prober[], journal: Journal, giveUp: (cause: Cause) => void) {
    this.#journal = journal
    this.#giveUp = giveUp
    this.#streams = Promise.all(probers.map((prober) => this.#write(prober)))
  }

  /** Each prober writes one last probe, which gets the time of the bound. */
  async end(): Promise<void> {
    this.#isEnding = true
    const limit = setTimeout(() => this.#ended.abort(), 2 * this.#journal.plan.bounds.outageMs)
    await this.#streams
    clearTimeout(limit)
  }

  async #write(prober: Prober): Promise<void> {
    for (let isLast = false; !isLast && !this.#ended.signal.aborted;) {
      await this.#pause()
      isLast = this.#isEnding
      if (!(await this.#probe(prober))) return
    }
  }

  /** A long pause ends with the hold. */
  async #pause(): Promise<void> {
    const { switchMs, holdMs } = pausesOf(this.#journal.plan)
    const until = performance.now() + holdMs
    do await sleep(switchMs)
    while (this.#journal.steps.at(-1)?.kind === 'holding' && performance.now() < until)
  }

  async #probe(prober: Prober): Promise<boolean> {
    const { cluster } = prober
    const { outageMs } = this.#journal.plan.bounds
    const [at, began] = [Date.now(), performance.now()]
    const late = setTimeout(() => this.#giveUp({ kind: 'outage', cluster, ms: outageMs }), outageMs)
    try {
      this.#journal.add({ cluster, probe: await prober.next(this.#ended.signal) })
      return true
    } catch (error) {
      this.#journal.add({ cluster, unanswered: { at, ms: Math.ceil(performance.now() - began) } })
      const kind = error instanceof BatonError && error.code === 'SIGNER_FAILED' ? 'error' : 'probe-refused'
      if (!this.#ended.signal.aborted) this.#giveUp({ kind, cluster, detail: messageOf(error) })
      return false
    } finally {
      clearTimeout(late)
    }
  }
}
