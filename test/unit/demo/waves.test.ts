import { expect, onTestFinished, test, vi } from 'vitest'
import { Waves } from '../../../node-runtime/src/trial/local-network/load/waves.ts'

/** Runs the waves for a minute against a network that answers after this time. */
async function against(latencyMs: number, burst = 0) {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const waves = new Waves()
  waves.burst(burst)
  const starts: number[] = []
  const submit = async () => {
    for (;;) {
      await waves.next(150)
      waves.started()
      starts.push(performance.now())
      setTimeout(() => waves.answered(), latencyMs)
    }
  }
  void submit()
  await vi.advanceTimersByTimeAsync(60_000)
  const beforeLastWave = starts.filter((at) => at < starts.at(-1)!)
  return { perSecond: beforeLastWave.length / 60, busyShare: (new Set(starts).size * latencyMs) / 60_000 }
}

test.each([0, 1_000])('a fast network gets nearly the whole pace, and no more, with a burst of %i', async (burst) => {
  const { perSecond } = await against(20, burst)
  expect(perSecond).toBeGreaterThan(130)
  expect(perSecond).toBeLessThanOrEqual(150)
})

test('a slow network gets small waves, and is left alone most of the time', async () => {
  const { perSecond, busyShare } = await against(700)
  expect(perSecond).toBeLessThan(2)
  expect(busyShare).toBeLessThan(0.2)
})

test('a very slow network is left alone most of the time too', async () => {
  expect((await against(2_500)).busyShare).toBeLessThan(0.25)
})

test('a caller that waits for many answers gets them in one large wave, however slow the network is', async () => {
  const waves = new Waves()
  const submit = async (count: number) => {
    for (let at = 0; at < count; at++) {
      await waves.next(Number.POSITIVE_INFINITY)
      waves.started()
    }
  }
  await submit(4)
  for (let at = 0; at < 4; at++) waves.answered()
  waves.burst(1, 100)
  await submit(32)
  expect(waves.unanswered).toBe(32)
})

test('during a burst, transactions are in flight all the time', async () => {
  expect((await against(700, 100)).busyShare).toBeGreaterThanOrEqual(1)
})
