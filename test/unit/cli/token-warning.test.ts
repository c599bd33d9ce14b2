import type { OperatorToken } from '@baton/shared/formats/statements/types'
import { expect, test } from 'vitest'
import { tokenWarning } from '../../../node-runtime/src/cli/token-warning.ts'

const HOUR = 3_600_000
const DAY = 24 * HOUR

test.each([
  [90 * DAY, 60 * DAY, null],
  [90 * DAY, 3.5 * DAY, 'in 3 days'],
  [90 * DAY, 1.5 * HOUR, 'in 2 h'],
  [8 * HOUR, 3 * HOUR, null],
  [8 * HOUR, 1 * HOUR, 'in 1 h'],
  [90 * DAY, -HOUR, null],
])('a token for %i ms with %i ms left: %s', (lifetime, left, said) => {
  const warning = tokenWarning({ issuedAt: 0, expiresAt: lifetime } as OperatorToken, lifetime - left)
  if (said === null) expect(warning).toBeNull()
  else expect(warning).toContain(said)
})
