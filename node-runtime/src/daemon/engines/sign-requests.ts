/** Takes requests to sign from a foreign engine to the node's machine, and its answers back. */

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

  /** @param waitMsMax how long a request waits for its log entry; null: without a limit */
  constructor(enqueue: (input: NodeInput) => void, waitMsMax: number | null = null) {
    this.#enqueue = enqueue
    this.#deadline = waitMsMax === null ? null : { ms: waitMsMax, late: () => NOT_HELD }
  }

  /** The log entry of a request is not held yet. CometBFT sends one request at a time, so the next one comes only after this one was given up. */
  get isWaiting(): boolean {
    return this.#isWaiting
  }

  /** Resolves when the log entry of the signature is held, or with the refusal. */
  sign(ask: SignRequest): Promise<SignAnswer> {
    return this.#ask((request) => ({ kind: 'signRequest', request, ask }))
  }

  /** SG3: says what the cluster has signed at most. */
  signedBefore(place: SignPlace, lock: SignLock | null, corrects = false): Promise<SignAnswer> {
    return this.#ask((request) => ({ kind: 'signedBefore', request, place, lock, corrects }))
  }

  /** SG11 */
  fork(fork: Fork): Promise<SignAnswer> {
    return this.#ask((request) => ({ kind: 'fork', request, fork }))
  }

  take(send: Extract<NodeSend, { kind: 'signature' | 'notSigned' }>): void {
    if (send.request === this.#lastRequest) this.#isWaiting = false
    const answer: SignAnswer =
      send.kind === 'signature' ? { signs: true, date: send.date } : { signs: false, why: send.why, last: send.last }
    this.#answers.settle(send.request, answer)
  }

  /** Call when the mastership ends: the machine will not answer for log entries that are not held yet. */
  refuseAll(): void {
    this.#isWaiting = false
    this.#answers.settleAll({ signs: false, why: 'this node is no longer master', last: null })
  }

  #ask(input: (request: number) => NodeInput): Promise<SignAnswer> {
    if (this.#isWaiting) return Promise.resolve(NOT_HELD)
    this.#isWaiting = true
    this.#lastRequest += 1
    const answer = this.#answers.wait(this.#lastRequest, null, this.#deadline)
    this.#enqueue(input(this.#lastRequest))
    return answer
  }
}
