import type { Instant } from '@baton/shared/base/ids'
import type { Split } from '@baton/shared/wire/split'
import { expect, test } from 'vitest'
import { SplitWatch } from '../../../node-runtime/src/daemon/status/split-watch.ts'

const SPLIT = { state: 'continues', sites: [], side: [], running: [] } satisfies Split

function watched(missing: 'quorum' | 'site' | null) {
  const world = { missing, now: 0, asked: 0, answer: async (): Promise<Split | null> => SPLIT }
  const ask = () => {
    world.asked += 1
    return world.answer()
  }
  const watch = new SplitWatch({ missing: () => world.missing, ask, now: () => world.now as Instant })
  const pass = async (ms: number) => {
    for (const end = world.now + ms; world.now < end; world.now += 500) await watch.look()
  }
  return { world, watch, pass }
}

test.each([
  [null, 0],
  ['site', 24],
  ['quorum', 300],
] as const)('a node that misses %s asks %i times in ten minutes', async (missing, times) => {
  const { world, pass } = watched(missing)
  await pass(600_000)
  expect(world.asked).toBe(times)
})

test('an answer counts until a question fails', async () => {
  const { world, watch, pass } = watched('quorum')
  await pass(1_500)
  expect(watch.told()).toBe(SPLIT)
  world.answer = () => Promise.reject(new Error('timeout'))
  await pass(1_000)
  expect(watch.told()).toBeUndefined()
})

test('that no side can be chosen counts only when it is repeated', async () => {
  const { world, watch, pass } = watched('quorum')
  world.answer = async () => ({ ...SPLIT, state: 'stops' })
  await pass(1_500)
  expect([world.asked, watch.told()]).toEqual([1, undefined])
  await pass(1_000)
  expect(watch.told()?.state).toBe('stops')
})

test('a node with a quorum does not repeat that the chain has stalled', async () => {
  const { world, watch, pass } = watched('site')
  world.answer = async () => ({ ...SPLIT, state: 'stalls' })
  await pass(1_500)
  expect([world.asked, watch.told()]).toEqual([1, undefined])
})

test('an answer about an earlier state does not count, and only one question is open', async () => {
  const { world, watch, pass } = watched('site')
  await pass(1_500)
  const late = Promise.withResolvers<Split>()
  world.answer = () => late.promise
  world.now += 1_000
  const open = watch.look()
  world.missing = 'quorum'
  expect(watch.told()).toBeUndefined()
  await pass(3_000)
  late.resolve(SPLIT)
  await open
  expect([watch.told(), world.asked]).toEqual([undefined, 2])
})
