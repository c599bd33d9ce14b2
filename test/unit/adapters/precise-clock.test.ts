import { expect, test } from 'vitest'
import { preciseClock } from '../../../node-runtime/src/platform/precise-clock.ts'

test('the time of a log line has fractions, and follows a clock that is changed while the process runs', () => {
  let [passed, set] = [0, 0]
  const now = preciseClock(
    () => Math.floor(1_000_000 + passed + set),
    () => passed,
    1_000_000,
  )
  passed = 10.25
  expect(now()).toBe(1_000_010.25)
  set = 6 * 3_600_000
  passed = 20.5
  expect(Math.abs(now() - (1_000_020.5 + set))).toBeLessThan(1)
  // Between two lines, time decreases only if the clock was set back.
  const before = now()
  passed = 20.75
  expect(now() - before).toBeCloseTo(0.25, 3)
  set = 0
  passed = 30
  expect(Math.abs(now() - 1_000_030)).toBeLessThan(1)
})
