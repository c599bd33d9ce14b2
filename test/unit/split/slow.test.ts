/** SP4: slow nodes, in the simulator's world. */

import type { Ms } from '@baton/shared/base/ids'
import type { MeasuredNode, Yardstick } from '@baton/shared/core/mastership/placement/slow'
import { slownessOf } from '@baton/shared/core/mastership/placement/slow'
import { explainSlow } from '@baton/shared/core/node/peers/speed'
import { describe, expect, test } from 'vitest'
import { CommitTimes } from '../../../node-runtime/src/daemon/mastership/commit-times.ts'
import { violations } from '../../support/world/checks.ts'
import { Clients } from '../../support/world/clients.ts'
import { NOTHING_MEASURED } from '../../support/world/gauges.ts'
import type { WorldOptions } from '../../support/world/network.ts'
import { Random } from '../../support/world/random.ts'
import { epochOf, settledWorld, syncSetOf } from '../../support/world/settled.ts'
import type { World } from '../../support/world/world.ts'

const WELL = { diskMs: 0, processorMs: 0, linkMs: 0 }

function measured(options: Partial<WorldOptions> = {}, homeAfterMs: Ms | null = null) {
  const world = settledWorld({ nodes: 3, codec: false, policy: { settleTimeMs: 60_000 }, ...options })
  world.moves.homeAfterMs = homeAfterMs
  new Clients(world, new Random(1), 500).start()
  world.moves.measure()
  world.run(5_000)
  return world
}

function slowDown(world: World, nodes: readonly string[], slowness: Partial<typeof WELL>): void {
  for (const node of nodes) world.host(node).slowness = { ...WELL, ...slowness }
}

const alertOf = (world: World, node: string) => explainSlow(world.host(node).state)?.why ?? null

describe.each([
  ['the control plane', {}],
  ['its own arbiter', { majorities: 4 }],
  ['no other member', { clusters: 1 }],
])('a cluster with %s', (_, options) => {
  test.each([
    ['c1-n1', { diskMs: 100 }, /c1-n1 is slow: a commit to its disk takes 10\d ms, against \d ms on/],
    ['c1-n1', { processorMs: 60 }, 'c1-n1 is slow: it waits 60 ms for a processor, against 0 ms on'],
    ['c1-n1', { linkMs: 60 }, /c1-n1 is slow: its round trip to other nodes takes 12\d ms, against \d ms on/],
    ['c1-n2', { diskMs: 400 }, /c1-n2 is slow: a commit to its disk takes 40\d ms, against \d ms on/],
  ])('[SP4] names %s with %o, and takes it out of the sync set within 30 s', (node, slowness, alert) => {
    const world = measured(options)
    slowDown(world, [node], slowness)
    const struck = world.now
    world.run(12_000, () => alertOf(world, node) !== null && alertOf(world, 'c1-n1') !== null)
    expect(syncSetOf(world, 'c1')).toContain(node)
    expect(alertOf(world, node)).toMatch(alert)
    expect(alertOf(world, 'c1-n1')).toMatch(alert)
    expect(alertOf(world, 'c1-n3')).toBeNull()
    const isReplaced = () => syncSetOf(world, 'c1').length === 2 && !syncSetOf(world, 'c1').includes(node as never)
    expect(world.run(struck + 30_000 - world.now, isReplaced)).toBe(true)
    expect(violations(world)).toEqual([])
  })
})

test('[SP4] a disk that stalls in too few commits for their figure is named all the same', () => {
  const world = measured()
  const host = world.host('c1-n2')
  const commit = host.onCommit!
  let commits = 0
  host.onCommit = (ms) => {
    commit(ms)
    // It holds for the next commit.
    host.slowness = { ...WELL, diskMs: ++commits % 9 === 0 ? 900 : 0 }
  }
  world.run(30_000, () => alertOf(world, 'c1-n2') !== null)
  expect(alertOf(world, 'c1-n2')).toMatch(/c1-n2 is slow: a commit to its disk takes 70\d ms/)
})

test.each([{ diskMs: 100 }, { processorMs: 40 }, { linkMs: 30 }])(
  '[SP4] a network that is slow as a whole switches nothing: %o',
  (slowness) => {
    const world = measured({ clusters: 2 })
    slowDown(world, [...world.hosts.keys()], slowness)
    const before = syncSetOf(world, 'c1')
    world.run(25_000)
    expect([epochOf(world, 'c1'), syncSetOf(world, 'c1'), alertOf(world, 'c1-n1')]).toEqual([1, before, null])
  },
)

test('[SP4] a master that is slow for a few seconds once keeps its place, and one that is so again and again does not', () => {
  const world = measured({ clusters: 1 })
  const epochs = [0, 1, 2, 3].map(() => {
    slowDown(world, ['c1-n1'], { diskMs: 100 })
    world.run(5_000)
    slowDown(world, ['c1-n1'], WELL)
    world.run(8_000)
    return epochOf(world, 'c1')
  })
  expect([epochs[0], epochs[3]]).toEqual([1, 2])
})

test('[SP1, SP4] a slow standby stays while no other node can have its place', () => {
  const world = measured({ clusters: 1, nodes: 2 })
  slowDown(world, ['c1-n2'], { diskMs: 100 })
  world.run(30_000)
  expect(syncSetOf(world, 'c1')).toHaveLength(2)
  expect(alertOf(world, 'c1-n1')).toContain('c1-n2 is slow')
})

test('[SP4] a slow master does not give way to a node that lacks a link with another master', () => {
  const world = measured({ nodes: 2 })
  world.cut('c1-n2', 'c2-n1')
  slowDown(world, ['c1-n1'], { diskMs: 100 })
  world.run(25_000)
  expect(epochOf(world, 'c1')).toBe(1)
})

test('[SP4] a master with a slow HSM is replaced also without a quorum, but not by a node whose HSM is slow too', () => {
  const world = measured({ clusters: 2, nodes: 2, policy: { settleTimeMs: 1_000 } })
  for (const { node } of world.nodesOf('c2')) world.kill(node)
  for (const host of world.nodesOf('c1')) host.state = { ...host.state, config: { ...host.state.config, engine: true } }
  world.host('c1-n1').isSignerSlow = true
  expect(world.run(15_000, () => world.masterOf('c1')?.node === 'c1-n2')).toBe(true)
  world.host('c1-n2').isSignerSlow = true
  world.run(60_000)
  expect(epochOf(world, 'c1')).toBe(2)
})

test('[SP4, EL9] a master goes home when the node there is fast again, and no sooner', () => {
  const world = measured({ clusters: 1, nodes: 2, policy: { settleTimeMs: 1_000 } }, 5_000 as Ms)
  slowDown(world, ['c1-n1'], { diskMs: 100 })
  world.run(60_000)
  expect([epochOf(world, 'c1'), world.masterOf('c1')?.node]).toEqual([2, 'c1-n2'])
  slowDown(world, ['c1-n1'], WELL)
  expect(world.run(60_000, () => world.masterOf('c1')?.node === 'c1-n1')).toBe(true)
})

test('[SP3] one member that answers late moves no master of another member', () => {
  const speed = { disk: 1, processor: 0, members: 1, master: 1, engine: 0 }
  const world = settledWorld({ nodes: 2, codec: false })
  const host = world.host('c1-n1')
  const others = [...world.hosts.keys()].filter((node) => node !== host.node)
  const roundTripsMs = new Map(others.map((node) => [node, node.startsWith('c4') ? 5_000 : 1]))
  for (let second = 0; second < 15; second++) {
    world.inject(world.host('c1-n2'), host.node, { t: 'speed', speed, masters: 3 })
    host.feed({ ...NOTHING_MEASURED, diskMs: 1, processorMs: 0, roundTripsMs })
    world.run(1_000)
  }
  expect(alertOf(world, 'c1-n1')).toBeNull()
})

test('[SP4] a standby at a far site keeps its place against a node at the site of the master', () => {
  const at = (node: string, site: string, master: number | null) =>
    ({ node, site, speed: { disk: 1, processor: 0, members: 1, master, engine: 0 } }) as MeasuredNode
  const by = { heartbeatMs: 50, master: 'n1', mastersSite: 'x', hasOthers: true } as Yardstick
  const far = at('n2', 'y', 120)
  expect(slownessOf(far, [at('n1', 'x', null), far, at('n3', 'x', 1)], by)).toBeNull()
  expect(slownessOf(far, [at('n1', 'x', null), far, at('n3', 'z', 5)], by)).toMatchObject({
    part: 'master',
    than: 'n3',
  })
})

test('[SP4] a slow master gives way to a node that lacks only a link with another standby', () => {
  const world = measured({ clusters: 2, nodes: 2 })
  world.cut('c1-n2', 'c2-n2')
  slowDown(world, ['c1-n1'], { diskMs: 100 })
  expect(world.run(25_000, () => epochOf(world, 'c1') === 2)).toBe(true)
})

test('[SP4] the only standby at another site is named but stays if it is just a little slow', () => {
  const world = measured({ clusters: 1, siteOf: (_, node) => (node === 1 ? 'y' : 'x') })
  slowDown(world, ['c1-n2'], { diskMs: 25 })
  world.run(25_000)
  expect(syncSetOf(world, 'c1')).toEqual(['c1-n1', 'c1-n2'])
  expect(alertOf(world, 'c1-n2')).toContain('takes 25 ms')
})

test('[SP4] a standby with a slow link is named although no third node can be compared with it', () => {
  const world = measured({ clusters: 2, nodes: 2 })
  slowDown(world, ['c1-n2'], { linkMs: 100 })
  world.run(12_000)
  expect(alertOf(world, 'c1-n1')).toMatch(/c1-n2 is slow: its round trip to other nodes takes 20\d ms/)
})

function diskMsOf(commits: readonly Parameters<CommitTimes['add']>[0][], now: number): number | null {
  const times = new CommitTimes()
  for (const commit of commits) times.add(commit)
  return times.diskMs(now)
}

test.each([
  ['every second commit is slow', (at: number) => (at % 2 === 0 ? 180 : 0), 180],
  ['every fifth commit is slow', (at: number) => (at % 5 === 0 ? 180 : 0), 180],
  ['every tenth commit is slow', (at: number) => (at % 10 === 0 ? 180 : 0), 0],
  ['one commit has stalled', (at: number) => (at === 20 ? 2_000 : 0), 0],
])('[SP4] the figure of a disk on which %s', (_, msAt, figure) => {
  const commits = Array.from({ length: 40 }, (_, at) => ({ at, ms: msAt(at), waitedMs: msAt(at) }))
  expect(Math.round(diskMsOf(commits, 40)!)).toBe(figure)
})

test.each([
  ['an idle node', 30, 29, 30],
  ['a busy node whose commits are quick all the same', 12, 0, 12],
  ['a busy node whose commits are not', 30, 0, null],
])('[SP4] a node tells of its disk only what it can know: %s', (_, ms, waitedMs, figure) => {
  expect(
    diskMsOf(
      Array.from({ length: 9 }, () => ({ at: 0, ms, waitedMs })),
      0,
    ),
  ).toBe(figure)
})

test('[SP4] a node that has not committed for two minutes tells nothing of its disk', () => {
  const commits = Array.from({ length: 9 }, (_, at) => ({ at, ms: 400, waitedMs: 400 }))
  expect([diskMsOf(commits, 119_000), diskMsOf(commits, 121_000)]).toEqual([400, null])
})
