/** Passes the engine's sign requests to the node's state machine, and returns the machine's answers as promises. */

import type { SignAnswer } from '@baton/shared/core/mastership/signer/sign-gate'
import type { NodeInput, NodeSend } from '@baton/shared/core/node/io'
import type { Fork, SignLock, SignPlace, SignRequest } from '@baton/shared/formats/log/sign-state'
import { type Deadline, Pending } from '../../platform/pending.ts'

const NOT_HELD: SignAnswer = { signs: false, why: 'the sync set does not confirm log entries', last: null }

export class SignRequests {
  readonly #deadline: Deadline<SignAnswer> | null
  readonly #enqueue: (input: NodeInput) => void
  readonly #answers = new Pending<SignAnswer>()
  #lastRequest = 0
  #isWaiting = false

  /** @param waitMsMax how long a request waits for the standbys to store its log entry; null for no limit */
  constructor(enqueue: (input: NodeInput) => void, waitMsMax: number | null = null) {
    this.#enqueue = enqueue
    this.#deadline = waitMsMax === null ? null : { ms: waitMsMax, late: () => NOT_HELD }
  }

  /**
   * Whether a request still waits for the standbys to store its log entry. Further requests are refused meanwhile:
   * CometBFT sends one request at a time, so another arrives only if the first has timed out.
   */
  get isWaiting(): boolean {
    return this.#isWaiting
  }

  /** Resolves when the signature's log entry is held (on the disks of the required set), or with a refusal. */
  sign(ask: SignRequest): Promise<SignAnswer> {
    return this.#submit((request) => ({ kind: 'signRequest', request, ask }))
  }

  /** SG3: records in the log the highest height, round and step that the validator may have signed so far. */
  signedBefore(place: SignPlace, lock: SignLock | null, corrects = false): Promise<SignAnswer> {
    return this.#submit((request) => ({ kind: 'signedBefore', request, place, lock, corrects }))
  }

  /** SG11: records in the log that the validator moves to another chain id. */
  fork(fork: Fork): Promise<SignAnswer> {
    return this.#submit((request) => ({ kind: 'fork', request, fork }))
  }

  onAnswer(send: Extract<NodeSend, { kind: 'signature' | 'notSigned' }>): void {
    if (send.request === this.#lastRequest) this.#isWaiting = false
    const answer: SignAnswer =
      send.kind === 'signature' ? { signs: true, date: send.date } : { signs: false, why: send.why, last: send.last }
    this.#answers.settle(send.request, answer)
  }

  /** Refuses all open requests. Call it when this node stops being master: the state machine will not answer them. */
  refuseAll(): void {
    this.#isWaiting = false
    this.#answers.settleAll({ signs: false, why: 'this node is no longer master', last: null })
  }

  #submit(input: (request: number) => NodeInput): Promise<SignAnswer> {
    if (this.#isWaiting) return Promise.resolve(NOT_HELD)
    this.#isWaiting = true
    this.#lastRequest += 1
    const answer = this.#answers.wait(this.#lastRequest, null, this.#deadline)
    this.#enqueue(input(this.#lastRequest))
    return answer
  }
}
