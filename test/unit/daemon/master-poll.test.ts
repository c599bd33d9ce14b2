import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { pollMasters } from '../../../node-runtime/src/daemon/mastership/authority/master-poll.ts'
import { startJobs, testNode } from '../../support/test-node.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

test('[NW2] the master table is requested repeatedly until the node stops', () => {
  const ask = vi.fn()
  const node = testNode()
  pollMasters(node, { pollMasters: ask, connected: false }, 1_000)
  startJobs(node)
  vi.advanceTimersByTime(20_000)
  const asked = ask.mock.calls.length
  expect(asked).toBeGreaterThanOrEqual(13)
  expect(asked).toBeLessThanOrEqual(40)
  node.jobs.stop()
  vi.advanceTimersByTime(20_000)
  expect(ask).toHaveBeenCalledTimes(asked)
})

test('[NW2] with a session, which delivers broadcasts, only every fifth request is sent; when the session ends, all are', () => {
  const ask = vi.fn()
  const node = testNode()
  const control = { pollMasters: ask, connected: true }
  pollMasters(node, control, 1_000)
  startJobs(node)
  vi.advanceTimersByTime(100_000)
  expect(ask.mock.calls.length).toBeGreaterThanOrEqual(13)
  expect(ask.mock.calls.length).toBeLessThanOrEqual(40)
  control.connected = false
  ask.mockClear()
  vi.advanceTimersByTime(20_000)
  expect(ask.mock.calls.length).toBeGreaterThanOrEqual(13)
})
