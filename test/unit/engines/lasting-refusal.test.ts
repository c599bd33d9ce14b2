import { LAST_ROUND } from '@baton/shared/core/mastership/signer/sign-gate'
import { expect, test } from 'vitest'
import { LastingRefusal } from '../../../node-runtime/src/daemon/engines/lasting-refusal.ts'

const REFUSED = { signs: false, why: 'no', last: null } as const

function watched() {
  const clock = { now: 0 }
  return { clock, refusal: new LastingRefusal(() => clock.now) }
}

test('[SG8] refusals are told once they have lasted, until the next signature', () => {
  const { clock, refusal } = watched()
  const told = [1, 2, 3].map((height) => {
    clock.now += 5_000
    refusal.answered(height, REFUSED)
    return refusal.why(height)
  })
  expect(told).toEqual([null, null, 'its requests are refused: no'])
  refusal.answered(4, { signs: true, date: new Uint8Array() })
  expect(refusal.why(3)).toBeNull()
})

test('[SG8] one refusal lasts while the chain stays at its height, and not in a chain that has gone on and is idle', () => {
  const { clock, refusal } = watched()
  refusal.answered(8, REFUSED)
  clock.now = 3_600_000
  expect([refusal.why(7), refusal.why(8)]).toEqual(['its requests are refused: no', null])
})

test('[SG8] a height that only counts as signed is told as that, with the end of the wait', () => {
  const { clock, refusal } = watched()
  refusal.answered(8, { ...REFUSED, last: { height: 8, round: LAST_ROUND, step: 'precommit' } })
  clock.now = 10_000
  expect(refusal.why(7)).toMatch(/: height 8 counts as signed, .* from height 9$/)
})
