/** The time of one call of the client, which all its requests, attempts and pauses share (API9). */

import { BatonError, type ErrorCode } from '@baton/shared/base/errors'
import { lacksResult } from '@baton/shared/core/chain/state/first-block'
import { isCutShort } from './endpoint.ts'
import { sleep } from './waiting.ts'

/** No attempt begins with less time than this. */
const ATTEMPT_MIN_MS = 20

export interface CallOptions {
  /** Replaces the value of the client. */
  readonly retryForMs?: number
  /** Ends the call with the reason of the signal. The outcome of a transaction is then unknown. */
  readonly signal?: AbortSignal
  /** Replaces the value of the client. */
  readonly allowStale?: boolean
}

export class CallTime {
  readonly signal: AbortSignal | undefined
  readonly allowStale: boolean
  readonly #began = performance.now()
  readonly #retryForMs: number
  readonly #limitMs: number
  #failure: unknown = null

  /** @param attemptMs the first attempt has this time, also if `retryForMs` is less */
  constructor(retryForMs: number, attemptMs: number, signal: AbortSignal | undefined, allowStale = false) {
    this.allowStale = allowStale
    this.signal = signal
    this.#retryForMs = retryForMs
    this.#limitMs = Math.max(retryForMs, attemptMs)
  }

  get usedMs(): number {
    return performance.now() - this.#began
  }

  get leftMs(): number {
    return this.#limitMs - this.usedMs
  }

  /** Why the call has not succeeded so far. */
  get failure(): unknown {
    return this.#failure
  }

  /**
   * Notes the error of an attempt. An attempt that the end of the call cut short says nothing about its node, so an earlier error stays.
   * @returns false in that case
   */
  failed(error: unknown): boolean {
    if (this.#failure !== null && isCutShort(error)) return false
    if (!saysMore(this.#failure, error)) this.#failure = error
    return true
  }

  /** For a request beside the call, whose failure is not that of the call. */
  aside(retryForMs = 0): CallTime {
    return new CallTime(Math.min(retryForMs, this.#retryForMs - this.usedMs), this.leftMs, this.signal, this.allowStale)
  }

  /** Waits before another attempt. False at once if no time would be left for it. @throws the reason of the signal */
  async pause(ms: number): Promise<boolean> {
    if (this.usedMs + ms + ATTEMPT_MIN_MS > this.#retryForMs) return false
    if (ms > 0) await sleep(ms, this.signal)
    this.signal?.throwIfAborted()
    return true
  }
}

/** A node that knows a transaction as executed says more than any that fails (HI4). One that names its full disk says more than a silent one (LM7). */
function saysMore(earlier: unknown, later: unknown): boolean {
  return lacksResult(earlier) || (hasCode(earlier, 'STORAGE_FULL') && hasCode(later, 'UNREACHABLE'))
}

function hasCode(error: unknown, code: ErrorCode): boolean {
  return error instanceof BatonError && error.code === code
}
