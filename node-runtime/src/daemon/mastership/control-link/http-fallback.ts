/** Claims and reshapes over HTTP while there is no session. One attempt, no retry: the node decides whether to repeat. */
import { answerJws } from '@baton/shared/base/id-schemas'
import { LIMITS } from '@baton/shared/base/limits'
import type { CarriedReply, SignedRequest } from '@baton/shared/wire/control-link'
import { z } from 'zod'
import { exchange, failureOf } from '../../../platform/http/http-exchange.ts'
import { replyOf, unreachable } from './http-answer.ts'

const signedSchema = z.object({ signed: answerJws })

/** Never rejects; answers within `timeoutMs`. */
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
