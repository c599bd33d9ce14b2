/** A cluster that does not propose costs the others one timeout. */
import { LAN_TIMEOUTS } from '@baton/shared/core/chain/consensus/timeouts'
import { expect, test } from 'vitest'
import { violations } from '../../support/world/checks.ts'
import { settledWorld, submitsUntilAcknowledged } from '../../support/world/settled.ts'
import type { World } from '../../support/world/world.ts'

/** Makes blocks one after the other. Returns how many of them took a timeout. */
function slowBlocks(world: World, count: number): number {
  let slow = 0
  for (let block = 0; block < count; block++) {
    const began = world.now
    submitsUntilAcknowledged(world, 1)
    if (world.now - began >= LAN_TIMEOUTS.proposeMs) slow += 1
    world.run(10)
  }
  return slow
}

function roundsDecided(world: World, since: number): readonly number[] {
  return world
    .host('c1-n1')
    .events.flatMap(({ at, event }) => (at > since && event.kind === 'decided' ? [event.round] : []))
}

test('[NW3 L57, FL10] the turns of a silent master take no timeout, and are awaited again once it votes', () => {
  const world = settledWorld({ nodes: 2 })
  for (const { node } of world.nodesOf('c4')) world.freeze(node)
  expect(slowBlocks(world, 12)).toBe(0)
  for (const { node } of world.nodesOf('c4')) world.thaw(node)
  world.run(1_500)
  slowBlocks(world, 1)
  const since = world.now
  expect(slowBlocks(world, 8)).toBe(0)
  expect(new Set(roundsDecided(world, since))).toEqual(new Set([0]))
  expect(violations(world)).toEqual([])
})

test('[NW3 L57] one master that gives up the turns of another takes none of them away', () => {
  const world = settledWorld({ nodes: 2 })
  world.clogOneWay('c4-n1', 'c3-n1')
  const since = world.now
  slowBlocks(world, 12)
  world.run(1_000)
  expect(new Set(roundsDecided(world, since))).toEqual(new Set([0]))
})
