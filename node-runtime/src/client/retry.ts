import { BatonError, ERROR_CODES, type ErrorCode } from '@baton/shared/base/errors'

/** True when another node, or the same node later, may succeed: after any 503, or a failure of the node itself. */
export function worthRetrying(error: unknown): boolean {
  if (!(error instanceof BatonError)) return false
  return retryableCode(error.code)
}

export function retryableCode(code: ErrorCode): boolean {
  const { status, owner } = ERROR_CODES[code]
  // Another node may have a valid proof.
  if (code === 'PROOF_INVALID') return true
  // Only another node can answer: each is asked once.
  if (code === 'NOT_HERE') return false
  return status === 503 || owner === 'storage' || owner === 'internal'
}

export function isNotHere(error: unknown): error is BatonError {
  return error instanceof BatonError && error.code === 'NOT_HERE'
}

export function withDetails({ code, message, remedy, details, cause }: BatonError, more: object): BatonError {
  return new BatonError(code, message, {
    ...(remedy === undefined ? {} : { remedy }),
    details: { ...details, ...more },
    cause,
  })
}
