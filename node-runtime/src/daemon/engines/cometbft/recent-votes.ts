/**
 * SG15: the last votes of the validator, on every node of its cluster. The log has only their hashes. A master sends each request ahead of its log entry, so a
 * standby that has the entry can sign that vote again. Holders of shares repeat only the last step, so each request also brings the signatures before it.
 */

import { STRANDED_VOTES } from '@baton/shared/formats/engine-report'
import type { SignRequest } from '@baton/shared/formats/log/sign-state'
import { readAsk, voteIn } from './privval.ts'

export interface RecentVote {
  readonly bytes: Uint8Array
  readonly request: SignRequest
  /** Null until its signatures are known. */
  readonly signed: Uint8Array | null
}

const NO_ANSWER: Uint8Array = new Uint8Array(0)

export class RecentVotes {
  readonly #tell: (request: Uint8Array, answered: Uint8Array) => void
  /** They are parsed only if the chain stalls. */
  #requests: readonly Uint8Array[] = []
  #answers: readonly Uint8Array[] = []

  constructor(tell: (request: Uint8Array, answered: Uint8Array) => void) {
    this.#tell = tell
  }

  asked(request: Uint8Array): void {
    this.#tell(request, this.#answers.at(-1) ?? NO_ANSWER)
    this.#requests = withNewest(this.#requests, request)
  }

  answered(answer: Uint8Array): void {
    this.#answers = withNewest(this.#answers, answer)
  }

  /** From the master. */
  heard(request: Uint8Array, answered: Uint8Array): void {
    this.#requests = withNewest(this.#requests, request)
    this.answered(answered)
  }

  /** Oldest first. */
  at(height: number): readonly RecentVote[] {
    return this.#requests.flatMap((bytes) => {
      try {
        const ask = readAsk(bytes)
        if (ask.ask !== 'sign' || ask.request.height !== height || ask.request.step === 'proposal') return []
        const signed = this.#answers.map((answer) => voteIn(answer, bytes)).findLast(Boolean) ?? null
        return { bytes, request: ask.request, signed }
      } catch {
        // The master has sent something else.
        return []
      }
    })
  }
}

function withNewest(kept: readonly Uint8Array[], bytes: Uint8Array): readonly Uint8Array[] {
  // Twice as many, because a restarted daemon repeats its round.
  return [...kept, new Uint8Array(bytes)].slice(-2 * STRANDED_VOTES.count)
}
