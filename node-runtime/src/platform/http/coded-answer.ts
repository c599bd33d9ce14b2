/** Reads errors from HTTP answers of nodes and the control plane: `{error, message, remedy?, details?, retryAfterMs?}`. */
import { BatonError, isErrorCode } from '@baton/shared/base/errors'

/** Null when the body has no known code, for example because a proxy or another server has answered. */
export function codedErrorIn(body: unknown): BatonError | null {
  const { error, message, remedy, details, retryAfterMs } = fieldsOf(body)
  if (!isErrorCode(error)) return null
  return new BatonError(error, String(message), {
    ...(typeof remedy === 'string' ? { remedy } : {}),
    details: { ...fieldsOf(details), ...(typeof retryAfterMs === 'number' ? { retryAfterMs } : {}) },
  })
}

/** Describes an answer without a known code. A newer version may send an unknown code with a useful message. */
export function describeAnswer(status: number, body: unknown): string {
  const { error, message } = fieldsOf(body)
  const said = typeof error === 'string' && typeof message === 'string' ? `: ${error}: ${message}` : ''
  return `it answered HTTP ${status}${said}`
}

function fieldsOf(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {}
}
