import type { Jws, UnixMs } from '@baton/shared/base/ids'
import type { OperatorToken } from '@baton/shared/formats/statements/types'
import { verifyOperatorToken } from '@baton/shared/trust/operator-token'
import { signStatement } from '@baton/shared/trust/statements'
import { expect, test } from 'vitest'
import { tokenWarning } from '../../../node-runtime/src/cli/token-warning.ts'
import { C1, GENESIS, OWNER_C1, PAYLOADS } from '../../support/samples/fixed-network.ts'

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

test('[ID7] an operator who follows the warning has a valid token for ten years, and each earlier one ends', async () => {
  const tokens: Jws[] = []
  const issue = async (issuedAt: UnixMs) => {
    const payload = { ...PAYLOADS.operatorToken, issuedAt, expiresAt: (issuedAt + 365 * DAY) as UnixMs }
    tokens.push(await signStatement('operatorToken', payload, OWNER_C1.privateKey))
  }
  let now = PAYLOADS.operatorToken.issuedAt
  await issue(now)
  for (let day = 0; day < 3_653; day += 20) {
    now = (now + 20 * DAY) as UnixMs
    const token = await verifyOperatorToken(GENESIS, C1, tokens.at(-1)!, now)
    if (!token.ok) throw new Error(`day ${day}: ${token.why}`)
    if (tokenWarning(token.value, now) !== null) await issue(now)
  }
  const verdicts = await Promise.all(tokens.map((token) => verifyOperatorToken(GENESIS, C1, token, now)))
  expect(verdicts.map((one) => one.ok || one.why.includes('expired at'))).toEqual(Array(11).fill(true))
  expect(verdicts.filter(({ ok }) => ok)).toHaveLength(1)
})
