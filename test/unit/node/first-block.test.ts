/** The order in which a new master serves its clients and finds a standby. */
import { TIMING_PRESETS } from '@baton/shared/formats/genesis/genesis'
import { expect, test } from 'vitest'
import { violations } from '../../support/world/checks.ts'
import { epochOf, settledWorld, syncSetOf } from '../../support/world/settled.ts'

const SITES = { wire: { mbit: 1_000, delayMs: 1 }, commitMs: 5, gatherMs: 40, policy: TIMING_PRESETS.wan }

/** Kills the master of c1 while a client waits. Returns the times of its successor. */
function takeOver(options: Parameters<typeof settledWorld>[0], alsoKilled: readonly string[] = []) {
  const world = settledWorld({ ...SITES, ...options })
  world.run(8_000)
  for (const node of ['c1-n1', ...alsoKilled]) world.kill(node)
  world.run(2_000, () => epochOf(world, 'c1') === 2)
  const promotedAt = world.now
  world.submit('c1-n2', 'first')
  expect(world.run(2_000, () => syncSetOf(world, 'c1').length === 2)).toBe(true)
  world.run(500)
  expect(violations(world)).toEqual([])
  const { events } = world.host('c1-n2')
  const msUntil = (kind: string) =>
    (events.find(({ at, event }) => at >= promotedAt && event.kind === kind)?.at ?? Number.NaN) - promotedAt
  return { executedMs: msUntil('executed'), addingMs: msUntil('guard-adding') }
}

test('[RG4] a new master decides its first block before it begins to add a standby', () => {
  const { executedMs, addingMs } = takeOver({ clusters: 1 })
  expect(addingMs).toBeGreaterThanOrEqual(executedMs)
  expect(addingMs).toBeLessThan(executedMs + 30)
})

test('[RG4] a first block that does not come delays the standby by 100 ms and a heartbeat at most', () => {
  const { executedMs, addingMs } = takeOver({ clusters: 2 }, ['c2-n1', 'c2-n2', 'c2-n3'])
  expect(executedMs).toBeNaN()
  expect(addingMs).toBeLessThan(100 + TIMING_PRESETS.wan.heartbeatMs)
})

test('[RG4, RG5] a master that must have a second disk adds its standby first', () => {
  const { executedMs, addingMs } = takeOver({ clusters: 1, durability: 'required' })
  expect(addingMs).toBeLessThan(Math.min(executedMs, 100))
})

test('[RG4] transactions that just miss the first block do not wait for the standby, but later ones do', () => {
  const world = settledWorld({ ...SITES, clusters: 1, gatherMs: 0 })
  world.run(8_000)
  world.kill('c1-n1')
  world.run(2_000, () => epochOf(world, 'c1') === 2)
  const promotedAt = world.now
  for (let write = 0; write < 50; write++) {
    world.submit('c1-n2', `k${write}`)
    world.run(4)
  }
  const kinds = world.host('c1-n2').events.flatMap(({ at, event }) => (at >= promotedAt ? event.kind : []))
  const order = kinds.filter((kind) => kind === 'executed' || kind === 'guard-adding')
  expect(order.slice(0, 4)).toEqual(['executed', 'executed', 'guard-adding', 'executed'])
  expect(violations(world)).toEqual([])
})
