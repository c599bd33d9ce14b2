import { LIMITS } from '@baton/shared/base/limits'
import type { OperatorToken } from '@baton/shared/formats/statements/types'

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS
/** Of its lifetime. A token for one evening is not about to expire when it is new. */
const LAST_PART = 0.25

/** What to tell an operator whose token expires soon, so that it does not fail in the next incident; null if it does not. */
export function tokenWarning({ issuedAt, expiresAt }: OperatorToken, now: number): string | null {
  const left = expiresAt - now
  if (left <= 0 || left > Math.min(LIMITS.expiryAlertMs, (expiresAt - issuedAt) * LAST_PART)) return null
  const [count, unit] = left < 2 * DAY_MS ? [Math.ceil(left / HOUR_MS), 'h'] : [Math.floor(left / DAY_MS), 'days']
  return `this operator token expires in ${count} ${unit}: ask the owner of the cluster for a new one (baton operator create)`
}
