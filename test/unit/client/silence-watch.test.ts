import { TIMING_PRESETS } from '@baton/shared/formats/genesis/genesis'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { SilenceWatch } from '../../../node-runtime/src/client/silence-watch.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

/** How long a call waits at a node that has answered in these times, and then answers nothing. */
function silentAfterMs(suspectAfterMs: number | undefined, answersMs: readonly number[]): number {
  const watch = new SilenceWatch(() => new Promise(() => {}), suspectAfterMs)
  for (const ms of answersMs) watch.answered(ms, true)
  const began = performance.now()
  watch.watch(() => {})
  while (watch.condition !== 'silent') vi.advanceTimersToNextTimer()
  return performance.now() - began
}

const { fast, lan } = TIMING_PRESETS

test('[API9] with the preset fast, a client leaves a near master about as soon as its standby replaces it', () => {
  expect(silentAfterMs(fast.suspectAfterMs, [60, 60, 4])).toBeLessThan(2 * fast.suspectAfterMs)
})

test.each([
  ['fast', fast.suspectAfterMs, 60],
  ['lan', lan.suspectAfterMs, 500],
])(
  '[API9] with the preset %s, a client that only writes learns the time of the way from one probe',
  async (_, suspectAfterMs, writeMs) => {
    let probes = 0
    const answers = (resolve: (condition: 'well') => void) => probes++ === 0 && setTimeout(resolve, 2, 'well')
    const watch = new SilenceWatch(() => new Promise(answers), suspectAfterMs)
    for (let write = 0; write < 3; write++) {
      const unwatch = watch.watch(() => {})
      watch.answered(writeMs, true)
      unwatch()
      await vi.advanceTimersByTimeAsync(200)
    }
    expect(probes).toBe(1)
    const began = performance.now()
    watch.watch(() => {})
    while (watch.condition !== 'silent') vi.advanceTimersToNextTimer()
    expect(performance.now() - began).toBeLessThan(2 * suspectAfterMs)
  },
)

/** Its second answer has caused a probe, which is answered after 2 ms. */
function measuring(isSuccess: boolean): SilenceWatch {
  let probes = 0
  const answers = (resolve: (condition: 'well') => void) => probes++ === 0 && setTimeout(resolve, 2, 'well')
  const watch = new SilenceWatch(() => new Promise(answers), lan.suspectAfterMs)
  const unwatch = watch.watch(() => {})
  watch.answered(100, true)
  watch.answered(100, isSuccess)
  unwatch()
  expect(probes).toBe(1)
  return watch
}

test('[API9] a probe that measures the way does not end the avoidance of a node that has just failed', async () => {
  const watch = measuring(false)
  watch.failed()
  await vi.advanceTimersByTimeAsync(100)
  expect(watch.isAvoided).toBe(true)
})

test('[API34] a node that has lost against a copy stays avoided although it answers late, and longer each time', async () => {
  const watch = new SilenceWatch(() => new Promise((resolve) => setTimeout(resolve, 100, 'well')), lan.suspectAfterMs)
  watch.answered(50, true)
  for (const pauseMs of [500, 1_000, 2_000]) {
    const unwatch = watch.watch(() => {})
    await vi.advanceTimersByTimeAsync(150)
    watch.failed()
    const failedAt = performance.now()
    watch.answered(50, true)
    unwatch()
    while (watch.isAvoided) {
      watch.askIfBack()
      await vi.advanceTimersByTimeAsync(50)
    }
    expect(performance.now() - failedAt).toBeGreaterThanOrEqual(pauseMs)
  }
})

test('[API9] a probe that measures the way does not lengthen the wait of the next call', async () => {
  const watch = measuring(true)
  await vi.advanceTimersByTimeAsync(1_000)
  const began = performance.now()
  watch.watch(() => {})
  while (watch.condition === 'well') vi.advanceTimersToNextTimer()
  expect(performance.now() - began).toBeLessThan(250)
})

test('[API9] with the preset fast, a client that is far away still gives a node the time of the way', () => {
  expect(silentAfterMs(fast.suspectAfterMs, [100])).toBeGreaterThanOrEqual(600)
})

test('[API9] a node that has never answered is as soon silent as the node in whose place it is asked', () => {
  const [standby, master] = [0, 1].map(() => new SilenceWatch(() => new Promise(() => {}), lan.suspectAfterMs))
  standby!.answered(90, true)
  master!.standsInFor(standby!)
  const began = performance.now()
  master!.watch(() => {})
  while (master!.condition !== 'silent') vi.advanceTimersToNextTimer()
  expect(performance.now() - began).toBe(silentAfterMs(lan.suspectAfterMs, [90]))
  expect(silentAfterMs(lan.suspectAfterMs, [90])).toBeLessThan(silentAfterMs(lan.suspectAfterMs, []) / 2)
})

test.each([undefined, lan.suspectAfterMs])(
  '[API9] with a suspectAfter of %s, a node has at least a third of a second',
  (ms) => {
    expect(silentAfterMs(ms, [1])).toBeGreaterThan(333)
  },
)
