/**
 * SG15: the last votes of the validator, on every node of its cluster. The log has only their hashes. A master sends each request ahead of its log entry, so a
 * standby that has the entry can sign that vote again. Holders of shares repeat only the last step, so each request also brings the signatures before it.
 * Long extensions go only to the standbys, which pass them on to the next master.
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

const NOTHING: Uint8Array = new Uint8Array(0)
/** Every longer message has an extension. */
const SHORT_BYTES = 1_024

type Tell = (request: Uint8Array, answered: Uint8Array) => void

export class RecentVotes {
  readonly #tell: Tell
  /** They are parsed only if the chain stalls. */
  #requests: readonly Uint8Array[] = []
  #answers: readonly Uint8Array[] = []

  constructor(tell: Tell) {
    this.#tell = tell
  }

  asked(request: Uint8Array): void {
    this.#tell(request, this.#answers.at(-1) ?? NOTHING)
    this.#requests = withNewest(this.#requests, request)
  }

  answered(answer: Uint8Array): void {
    this.#answers = withNewest(this.#answers, answer)
  }

  /**
   * Tells of the last two precommits, if they are long.
   * @param stalledAt also the requests of this height, which a master that has restarted lacks
   */
  passOn(tell: Tell, stalledAt?: number): void {
    for (const { bytes } of stalledAt === undefined ? [] : this.at(stalledAt)) if (!isLong(bytes)) tell(bytes, NOTHING)
    for (const request of this.#requests.filter(isLong).slice(-2)) tell(request, NOTHING)
    for (const answer of this.#answers.filter(isLong).slice(-2)) tell(NOTHING, answer)
  }

  /** From another node. */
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
        // The other node has sent something else.
        return []
      }
    })
  }
}

/** What an ordinary node gets of a request or an answer. */
export function unlessLong(bytes: Uint8Array): Uint8Array {
  return isLong(bytes) ? NOTHING : bytes
}

function isLong({ length }: Uint8Array): boolean {
  return length > SHORT_BYTES
}

function withNewest(kept: readonly Uint8Array[], bytes: Uint8Array): readonly Uint8Array[] {
  if (bytes.length === 0 || kept.some((one) => Buffer.compare(one, bytes) === 0)) return kept
  // Twice as many, because a restarted daemon repeats its round.
  return [...kept, new Uint8Array(bytes)].slice(-2 * STRANDED_VOTES.count)
}
