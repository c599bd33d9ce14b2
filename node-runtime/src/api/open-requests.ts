/** Bounds the memory of open requests: bodies until they are answered, and answers until the client has read them. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { BatonError } from '@baton/shared/errors'
import { LIMITS } from '@baton/shared/limits'

/** Counting all open answers for each request would cost more than the request itself. */
const COUNT_EVERY_MS = 20

/** The body of one request. */
export interface BodyRoom {
  /** Reserves memory. Returns false when not enough is left. */
  take(bytes: number): boolean
  /** Frees the memory, once the request is answered. */
  release(): void
}

export class OpenRequests {
  /** Arrival time of each request, oldest first. */
  readonly #answers = new Map<ServerResponse, number>()
  readonly #unanswered = new WeakMap<Socket, number>()
  #bodyBytes = 0
  #unsentBytes = 0
  #countAgainAt = 0

  get size(): number {
    return this.#answers.size
  }

  get bodyBytes(): number {
    return this.#bodyBytes
  }

  /** Whether this connection has reached the limit of unanswered requests. */
  isFull(socket: Socket): boolean {
    return (this.#unanswered.get(socket) ?? 0) >= LIMITS.apiPipelined
  }

  /** Registers a request. It is open until its answer is sent or its connection has ended. */
  add({ socket }: IncomingMessage, response: ServerResponse): void {
    this.#unanswered.set(socket, (this.#unanswered.get(socket) ?? 0) + 1)
    this.#answers.set(response, performance.now())
    response.once('close', () => {
      this.#answers.delete(response)
      this.#unanswered.set(socket, this.#unanswered.get(socket)! - 1)
    })
  }

  /** For an answer without an end, which bounds its memory by itself. */
  exempt(response: ServerResponse): void {
    this.#answers.delete(response)
  }

  body(): BodyRoom {
    let taken = 0
    return {
      take: (bytes) => {
        if (this.#bodyBytes + bytes > LIMITS.apiBodyBytes) return false
        this.#bodyBytes += bytes
        taken += bytes
        return true
      },
      release: () => {
        this.#bodyBytes -= taken
        taken = 0
      },
    }
  }

  /**
   * Called before a long answer is built. Disconnects clients that have not read their answer for too long.
   * @throws BatonError BUSY while unread answers use too much memory
   */
  checkRoom(): void {
    const now = performance.now()
    if (now >= this.#countAgainAt) {
      this.#unsentBytes = this.#countUnsent(now)
      this.#countAgainAt = now + COUNT_EVERY_MS
    }
    if (this.#unsentBytes > LIMITS.apiAnswerBytes) throw noRoom('answers: other clients have not read theirs yet')
  }

  #countUnsent(now: number): number {
    let unsent = 0
    for (const [response, since] of this.#answers) {
      if (now - since > LIMITS.apiAnswerMs && response.headersSent) response.destroy()
      else unsent += response.writableLength
    }
    return unsent
  }
}

export function noRoom(what: string): BatonError {
  return new BatonError('BUSY', `this node has no memory left for ${what}`, {
    remedy: 'nothing was done: retry in a second, or ask another node',
  })
}
