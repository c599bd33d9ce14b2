/** Splits of a whole network. Unless a test says otherwise, the masters of c1 and c2 are at x, those of c3 and c4 at y, and each standby at the other site. */

import type { ClusterId, NodeId, SiteId, UnixMs } from '@baton/shared/base/ids'
import { quorum } from '@baton/shared/base/quorum'
import { NO_LOSS } from '@baton/shared/insight/cluster-outcome'
import { explainLoss } from '@baton/shared/insight/loss'
import { expect, test } from 'vitest'
import { describeWorld, lost, unsettled } from '../../support/world/checks.ts'
import type { WorldOptions } from '../../support/world/network.ts'
import { operate, recovers } from '../../support/world/recovering.ts'
import { clustersOf, epochOf, settledWorld, submitsUntilAcknowledged, syncSetOf } from '../../support/world/settled.ts'
import type { World } from '../../support/world/world.ts'
import { laidOut } from '../drill/layouts.ts'

function twoSites(options: Partial<WorldOptions> = {}): World {
  const world = settledWorld({ nodes: 2, ...options })
  // Past the start-up grace of the authorities.
  world.run(2_000)
  return world
}

function between(world: World, one: string, other: string, act: (a: string, b: string) => void): void {
  for (const a of at(world, one)) for (const b of at(world, other)) act(a, b)
}

const at = (world: World, site: string) => [...world.hosts.values()].filter((h) => h.site === site).map((h) => h.node)
const split = (world: World, a = 'x', b = 'y') => between(world, a, b, (one, other) => world.swallow(one, other))
const mend = (world: World) => between(world, 'x', 'y', (one, other) => world.mend(one, other))
const sitesOfMasters = (world: World) => clustersOf(world).map((cluster) => world.masterOf(cluster)?.site)
const epochs = (world: World) => clustersOf(world).map((cluster) => epochOf(world, cluster))
const syncSets = (world: World) => clustersOf(world).map((cluster) => syncSetOf(world, cluster).length)

/** A client offers a transaction to the masters, also to new ones, until it is acknowledged. */
function writesWithin(world: World, withinMs: number): boolean {
  const signed = world.submit('c1-n1', `key-${world.now}`)
  for (let ms = 0; ms < withinMs; ms += 100) {
    if (world.run(100, () => world.acknowledged.has(signed.id))) return true
    world.resubmit(signed)
  }
  return false
}

function becomesWhole(world: World): void {
  const isWhole = () => unsettled(world).length === 0 && syncSets(world).every((size) => size > 1)
  expect(world.run(10_000, isWhole), describeWorld(world)).toBe(true)
  submitsUntilAcknowledged(world, 2)
  world.run(200)
  expect([...lost(world), ...world.watch.found]).toEqual([])
}

/** Without probes, a split shows only when the links have closed (EL14). */
test.each([
  { dropsProbes: false, fromMs: 2_200, untilMs: 3_200 },
  { dropsProbes: true, fromMs: 4_500, untilMs: 7_000 },
])(
  '[SP1, SP2] two masters against two, with %o: all keep their standbys, the masters move to one side by clean grants, and the network is whole when the cut is mended',
  ({ dropsProbes, fromMs, untilMs }) => {
    const world = twoSites({ dropsProbes })
    split(world)
    expect(writesWithin(world, fromMs)).toBe(false)
    expect([syncSets(world), epochs(world)]).toEqual([
      [2, 2, 2, 2],
      [1, 1, 1, 1],
    ])
    expect(writesWithin(world, untilMs - fromMs), describeWorld(world)).toBe(true)
    world.run(60_000)
    expect(sitesOfMasters(world)).toEqual(['x', 'x', 'x', 'x'])
    expect(epochs(world)).toEqual([1, 1, 2, 2])
    expect([...world.authorities.values()].flatMap(({ grants }) => grants.filter((one) => one.recovering))).toEqual([])
    mend(world)
    becomesWhole(world)
  },
)

test('[SP2] an idle chain is decided as soon as a busy one', () => {
  const world = twoSites()
  split(world)
  world.run(7_000)
  expect(sitesOfMasters(world)).toEqual(['x', 'x', 'x', 'x'])
})

test('[SP2] the preferred site breaks the tie', () => {
  const world = twoSites({ preferredSite: 'y' })
  split(world)
  expect(writesWithin(world, 7_000), describeWorld(world)).toBe(true)
  world.run(1_000)
  expect(sitesOfMasters(world)).toEqual(['y', 'y', 'y', 'y'])
})

test('[SP2] the preferred site is not chosen if it has no quorum', () => {
  const world = twoSites({ siteOf: (cluster, node) => (cluster < 2 || node === 1 ? 'x' : 'y'), preferredSite: 'y' })
  split(world)
  expect(writesWithin(world, 7_000), describeWorld(world)).toBe(true)
  world.run(1_000)
  expect(sitesOfMasters(world)).toEqual(['x', 'x', 'x', 'x'])
})

test('[SP2] clusters with all their nodes on one side count for that side only', () => {
  const sites = ['xx', 'xx', 'yy', 'yy', 'yy', 'xy', 'yx']
  const world = twoSites({ clusters: 7, siteOf: (cluster, node) => sites[cluster]![node]!, preferredSite: 'x' })
  split(world)
  expect(writesWithin(world, 7_000), describeWorld(world)).toBe(true)
  expect(sitesOfMasters(world).join('')).toBe('xxyyyyy')
})

test.each([
  ...[300, 1_000, 2_200].map((stepMs) => [stepMs, false] as const),
  ...[300, 1_000, 3_000, 4_500].map((stepMs) => [stepMs, true] as const),
])(
  '[SP1, SP2] a site that loses the other site, and %i ms later everything, is not chosen; probes dropped: %s',
  (stepMs, dropsProbes) => {
    const world = twoSites({ preferredSite: 'x', dropsProbes })
    split(world)
    expect(writesWithin(world, stepMs)).toBe(false)
    for (const node of at(world, 'x')) world.cutEdge(node)
    expect(writesWithin(world, 2_000), describeWorld(world)).toBe(true)
    world.run(1_000)
    expect(sitesOfMasters(world)).toEqual(['y', 'y', 'y', 'y'])
  },
)

test('[SP2] a third site that reaches both does not prevent the choice, although its nodes still hear the masters', () => {
  const world = twoSites({
    nodes: 3,
    siteOf: (cluster, node) => (node === 2 ? 'z' : (cluster >> 1) + node === 1 ? 'y' : 'x'),
  })
  expect(clustersOf(world).flatMap((cluster) => syncSetOf(world, cluster))).not.toContain('c1-n3')
  split(world)
  expect(writesWithin(world, 8_000), describeWorld(world)).toBe(true)
})

test('[SP1, SP2] a side that has a quorum of masters continues at once, and the stranded master follows it', () => {
  const world = twoSites({
    siteOf: (cluster, node) => ((cluster === 3) === (node === 0) ? 'y' : 'x'),
    preferredSite: 'y',
  })
  split(world)
  expect(writesWithin(world, 1_500), describeWorld(world)).toBe(true)
  world.run(7_000)
  expect([sitesOfMasters(world), epochs(world)]).toEqual([
    ['x', 'x', 'x', 'x'],
    [1, 1, 1, 2],
  ])
})

test.each([
  [2_000, false],
  [4_000, true],
])(
  '[SP1] a split that is mended after %i ms costs no standby and no switch; probes dropped: %s',
  (forMs, dropsProbes) => {
    const world = twoSites({ dropsProbes })
    split(world)
    expect(writesWithin(world, forMs)).toBe(false)
    // The links between clusters open first.
    between(world, 'x', 'y', (a, b) => world.host(a).cluster !== world.host(b).cluster && world.mend(a, b))
    world.run(forMs > 3_000 ? 500 : 0)
    mend(world)
    becomesWhole(world)
    const events = [...world.hosts.values()].flatMap((host) => host.events.map(({ event }) => event.kind))
    expect(events).not.toContain('guard-suspect')
    expect(epochs(world)).toEqual([1, 1, 1, 1])
  },
)

test('[SP2, EL8] a link that fails again and again moves each master once, even one that has just switched', () => {
  const world = twoSites({ policy: { settleTimeMs: 600_000 }, preferredSite: 'y' })
  const plan = { act: 'switchover', id: 'to-x', to: 'c3-n2' as NodeId, at: 0 as UnixMs } as const
  world.authorities.get('c3' as ClusterId)!.operate(plan)
  world.authorities.get('c1' as ClusterId)!.operate({ ...plan, to: 'c1-n2' as NodeId })
  world.run(3_000)
  expect(sitesOfMasters(world)).toEqual(['y', 'x', 'x', 'y'])
  for (let round = 0; round < 4; round++) {
    split(world)
    expect(writesWithin(world, round === 0 ? 7_000 : 1_500), describeWorld(world)).toBe(true)
    world.run(8_000)
    mend(world)
    becomesWhole(world)
  }
  expect(epochs(world)).toEqual([2, 2, 3, 1])
})

test('[SP1, SP2] a split during which the control plane is away is decided when it is back', () => {
  const world = twoSites()
  world.cutEdge()
  split(world)
  expect(writesWithin(world, 40_000)).toBe(false)
  world.mendEdge()
  expect(writesWithin(world, 7_000), describeWorld(world)).toBe(true)
})

test('[SP2, RG10] a paused cluster is not moved, so the other side is chosen', () => {
  const world = twoSites()
  for (const cluster of ['c3', 'c4']) {
    const authority = world.authorities.get(cluster as ClusterId)!
    authority.operate({ act: 'pause', until: (authority.clock.wall() + 600_000) as UnixMs })
  }
  split(world)
  expect(writesWithin(world, 7_000), describeWorld(world)).toBe(true)
  expect(sitesOfMasters(world).slice(2)).toEqual(['y', 'y'])
})

test('[SP2, RG5] no master moves to a side where it would lack the standby that its policy requires', () => {
  const world = twoSites({ durability: 'required' })
  split(world)
  expect(writesWithin(world, 20_000)).toBe(false)
  expect(epochs(world)).toEqual([1, 1, 1, 1])
  mend(world)
  becomesWhole(world)
})

test('[SP1] a master that reaches the others only through one of them removes its silent standby when the limit is over', () => {
  const world = twoSites()
  for (const node of world.nodesOf('c4')) world.kill(node.node)
  for (const a of world.nodesOf('c1')) for (const b of world.nodesOf('c3')) world.cut(a.node, b.node)
  world.freeze('c1-n2')
  world.submit('c1-n1', 'key')
  world.run(13_000)
  expect(syncSetOf(world, 'c1')).toHaveLength(2)
  world.run(3_000)
  expect(syncSetOf(world, 'c1')).toEqual(['c1-n1'])
})

/** c2 tells the directory, five times a second, that it is stranded, with links that change. */
function lie(world: World): void {
  const all = [...world.hosts.keys()]
  let turn = 0
  const tell = () => {
    turn += 1
    const cluster = 'c2' as ClusterId
    const voter = (node: string, isMaster: boolean, links: readonly NodeId[]) => {
      return { cluster, node: node as NodeId, site: (turn % 2 === 0 ? 'x' : 'y') as SiteId, isMaster, links }
    }
    const voters = [voter('c2-n1', true, []), voter('c2-n2', false, turn % 3 === 0 ? [] : all)]
    world.directory.hearCut(cluster, { token: world.host('c2-n1').state.guard.token, voters })
    world.after(200, tell)
  }
  tell()
}

test('[SP3] one cluster that lies about its links moves no master', () => {
  const world = twoSites({ preferredSite: 'y' })
  lie(world)
  world.run(20_000)
  expect(writesWithin(world, 500)).toBe(true)
  expect(epochs(world)).toEqual([1, 1, 1, 1])
})

test('[SP3] one cluster that lies about its links does not prevent the choice in a real split', () => {
  const world = twoSites()
  lie(world)
  world.run(3_000)
  split(world)
  expect(writesWithin(world, 11_000), describeWorld(world)).toBe(true)
})

test.each([
  [4, 3, 1],
  [4, 3, 2],
  [5, 2, 1],
  [7, 3, 2],
  [2, 2, 1],
])(
  '[SP2] %i clusters of %i nodes with %i standbys continue on one side, over slow disks and links',
  (clusters, nodes, syncReplicas) => {
    const world = twoSites({ clusters, nodes, syncReplicas, commitMs: 15, jitterMs: 40 })
    split(world)
    expect(writesWithin(world, 10_000), describeWorld(world)).toBe(true)
    world.run(5_000)
    const sites = sitesOfMasters(world)
    expect(Math.max(...['x', 'y'].map((site) => sites.filter((one) => one === site).length))).toBeGreaterThanOrEqual(
      quorum(clusters),
    )
    mend(world)
    becomesWhole(world)
  },
)

/** x was chosen, has decided blocks alone, and is lost. What `baton recovery continue` does follows for the given clusters. */
function continuedAtY(clusters: readonly string[]): World {
  const world = twoSites({ policy: { recoverAfterMs: 3_000 } })
  split(world)
  for (let block = 0; block < 8; block++) expect(writesWithin(world, 7_000)).toBe(true)
  for (const node of at(world, 'x')) world.kill(node)
  expect(writesWithin(world, 10_000)).toBe(false)
  for (const cluster of clusters) {
    const { node } = world.nodesOf(cluster).find(({ site }) => site === 'y')!
    operate(world, cluster, { act: 'allow-data-loss', node })
    recovers(world, node)
    operate(world, cluster, { act: 'end-recovery' })
  }
  return world
}

function startX(world: World): void {
  mend(world)
  for (const node of at(world, 'x')) world.start(node)
}

test('[RC4] nothing is lost if the chosen side comes back before enough members have continued without it', () => {
  const world = continuedAtY(['c1'])
  expect(writesWithin(world, 3_000)).toBe(false)
  startX(world)
  becomesWhole(world)
})

test('[RC4, EL6] after the others have continued without it, the nodes of the chosen side disturb no master, and are not electable until they are rebuilt', () => {
  const world = continuedAtY(['c1', 'c2', 'c3', 'c4'])
  expect(writesWithin(world, 3_000), describeWorld(world)).toBe(true)
  const electable = () => at(world, 'x').filter((node) => world.host(node).state.log.resync === null)
  for (const _start of ['first', 'second']) {
    startX(world)
    world.run(5_000)
    expect(electable(), describeWorld(world)).toEqual([])
    expect(writesWithin(world, 1_000), describeWorld(world)).toBe(true)
    for (const node of at(world, 'x')) world.kill(node)
  }
  startX(world)
  // Also when the chain has passed their height.
  for (let block = 0; block < 12; block++) expect(writesWithin(world, 2_000), describeWorld(world)).toBe(true)
  expect([electable(), sitesOfMasters(world)]).toEqual([[], ['y', 'y', 'y', 'y']])
  for (const node of at(world, 'x')) {
    world.kill(node)
    world.wipe(node)
  }
  startX(world)
  expect(
    world.run(70_000, () => unsettled(world).length === 0),
    describeWorld(world),
  ).toBe(true)
})

test.each([
  ['yx yz zx', 'stalls'],
  ['yx yx zx', 'stalls'],
  ['yy xz zx', 'stalls'],
  ['yx yx zx zx', 'stalls'],
  ['yy xx zz', 'continues'],
  ['yy yy xx zz zz', 'continues'],
  ['yy yz zz', 'stops'],
])('[DR7, SP2] with the nodes at %s and y cut from z, the chain %s, as calculated', (layout, chain) => {
  const sites = layout.split(' ')
  expect(explainLoss(laidOut(sites), { ...NO_LOSS, cut: ['y', 'z'] }).chain).toBe(chain)
  const world = twoSites({ clusters: sites.length, siteOf: (cluster, node) => sites[cluster]![node]! })
  split(world, 'y', 'z')
  expect(writesWithin(world, 10_000), describeWorld(world)).toBe(chain !== 'stops')
})
