/** Claims and reshapes over HTTP while there is no session. One attempt, no retry: the node decides whether to repeat. */
import type { Jws } from '@baton/shared/ids'
import { LIMITS } from '@baton/shared/limits'
import type { ControlReply } from '@baton/shared/ports/control-link'
import { exchange, failureOf } from '../../http/http-exchange.ts'
import { replyOf, unreachable } from './http-answer.ts'

export interface SignedRequest {
  readonly statement: Jws
  readonly certificate: Jws
}

/** Never rejects; answers within `timeoutMs`. */
export async function postSigned(url: string, request: SignedRequest, timeoutMs: number): Promise<ControlReply> {
  const signal = AbortSignal.timeout(timeoutMs)
  const body = JSON.stringify(request)
  try {
    return replyOf(await exchange(url, { body, answerBytesMax: LIMITS.controlFrameBytes, signal }))
  } catch (error) {
    return unreachable(signal.aborted ? `no answer within ${timeoutMs} ms` : failureOf(error))
  }
}
