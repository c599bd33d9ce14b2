import { LIMITS } from '@baton/shared/base/limits'
import { onTestFinished } from 'vitest'

/** Other limits until the end of the test, so that it needs few blocks. */
export function useLimits(limits: { readonly [Name in keyof typeof LIMITS]?: number }): void {
  const before = { ...LIMITS }
  Object.assign(LIMITS, limits)
  onTestFinished(() => void Object.assign(LIMITS, before))
}
