/** The master table over HTTP while there is no session (NW2). It comes from the directory, not from the cluster's authority. */
import { masterTableJws } from '@baton/shared/base/id-schemas'
import type { Jws } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { z } from 'zod'
import { exchange } from '../../../platform/http/http-exchange.ts'
import { REQUEST_MS } from './constants.ts'

const answerSchema = z.object({ table: masterTableJws })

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
