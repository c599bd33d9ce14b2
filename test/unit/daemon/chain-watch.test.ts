import type { Instant, UnixMs } from '@baton/shared/base/ids'
import { expect, test } from 'vitest'
import { ChainWatch } from '../../../node-runtime/src/daemon/status/chain-watch.ts'
import type { Host } from '../../support/world/host.ts'
import { killCluster, startCluster } from '../../support/world/recovering.ts'
import { settledWorld } from '../../support/world/settled.ts'
import type { World } from '../../support/world/world.ts'

/** What the watch of this node says now, after all events of the node. */
function watched(world: World, host: Host) {
  let now = world.now
  let seen = host.events.length
  const watch = new ChainWatch({
    state: () => host.state,
    continuesBeyond: () => false,
    now: () => now,
    wallNow: () => now as number as UnixMs,
  })
  return () => {
    for (const { at, event } of host.events.slice(seen)) {
      now = at
      watch.observe(event)
    }
    seen = host.events.length
    now = world.now as Instant
    return watch
  }
}

test('a chain that lacks votes stalls, and every node names the missing members', () => {
  const world = settledWorld({ nodes: 2, heartbeatBlockMs: 2_000 })
  const [master, other] = ['c1', 'c4'].map((cluster) => world.masterOf(cluster)!)
  const standby = world.nodesOf('c1').find(({ node }) => node !== master!.node)!
  const watches = [master!, other!, standby].map((host) => watched(world, host))
  world.run(8_000)
  for (const watch of watches) expect(watch().progress().stands).toBeNull()
  killCluster(world, 'c2')
  killCluster(world, 'c3')
  world.run(10_000)
  for (const watch of watches) {
    const { stands } = watch().progress()
    expect(stands?.missing.map(({ cluster }) => cluster)).toEqual(['c2', 'c3'])
    expect(stands?.why).toBe(
      '3 of 4 votes are needed, c2 and c3 do not vote: c2 has no node in reach; c3 has no node in reach',
    )
    expect(watch().alert()).toContain('no block since')
  }
  startCluster(world, 'c2')
  expect(world.run(20_000, () => watches.every((watch) => watch().alert() === null))).toBe(true)
})

test('an idle chain has not stalled: its next block is not due yet', () => {
  const world = settledWorld({ nodes: 2, heartbeatBlockMs: 12_000 })
  const watch = watched(world, world.masterOf('c1')!)
  world.run(10_000)
  expect(watch().progress().stands).toBeNull()
})

test('in a network of one cluster, a switch delays the next block, which is no standstill', () => {
  const world = settledWorld({ clusters: 1, nodes: 3, heartbeatBlockMs: 10_000 })
  const before = world.masterOf('c1')!
  const watches = world
    .nodesOf('c1')
    .filter((host) => host !== before)
    .map((host) => watched(world, host))
  const { height } = before.state.chain.tip
  world.run(9_000)
  world.kill(before.node)
  for (let ms = 0; ms < 9_000; ms += 500) {
    world.run(500)
    for (const watch of watches) expect(watch().progress().stands).toBeNull()
  }
  expect(world.run(10_000, () => world.masterOf('c1')!.state.chain.tip.height > height)).toBe(true)
})

test('a transaction makes a block due at once, also on an idle chain', () => {
  const world = settledWorld({ nodes: 2, heartbeatBlockMs: 600_000 })
  const watch = watched(world, world.masterOf('c1')!)
  killCluster(world, 'c2')
  killCluster(world, 'c3')
  world.run(10_000)
  expect(watch().progress().stands).toBeNull()
  world.submit(world.masterOf('c1')!.node, 'key')
  world.run(10_000)
  expect(watch().progress().stands).not.toBeNull()
})

test('a node without links to other members says that it may be cut off', () => {
  const world = settledWorld({ nodes: 2, heartbeatBlockMs: 2_000 })
  const host = world.masterOf('c1')!
  const watch = watched(world, host)
  for (const own of world.nodesOf('c1')) {
    for (const { node, cluster } of world.hosts.values()) if (cluster !== 'c1') world.cut(own.node, node)
  }
  world.run(10_000)
  expect(watch().progress().stands?.why).toContain('Either it is cut off')
})

test('[DG2] a node that is behind others which get no further does not know that the chain moves', () => {
  const world = settledWorld({ nodes: 2, heartbeatBlockMs: 2_000 })
  const master = world.masterOf('c1')!
  const standby = world.nodesOf('c1').find((host) => host !== master)!
  const watch = watched(world, standby)
  const doubtsAfter = (ms: number) => {
    for (let left = ms; left > 0; left -= 1_000) {
      world.run(1_000)
      watch().progress()
    }
    return [watch().progress().stands, watch().isInDoubt()]
  }
  world.cutEdge()
  world.kill(master.node)
  expect(doubtsAfter(15_000)).toEqual([null, false])
  killCluster(world, 'c2')
  expect(doubtsAfter(10_000)).toEqual([null, true])
})
