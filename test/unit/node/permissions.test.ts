import type { NodeId } from '@baton/shared/base/ids'
import { expect, test } from 'vitest'
import { operate } from '../../support/world/recovering.ts'
import { epochOf, settledWorld, submitsUntilAcknowledged, syncSetOf } from '../../support/world/settled.ts'

test('[RG6] a permission of data loss that was not needed deposes no healthy master later', () => {
  const world = settledWorld({ clusters: 1, codec: false, policy: { recoverAfterMs: 3_000 } })
  const third = world.nodesOf('c1').find(({ node }) => !syncSetOf(world, 'c1').includes(node))!.node
  operate(world, 'c1', { act: 'allow-data-loss', node: third })
  world.run(5_000)
  for (const node of syncSetOf(world, 'c1')) world.cut(node, third)
  world.run(10_000)
  expect(epochOf(world, 'c1')).toBe(1)
  submitsUntilAcknowledged(world, 1)
})

test('[RG6] a fence does not count for a later loss, and a new one does', () => {
  const world = settledWorld({ codec: false, policy: { recoverAfterMs: 3_000, recovery: 'operator' } })
  const nodes = syncSetOf(world, 'c1') as NodeId[]
  operate(world, 'c1', { act: 'fence', nodes })
  world.run(5_000)
  for (const node of nodes) world.kill(node)
  expect(world.run(10_000, () => world.masterOf('c1') !== null)).toBe(false)
  operate(world, 'c1', { act: 'fence', nodes })
  expect(world.run(10_000, () => world.masterOf('c1') !== null)).toBe(true)
})

test('[RG6] a fence that has ended does not count again after a restart of the arbiter', () => {
  const world = settledWorld({ codec: false, policy: { recoverAfterMs: 3_000, recovery: 'operator' } })
  const nodes = syncSetOf(world, 'c1') as NodeId[]
  operate(world, 'c1', { act: 'fence', nodes })
  world.run(5_000)
  for (const node of nodes) world.kill(node)
  world.cutEdge()
  world.run(1_000)
  world.mendEdge()
  expect(world.run(12_000, () => world.masterOf('c1') !== null)).toBe(false)
})
