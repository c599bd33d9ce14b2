import type { Instant } from '@baton/shared/base/ids'
import { isTakingOver } from '@baton/shared/core/node/mastership/takeover'
import { expect, test } from 'vitest'
import type { Host } from '../../support/world/host.ts'
import { settledWorld, syncSetOf } from '../../support/world/settled.ts'

function cluster() {
  const world = settledWorld()
  world.run(200)
  const master = world.masterOf('c1')!
  const others = world.nodesOf('c1').filter((host) => host !== master)
  const standby = others.find(({ node }) => syncSetOf(world, 'c1').includes(node))!
  const waits = ({ state }: Host) => isTakingOver(state, world.now as Instant)
  return { world, master, standby, ordinary: others.find((host) => host !== standby)!, waits }
}

test('[SG4] only the standby of a dead master lets a request to sign wait, and only until it leads', () => {
  const { world, master, standby, ordinary, waits } = cluster()
  expect([master, standby, ordinary].map(waits)).toEqual([false, false, false])
  world.cutEdge()
  world.kill(master.node)
  world.run(100)
  expect([standby, ordinary].map(waits)).toEqual([true, false])
  world.mendEdge()
  expect(world.run(5_000, () => world.masterOf('c1') === standby)).toBe(true)
  expect(waits(standby)).toBe(false)
})

test('[SG4] a standby that cannot take over lets its engine go on after a second', () => {
  const { world, master, standby, waits } = cluster()
  world.cutEdge()
  world.kill(master.node)
  world.run(1_100)
  expect(waits(standby)).toBe(false)
})
