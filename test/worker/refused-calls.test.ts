import type { Instant } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { RegistryEvent } from '@baton/shared/core/mastership/registry/messages'
import { Revocations } from '@baton/shared/trust/notices'
import { expect, test } from 'vitest'
import { Operators } from '../../worker/src/objects/authority/operators/operators.ts'
import type { Decider } from '../../worker/src/objects/authority/registry/decider.ts'

const CALL = {
  call: 'POST /v1/x',
  operator: null,
  refusal: { code: 'UNAUTHENTICATED', why: 'no token' },
} as const

test('[ID7, RG11] refused calls are logged up to a limit per minute; the rest is counted and reported when the minute is over', () => {
  const noted: RegistryEvent[] = []
  const decider = { note: (event: RegistryEvent) => noted.push(event), state: { registry: { status: 'absent' } } }
  let now = 5_000
  const operators = new Operators(
    decider as unknown as Decider,
    { now: () => now as Instant } as never,
    new Revocations(),
  )
  for (let call = 0; call < LIMITS.refusedCallsPerMinute + 7; call += 1) {
    expect(operators.admit(CALL)).toMatchObject({ ok: false, code: 'UNAUTHENTICATED' })
  }
  expect(noted).toHaveLength(LIMITS.refusedCallsPerMinute)
  now += 59_999
  operators.tellUntold()
  expect(noted).toHaveLength(LIMITS.refusedCallsPerMinute)
  now += 1
  operators.tellUntold()
  expect(noted.at(-1)).toMatchObject({
    event: 'operator-refused',
    why: '7 more refused calls within a minute were not recorded',
  })
  operators.admit(CALL)
  expect(noted).toHaveLength(LIMITS.refusedCallsPerMinute + 2)
  expect(operators.admit({ ...CALL, refusal: null })).toMatchObject({ ok: true })
})
