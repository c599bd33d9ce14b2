import type { Clock } from '@baton/shared/base/clock'
import type { Instant, UnixMs } from '@baton/shared/base/ids'
import { expect, test } from 'vitest'
import { ASK_AGAIN } from '../../../../node-runtime/src/daemon/mastership/control-link/constants.ts'
import { Silence } from '../../../../node-runtime/src/daemon/mastership/control-link/over-http.ts'

/** When a node that tries to ask every half second really asks, in the first `forMs` of a silence. */
function questions(forMs: number, random: () => number): { readonly at: readonly number[]; readonly silence: Silence } {
  let now = 0
  const clock: Clock = { now: () => now as Instant, wallNow: () => now as UnixMs }
  const silence = new Silence(clock, random)
  const at: number[] = []
  for (; now < forMs; now += 500) {
    if (!silence.ask()) continue
    at.push(now)
    silence.lasts()
  }
  return { at, silence }
}

test('[RG3] a silent authority is asked less and less often, down to a minimum rate, and not by all nodes at once', () => {
  const quickest = questions(600_000, () => 0).at
  const slowest = questions(600_000, () => 1).at
  expect(quickest.slice(0, 5)).toEqual([0, 500, 1_000, 1_500, 2_500])
  const pauses = (at: readonly number[]) => at.slice(1).map((each, i) => each - at[i]!)
  expect(Math.max(...pauses(quickest))).toBe(ASK_AGAIN.mostMs / 2)
  expect(Math.max(...pauses(slowest))).toBe(ASK_AGAIN.mostMs * 1.5)
})

test('[RG3] a sign of life ends the waiting', () => {
  const { silence } = questions(600_000, () => 1)
  silence.lasts()
  expect(silence.ask()).toBe(false)
  silence.ends()
  expect([silence.ask(), silence.ask()]).toEqual([true, true])
})
