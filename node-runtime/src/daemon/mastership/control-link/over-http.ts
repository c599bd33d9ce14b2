/** What a node asks the control plane over HTTP while it has no session. */
import { jitter, pauseAfter } from '@baton/shared/base/backoff'
import type { Clock } from '@baton/shared/base/clock'
import { answerJws, masterTableJws } from '@baton/shared/base/id-schemas'
import type { Jws } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { CarriedReply, SignedRequest } from '@baton/shared/wire/control-link'
import * as z from 'zod'
import { exchange, failureOf } from '../../../platform/http/http-exchange.ts'
import { ASK_AGAIN, REQUEST_MS } from './constants.ts'
import { replyOf, unreachable } from './http-answer.ts'

const signedSchema = z.object({ signed: answerJws })

/**
 * Claims and reshapes over HTTP while there is no session. One attempt, no retry: the node decides whether to repeat.
 * Never rejects; answers within `timeoutMs`.
 */
export async function postSigned(url: string, request: SignedRequest, timeoutMs: number): Promise<CarriedReply> {
  const signal = AbortSignal.timeout(timeoutMs)
  const body = JSON.stringify(request)
  try {
    const answer = await exchange(url, { body, answerBytesMax: LIMITS.controlFrameBytes, signal })
    const signed = request.nonce === undefined ? undefined : signedSchema.safeParse(answer.json).data
    return { ...replyOf(answer), ...signed }
  } catch (error) {
    return unreachable(signal.aborted ? `no answer within ${timeoutMs} ms` : failureOf(error))
  }
}

const answerSchema = z.object({ table: masterTableJws })

/** The master table over HTTP while there is no session (NW2). It comes from the directory, not from the cluster's authority. */
export class HttpMasters {
  readonly #url: string
  #etag: string | null = null
  #asking = false

  constructor(url: string) {
    this.#url = url
  }

  /** The table, if it has changed since the last call. Null if it has not, or without an answer within `REQUEST_MS`. Never rejects. */
  async newer(): Promise<Jws | null> {
    if (this.#asking) return null
    this.#asking = true
    try {
      const headers: Record<string, string> = this.#etag === null ? {} : { 'if-none-match': this.#etag }
      const signal = AbortSignal.timeout(REQUEST_MS)
      const answer = await exchange(this.#url, { headers, answerBytesMax: LIMITS.controlFrameBytes, signal })
      const parsed = answerSchema.safeParse(answer.json)
      if (answer.status !== 200 || !parsed.success) return null
      this.#etag = answer.headers.etag ?? null
      return parsed.data.table
    } catch {
      return null
    } finally {
      this.#asking = false
    }
  }
}

/**
 * Limits how often an authority that does not answer is asked over HTTP. A node without a master repeats its claims, and its peers relay each of
 * them. A recovering authority must not be flooded by a whole network. Sessions are attempted beside this, at their own pace.
 */
export class Silence {
  readonly #clock: Clock
  readonly #random: () => number
  /** Requests in a row. */
  #unanswered = 0
  #nextAt = 0

  constructor(clock: Clock, random: () => number = Math.random) {
    this.#clock = clock
    this.#random = random
  }

  /** True when the authority may be asked now; during a silence, once per pause. */
  ask(): boolean {
    if (this.#unanswered === 0) return true
    if (this.#clock.now() < this.#nextAt) return false
    this.#wait()
    return true
  }

  /** A request was not answered. */
  lasts(): void {
    this.#unanswered += 1
    this.#wait()
  }

  /** The authority has answered, so requests are not limited. */
  ends(): void {
    this.#unanswered = 0
  }

  #wait(): void {
    this.#nextAt = this.#clock.now() + jitter(pauseAfter(this.#unanswered, ASK_AGAIN), this.#random())
  }
}
