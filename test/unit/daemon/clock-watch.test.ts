import type { UnixMs } from '@baton/shared/base/ids'
import { expect, test } from 'vitest'
import { ClockWatch } from '../../../node-runtime/src/daemon/host/clock-watch.ts'
import { testNode } from '../../support/test-node.ts'

const MINUTE = 60_000

/** The control plane's clock is correct. That of this host is ahead by `ahead`. */
function watched() {
  const host = { passed: 0, ahead: 0 }
  const trueTime = () => (1_800_000_000_000 + host.passed) as UnixMs
  const watch = new ClockWatch(testNode({ clock: { now: () => host.passed, wallNow: () => trueTime() + host.ahead } }))
  return { host, trueTime, watch }
}

test('a clock that is minutes off raises an alert until it is corrected; without a clock to compare with there is no alert', () => {
  const { host, trueTime, watch } = watched()
  host.ahead = 7 * MINUTE
  expect([watch.alert(), watch.aheadMs()]).toEqual([null, null])
  watch.heard(trueTime())
  host.passed = 3_600_000
  expect(watch.alert()).toMatch(/7 min ahead of the control plane's.*Set the clock/)
  host.ahead = -3 * MINUTE
  expect(watch.alert()).toMatch(/3 min behind/)
  host.ahead = MINUTE / 2
  expect(watch.alert()).toBeNull()
})

test('a node whose clock is ahead uses the control plane’s time for blocks; one that is behind or correct uses its own', () => {
  const { host, trueTime, watch } = watched()
  host.ahead = 100 * 365 * 24 * 60 * MINUTE
  expect(watch.blockTime()).toBe(trueTime() + host.ahead)
  watch.heard(trueTime())
  host.passed = 10 * MINUTE
  expect(watch.blockTime() - trueTime()).toBe(MINUTE)
  // Monotonic time has fractions, but the time in a block's header must be an integer.
  host.passed += 0.05
  expect(Number.isSafeInteger(watch.blockTime())).toBe(true)
  host.passed -= 0.05
  for (host.ahead of [-10 * MINUTE, 0, MINUTE / 2]) expect(watch.blockTime() - trueTime()).toBe(host.ahead)
})

test('a control plane that lies about the time cannot move block times forward', () => {
  const { trueTime, watch } = watched()
  watch.heard((trueTime() + 100 * 365 * 24 * 60 * MINUTE) as UnixMs)
  expect(watch.blockTime()).toBe(trueTime())
})

test('[NW6] a chain that is dated far ahead raises an alert, also beyond the calendar, unless the clock of the host is behind', () => {
  const { host, trueTime, watch } = watched()
  const dated = (time: number) => watch.dateAlert({ tip: { time } as never })
  expect(dated(trueTime() + 30 * MINUTE)).toBeNull()
  expect(dated(9e15)).toContain('the date 9000000000000000 ms')
  watch.heard(trueTime())
  host.ahead = -120 * MINUTE
  expect(dated(trueTime())).toBeNull()
})
