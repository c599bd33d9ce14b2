/** Translates HTTP answers of the authority into replies. */
import { isErrorCode } from '@baton/shared/base/errors'
import { count } from '@baton/shared/base/id-schemas'
import type { ControlReply } from '@baton/shared/wire/control-link'
import { registryViewSchema } from '@baton/shared/wire/control-schemas'
import * as z from 'zod'
import type { HttpAnswer } from '../../../platform/http/http-exchange.ts'

const grantedSchema = z.object({ ok: z.literal(true), state: registryViewSchema })
const errorSchema = z.object({
  error: z.string(),
  message: z.string(),
  retryAfterMs: count.nullable().default(null),
  state: registryViewSchema.nullable().default(null),
})

/** A reply whose outcome is unknown. */
export function unreachable(why: string): ControlReply {
  return { ok: false, code: 'UNREACHABLE', why, retryAfterMs: null, state: null }
}

/** A refusal with its code. A code that this version does not know becomes INTERNAL and stays in the text. */
export function refusal(
  code: string,
  why: string,
  rest: Pick<Extract<ControlReply, { ok: false }>, 'retryAfterMs' | 'state'>,
): ControlReply {
  return { ok: false, ...(isErrorCode(code) ? { code, why } : { code: 'INTERNAL', why: `${code}: ${why}` }), ...rest }
}

export function replyOf({ status, json }: HttpAnswer): ControlReply {
  const granted = grantedSchema.safeParse(json)
  if (status === 200 && granted.success) return { ok: true, state: granted.data.state }
  const error = errorSchema.safeParse(json)
  // An answer that does not come from the authority (a proxy, a gateway) says nothing about the outcome.
  if (status === 200 || !error.success) return unreachable(`HTTP status ${status}`)
  const { retryAfterMs, state } = error.data
  return refusal(error.data.error, error.data.message, { retryAfterMs, state })
}

/** The coded reason in an error body; null when there is none. */
export function refusalIn(json: unknown): { readonly code: string; readonly why: string } | null {
  const error = errorSchema.safeParse(json)
  return error.success ? { code: error.data.error, why: error.data.message } : null
}
