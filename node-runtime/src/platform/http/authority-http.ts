/** HTTP requests to the control plane, one attempt each. Time and size of an answer are limited, its content is checked, and errors keep its code. */
import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import type { z } from 'zod'
import { authorityUrlOf } from './authority-url.ts'
import { codedErrorIn, describeAnswer } from './coded-answer.ts'
import { unusedProxy } from './forward-proxy/proxy-for.ts'
import { exchange, failureOf, type HttpAnswer, type ServerTrust } from './http-exchange.ts'
import { refusePlainToken } from './plain-http.ts'

export interface Question {
  /** JSON body of a POST; without it the request is a GET. */
  readonly body?: object
  /** Extra time in ms for an answer that has to wait for something. */
  readonly waitMs?: number
  /**
   * ID11: a token that the caller has just signed to read the registry. It may travel in plain text, because it shows nothing more than the
   * answer on the same connection does.
   */
  readonly signed?: string | undefined
}

export interface AuthorityHttpOptions extends ServerTrust {
  /** Operator token (ID7), sent with every request. */
  readonly token?: string | undefined
  /** From the request to the end of its answer, in ms; default 10 s. */
  readonly answerMs?: number
}

const ANSWER_MS = 10_000

export class AuthorityHttp {
  readonly #url: string
  readonly #options: AuthorityHttpOptions
  readonly #closed = new AbortController()

  /** @param url `http://` or `https://` @throws BatonError BAD_REQUEST */
  constructor(url: string, options: AuthorityHttpOptions = {}) {
    this.#url = authorityUrlOf(url)
    if (options.token !== undefined) refusePlainToken(this.#url)
    this.#options = options
  }

  /**
   * @param path from the root of the control plane: `/v1/…`
   * @returns the answer, checked with `schema`
   * @throws BatonError with the authority's code; UNREACHABLE when the authority did not answer
   */
  async ask<T>(schema: z.ZodType<T>, path: string, question: Question = {}): Promise<T> {
    const { status, json } = await this.#exchange(path, question)
    if (status !== 200) throw codedErrorIn(json) ?? this.#unreachable(describeAnswer(status, json))
    const parsed = schema.safeParse(json)
    if (!parsed.success) throw this.#unreachable('its answer is not that of a control plane')
    return parsed.data
  }

  /** Aborts all open requests. */
  close(): void {
    this.#closed.abort()
  }

  async #exchange(path: string, { body, waitMs = 0, signed }: Question): Promise<HttpAnswer> {
    const { token = signed, ca, isKnown, isNode, answerMs: usualMs = ANSWER_MS } = this.#options
    const answerMs = usualMs + waitMs
    const late = AbortSignal.timeout(answerMs)
    const headers: Record<string, string> = token === undefined ? {} : { authorization: `Bearer ${token}` }
    const signal = AbortSignal.any([late, this.#closed.signal])
    const question = { headers, answerBytesMax: LIMITS.controlAnswerBytes, signal, ca, isKnown, isNode }
    try {
      return await exchange(
        `${this.#url}${path}`,
        body === undefined ? question : { ...question, body: JSON.stringify(body) },
      )
    } catch (error) {
      throw this.#unreachable(
        (late.aborted ? `timeout after ${answerMs} ms` : failureOf(error)) + unusedProxy(this.#url),
        error,
      )
    }
  }

  #unreachable(why: string, cause?: unknown): BatonError {
    return new BatonError('UNREACHABLE', `no answer from the control plane at ${this.#url}: ${why}`, {
      remedy: /self.signed certificate|unable to (get|verify) .*certificate/.test(why)
        ? 'name the file of its certificate authority in NODE_EXTRA_CA_CERTS'
        : 'check its address (--authority-url, $BATON_AUTHORITY_URL) and the network connection to it, and that it runs. If it is an arbiter node, ask another one',
      details: { url: this.#url },
      cause,
    })
  }
}
