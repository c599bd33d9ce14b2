/** RG2, RC3: how a network with intact disks goes on after restarts, and how soon. All times are virtual. */
import { describe, expect, test } from 'vitest'
import { describeWorld, violations } from '../../support/world/checks.ts'
import { Clients } from '../../support/world/clients.ts'
import type { Host } from '../../support/world/host.ts'
import type { WorldOptions } from '../../support/world/network.ts'
import type { WorldObserver } from '../../support/world/observer.ts'
import { Random } from '../../support/world/random.ts'
import { operate } from '../../support/world/recovering.ts'
import { clustersOf, epochOf, syncSetOf } from '../../support/world/settled.ts'
import { World } from '../../support/world/world.ts'

const RECOVER_AFTER_MS = 6_000
const DARK_MS = 200

class Network {
  readonly world: World
  /** What ended each recovery. */
  readonly endings: ('height' | 'all logs' | 'fallback')[] = []

  constructor(options: Partial<WorldOptions> = {}) {
    const observer: WorldObserver = {
      stepped: () => {},
      audited: () => {},
      stopped: () => {},
      registryStepped: (_, { registry: before }, input, { state: { registry } }) => {
        if (input.kind !== 'recovered' || before === registry) return
        const { by } = input
        this.endings.push(by.kind === 'height' ? 'height' : 'missing' in by ? 'fallback' : 'all logs')
      },
    }
    const policy = { recoverAfterMs: RECOVER_AFTER_MS }
    const all = { clusters: 4, nodes: 3, jitterMs: 1, commitMs: 0.2, codec: false, policy, observer, ...options }
    const world = new World(all)
    const isWhole = (cluster: string) => syncSetOf(world, cluster).length === Math.min(2, all.nodes)
    expect(
      world.run(10_000, () => clustersOf(world).every(isWhole)),
      describeWorld(world),
    ).toBe(true)
    // RG3: an arbiter that has just started replaces no master.
    world.run(2_500)
    new Clients(world, new Random(4), 100).start()
    world.run(300)
    this.world = world
  }

  get hosts(): readonly Host[] {
    return [...this.world.hosts.values()]
  }

  get masters(): readonly Host[] {
    return clustersOf(this.world).map((cluster) => this.world.masterOf(cluster)!)
  }

  /** Master and standby of a cluster. */
  pair(cluster: string): Record<'master' | 'standby', Host> {
    const master = this.world.masterOf(cluster)!
    return { master, standby: this.world.host(syncSetOf(this.world, cluster).find((node) => node !== master.node)!) }
  }

  /** The hosts lose power, and all but `away` start again. */
  powerCut(hosts: readonly Host[], away: readonly Host[] = []): void {
    for (const { node } of hosts) this.world.kill(node)
    this.world.run(DARK_MS)
    for (const host of hosts) if (!away.includes(host)) this.world.start(host.node)
  }

  /** Time until every cluster has a master that may vote and has executed two more blocks; null if that takes longer than `withinMs`. */
  goesOnAfter(withinMs: number): number | null {
    const { world } = this
    const [since, tip] = [world.now, Math.max(...this.hosts.map(({ disk }) => disk.tip))]
    const votes = (cluster: string) => {
      const state = world.masterOf(cluster)?.state
      return state !== undefined && state.recovery === null && state.chain.tip.height > tip + 1
    }
    const wentOn = world.run(withinMs, () => clustersOf(world).every(votes))
    expect(violations(world)).toEqual([])
    return wentOn ? world.now - since : null
  }

  goesOnWithin(ms: number): void {
    expect(this.goesOnAfter(ms), describeWorld(this.world)).not.toBeNull()
  }
}

describe('a power cut of the whole network', () => {
  test.each([
    ['the control plane', 0],
    ['its own nodes', 4],
  ])('[RG2] the masters go on under the next epoch, if the arbiter is %s', (_, majorities) => {
    const network = new Network({ majorities })
    const { masters, world } = network
    network.powerCut(network.hosts)
    network.goesOnWithin(500)
    world.run(1_000)
    expect(network.masters.map(({ node }) => node)).toEqual(masters.map(({ node }) => node))
    expect(clustersOf(world).map((cluster) => epochOf(world, cluster))).toEqual([2, 2, 2, 2])
    expect(network.endings).toEqual([])
  })

  test.each([3, 1])('[RG2] without the control plane the masters keep their epochs: %i nodes a cluster', (nodes) => {
    const network = new Network({ nodes })
    const { world } = network
    world.cutEdge()
    network.powerCut(network.hosts)
    network.goesOnWithin(500)
    expect(clustersOf(world).map((cluster) => epochOf(world, cluster))).toEqual([1, 1, 1, 1])
  })

  test('[RG2 RC3] if the masters boot 3 s late, their logs end the recoveries', () => {
    const network = new Network()
    const { masters, world } = network
    network.powerCut(network.hosts, masters)
    for (const { node } of masters) world.after(3_000, () => world.start(node))
    network.goesOnWithin(3_800)
    expect(network.endings).toEqual(masters.map(() => 'all logs'))
  })
})

describe.each(['master', 'standby'] as const)('a cluster restarts, and its %s stays away', (role) => {
  function restart(network: Network, clusters: readonly string[]): readonly Host[] {
    const away = clusters.map((cluster) => network.pair(cluster)[role])
    network.powerCut(
      clusters.flatMap((cluster) => network.world.nodesOf(cluster)),
      away,
    )
    return away
  }

  test('[RG2 RC2] it recovers by height', () => {
    const network = new Network()
    restart(network, ['c1'])
    network.goesOnWithin(1_500)
    expect(network.endings).toEqual(['height'])
  })

  test.each([
    ['more than f clusters do so', 4, ['c1', 'c2']],
    ['f is 0', 3, ['c1']],
    ['it is the only cluster', 1, ['c1']],
  ])('[RC3] it falls back after `recoverAfter`, if %s', (_, clusters, restarted) => {
    const network = new Network({ clusters })
    restart(network, restarted)
    expect(network.goesOnAfter(RECOVER_AFTER_MS)).toBeNull()
    network.goesOnWithin(1_500)
    expect(network.endings).toEqual(restarted.map(() => 'fallback'))
  })

  test.each(['that node', 'an operator'])('[RG2 SG1] if it signs for an engine, it waits for %s', (awaited) => {
    const network = new Network({ signs: true })
    const { world } = network
    const [away] = restart(network, ['c1'])
    expect(world.run(2 * RECOVER_AFTER_MS, () => world.masterOf('c1') !== null)).toBe(false)
    if (awaited === 'that node') world.start(away!.node)
    else operate(world, 'c1', { act: 'fence', nodes: [away!.node] })
    network.goesOnWithin(1_500)
    expect(network.endings).toEqual(awaited === 'that node' ? [] : ['height'])
  })
})

describe.each(['master', 'standby'] as const)(
  'a %s restarts without its arbiter, while a third node is dead',
  (role) => {
    test.each(['the arbiter', 'the third node'])('[RG2] its cluster stands still until %s is back', (awaited) => {
      const network = new Network({ clusters: 1 })
      const { world } = network
      const pair = network.pair('c1')
      const third = network.hosts.find((host) => host !== pair.master && host !== pair.standby)!
      world.cutEdge()
      world.kill(third.node)
      network.powerCut([pair[role]])
      expect(network.goesOnAfter(2 * RECOVER_AFTER_MS)).toBeNull()
      if (awaited === 'the arbiter') world.mendEdge()
      else world.start(third.node)
      network.goesOnWithin(500)
      expect(network.endings).toEqual([])
    })
  },
)

test.each([
  ['dies', 20, (world: World, node: string) => world.kill(node)],
  ['freezes', 900, (world: World, node: string) => world.freeze(node)],
])('[EL1 RG2] a running standby takes over without a recovery when its master %s', (_, withinMs, fail) => {
  const network = new Network()
  const { world } = network
  const { master, standby } = network.pair('c1')
  fail(world, master.node)
  expect(world.run(withinMs, () => world.masterOf('c1') === standby)).toBe(true)
  expect(standby.state.recovery).toBeNull()
  network.goesOnWithin(500)
})
