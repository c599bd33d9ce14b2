/** Bounds the memory of open requests: bodies until they are answered, and answers until the client has read them. No address can use all of it (LM3). */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { Allowance, isAllowed } from '@baton/shared/base/allowance'
import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import { DEFAULT_LIMITS, type MemoryLimits } from '../platform/memory-budget.ts'
import type { ReportLimit } from '../platform/metrics/table.ts'
import { sourceOf } from './time-slices.ts'

/** Counting all open answers for each request would cost more than the request itself. */
const COUNT_EVERY_MS = 20

/** The body of one request. */
export interface BodyRoom {
  /** Whether so many bytes would fit now. It reserves nothing, because a client may announce a body and not send it. */
  fits(bytes: number): boolean
  /** Reserves memory. Returns false when not enough is left. */
  take(bytes: number): boolean
  /** Frees the memory, once the request is answered. */
  release(): void
}

interface Body {
  readonly request: IncomingMessage
  readonly source: string
  taken: number
}

export class OpenRequests {
  readonly #reached: ReportLimit
  /** Arrival time of each request, oldest first. */
  readonly #answers = new Map<ServerResponse, number>()
  readonly #unanswered = new WeakMap<Socket, number>()
  readonly #bodies = new Set<Body>()
  readonly #bodyBytes: Allowance
  readonly #answerBytes: number
  #unsent = { total: 0, bySource: new Map<string, number>() }
  #countAgainAt = 0

  constructor(
    reached: ReportLimit = () => undefined,
    { bodyBytes, answerBytes }: Pick<MemoryLimits, 'bodyBytes' | 'answerBytes'> = DEFAULT_LIMITS,
  ) {
    this.#reached = reached
    this.#bodyBytes = new Allowance(bodyBytes)
    this.#answerBytes = answerBytes
  }

  get size(): number {
    return this.#answers.size
  }

  get bodyBytes(): number {
    return this.#bodyBytes.total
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

  body(request: IncomingMessage): BodyRoom {
    const body = { request, source: sourceOf(request), taken: 0 }
    return {
      fits: (bytes) => this.#fits(body, bytes),
      take: (bytes) => this.#take(body, bytes),
      release: () => this.#release(body),
    }
  }

  /**
   * Called before a long answer is built. Disconnects clients that have not read their answer for too long.
   * @throws BatonError BUSY while unread answers use too much memory
   */
  checkRoom(source: string): void {
    const now = performance.now()
    if (now >= this.#countAgainAt) {
      this.#countUnsent(now)
      this.#countAgainAt = now + COUNT_EVERY_MS
    }
    const own = this.#unsent.bySource.get(source) ?? 0
    if (own <= this.#answerBytes && isAllowed(this.#answerBytes, this.#unsent.total, own)) return
    this.#reached('api-answers')
    throw noRoom('answers: clients have not read earlier ones yet')
  }

  #fits(body: Body, bytes: number): boolean {
    if (this.#bodyBytes.has(body.source, bytes)) return true
    this.#reached('api-bodies')
    while (this.#cutLargerThan(body)) if (this.#bodyBytes.has(body.source, bytes)) return true
    return false
  }

  #take(body: Body, bytes: number): boolean {
    if (!this.#fits(body, bytes)) return false
    this.#bodyBytes.take(body.source, bytes)
    this.#bodies.add(body)
    body.taken += bytes
    return true
  }

  /** A body that is still arriving gives way to an address that has less. Behind a proxy all clients have one address, so it also gives way to a smaller body. */
  #cutLargerThan({ request, source }: Body): boolean {
    const whole = Number(request.headers['content-length'] ?? Number.POSITIVE_INFINITY)
    const held = (of: string) => this.#bodyBytes.heldBy(of)
    const isLarger = (other: Body) => other.taken > whole || held(other.source) > held(source) + whole
    const larger = [...this.#bodies].find((other) => !other.request.complete && isLarger(other))
    if (larger === undefined) return false
    this.#release(larger)
    larger.request.destroy()
    return true
  }

  #release(body: Body): void {
    this.#bodies.delete(body)
    this.#bodyBytes.giveBack(body.source, body.taken)
    body.taken = 0
  }

  /** While the memory is used up, a client has as little time to read as a subscriber. */
  #countUnsent(now: number): void {
    const readMs = this.#unsent.total >= this.#answerBytes ? LIMITS.subscriberHoldMs : LIMITS.apiAnswerMs
    const unsent = { total: 0, bySource: new Map<string, number>() }
    for (const [response, since] of this.#answers) {
      const bytes = response.writableLength
      if (bytes === 0) continue
      if (now - since > readMs) response.destroy()
      else {
        const source = sourceOf(response.req)
        unsent.bySource.set(source, (unsent.bySource.get(source) ?? 0) + bytes)
      }
    }
    // One answer can be larger than the whole share, and must not take the reserve of other addresses.
    for (const bytes of unsent.bySource.values()) unsent.total += Math.min(bytes, this.#answerBytes)
    this.#unsent = unsent
  }
}

export function noRoom(what: string): BatonError {
  return new BatonError('BUSY', `this node has no memory left for ${what}`, {
    remedy: 'nothing was done: retry in a second, or ask another node',
  })
}
