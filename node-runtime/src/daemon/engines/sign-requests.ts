/** Takes requests to sign from a foreign engine to the node's machine, and its answers back. */
import type { NodeInput, NodeSend } from '@baton/shared/core/node/io'
import type { SignLock, SignPlace, SignRequest } from '@baton/shared/formats/log/sign-state'
import type { SignAnswer } from './cometbft/signer.ts'

const NOT_HELD: SignAnswer = { signs: false, why: 'the sync set does not confirm log entries', last: null }

export class SignRequests {
  readonly #waitMsMax: number | null
  readonly #enqueue: (input: NodeInput) => void
  readonly #waiting = new Map<number, (answer: SignAnswer) => void>()
  #requests = 0
  /** The number of the running mastership of this process; null while it is not master. */
  #mastership: number | null = null
  #masterships = 0

  /** @param waitMsMax how long a request waits for its log entry; null: without a limit */
  constructor(enqueue: (input: NodeInput) => void, waitMsMax: number | null = null) {
    this.#enqueue = enqueue
    this.#waitMsMax = waitMsMax
  }

  get isMaster(): boolean {
    return this.#mastership !== null
  }

  /** The log entry of a request is not held yet. CometBFT sends one request at a time, so the next one comes only after this one was given up. */
  get isWaiting(): boolean {
    return this.#waiting.size > 0
  }

  /** CometBFT asks for each vote once. So a request that this master's own new epoch has cut off (RG2, RG8) is judged again, under that epoch. */
  async acrossEpochs(ask: () => Promise<SignAnswer>): Promise<SignAnswer> {
    const before = this.#mastership
    const answer = await ask()
    return !answer.signs && before !== null && this.isMaster && this.#mastership !== before ? ask() : answer
  }

  /** Resolves when the log entry of the signature is held, or with the refusal. */
  sign(ask: SignRequest): Promise<SignAnswer> {
    return this.#ask((request) => ({ kind: 'signRequest', request, ask }))
  }

  /** SG3: says what the cluster has signed at most. */
  signedBefore(place: SignPlace, lock: SignLock | null): Promise<SignAnswer> {
    return this.#ask((request) => ({ kind: 'signedBefore', request, place, lock }))
  }

  take(send: Extract<NodeSend, { kind: 'signature' | 'notSigned' }>): void {
    const answer: SignAnswer =
      send.kind === 'signature' ? { signs: true, date: send.date } : { signs: false, why: send.why, last: send.last }
    this.#waiting.get(send.request)?.(answer)
    this.#waiting.delete(send.request)
  }

  mastershipBegan(): void {
    this.#masterships += 1
    this.#mastership = this.#masterships
  }

  /** Log entries that were not held yet will not be answered any more. */
  mastershipEnded(): void {
    this.#mastership = null
    for (const answer of this.#waiting.values()) {
      answer({ signs: false, why: 'this node is no longer master', last: null })
    }
    this.#waiting.clear()
  }

  #ask(input: (request: number) => NodeInput): Promise<SignAnswer> {
    if (this.isWaiting) return Promise.resolve(NOT_HELD)
    this.#requests += 1
    const request = this.#requests
    return new Promise((resolve) => {
      const limit = this.#waitMsMax === null ? undefined : setTimeout(resolve, this.#waitMsMax, NOT_HELD)
      this.#waiting.set(request, (answer) => {
        clearTimeout(limit)
        resolve(answer)
      })
      this.#enqueue(input(request))
    })
  }
}
