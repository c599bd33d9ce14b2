/** SG8: a refused signature is usual around a switch. One that lasts is an alert, whatever its reason. */
import { LAST_ROUND, type SignAnswer } from '@baton/shared/core/mastership/signer/sign-gate'

const LASTS_MS = 10_000
/** An engine whose chain goes on asks again within this time, as long as its validator is in the set. */
const ASKS_AGAIN_MS = 60_000

export class LastingRefusal {
  readonly #now: () => number
  /** The refusals since the last signature. */
  #refused: { readonly since: number; readonly at: number; readonly height: number; readonly why: string } | null = null

  constructor(now: () => number) {
    this.#now = now
  }

  answered(height: number, answer: SignAnswer): void {
    const at = this.#now()
    const since = this.#refused !== null && at - this.#refused.at < ASKS_AGAIN_MS ? this.#refused.since : at
    this.#refused = answer.signs ? null : { since, at, height, why: reasonIn(answer, height) }
  }

  forget(): void {
    this.#refused = null
  }

  /** @param decided the last block of the engine */
  why(decided: number): string | null {
    if (this.#refused === null) return null
    const { since, at, height, why } = this.#refused
    // The engine asks for each vote once, also if its chain has stalled for lack of that vote.
    const until = height > decided ? this.#now() : at
    return until - since >= LASTS_MS && this.#now() - until < ASKS_AGAIN_MS ? `its requests are refused: ${why}` : null
  }
}

function reasonIn({ why, last }: Extract<SignAnswer, { signs: false }>, height: number): string {
  if (last?.round !== LAST_ROUND || last.height < height) return why
  return `height ${last.height} counts as signed, so the other validators must decide it. The cluster votes again from height ${last.height + 1}`
}
