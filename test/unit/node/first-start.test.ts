/** A new network starts up, wherever its first messages are lost. What the registry has granted once is never granted again (RG2). */
import type { ArbiterMessage } from '@baton/shared/core/mastership/arbiter/messages'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { times } from '../../checks/long.ts'
import { seedOr } from '../../checks/seed.ts'
import { describeWorld, violations } from '../../support/world/checks.ts'
import type { Mishap, SessionStep } from '../../support/world/handshakes.ts'
import type { Host } from '../../support/world/host.ts'
import { WorldMajority } from '../../support/world/majority.ts'
import { World } from '../../support/world/world.ts'

const CLUSTERS = 4
const COMES_UP_WITHIN_MS = 30_000
const FAITHFUL = { loss: 0, duplication: 0, slowness: 1 } as const
const AWAY_MS = 200
/** Longer than a handshake, and than the time after which a node is suspected. */
const STARTED_APART_MS = 6_000
/** The longest pause between two dials, and a handshake on a busy host. */
const DIAL_MS_MAX = 1_500

type Accident = Mishap | 'founder restarts' | 'authorities restart'

function comesUp(world: World, foundersRestart = false): void {
  const clusters = world.genesis.clusters.map(({ cluster }) => cluster)
  const up = () =>
    clusters.every((cluster) => {
      const master = world.masterOf(cluster)
      return master !== null && master.state.chain.tip.height >= 1
    })
  expect(world.run(COMES_UP_WITHIN_MS, up), describeWorld(world)).toBe(true)
  expect(world.watch.breaches).toEqual([])
  // RG2: a founder that restarts may need a second epoch. Nobody else gets one, and no cluster recovers.
  for (const { cluster, founder } of world.genesis.clusters) {
    const { grants } = world.authorities.get(cluster)!
    const epochs = foundersRestart && grants.length > 1 ? [1, 2] : [1]
    expect(grants).toMatchObject(epochs.map((epoch) => ({ epoch, node: founder, recovering: false })))
  }
}

function restart(world: World, { node }: Host): void {
  world.kill(node)
  world.after(AWAY_MS, () => world.start(node))
}

/** Breaks this step once for the founder of each of the first `clusters` clusters. */
function breakAt(world: World, step: SessionStep, accident: Accident, clusters: number): void {
  const spared = new Set(world.genesis.clusters.slice(clusters).map(({ cluster }) => cluster))
  const mishaps = (host: Host, at: SessionStep): Mishap | null => {
    const { founder } = world.genesis.clusters.find(({ cluster }) => cluster === host.cluster)!
    if (at !== step || host.node !== founder || spared.has(host.cluster)) return null
    spared.add(host.cluster)
    if (accident === 'founder restarts') {
      world.after(0, () => restart(world, host))
      return null
    }
    if (accident === 'authorities restart') {
      world.after(0, () => {
        world.cutEdge()
        world.after(AWAY_MS, () => world.mendEdge())
      })
      return null
    }
    return accident
  }
  world.setEdgeAdversity({ ...FAITHFUL, mishaps })
}

describe('the first sessions of a network', () => {
  const accidents = ['lost', 'silent', 'late', 'twice', 'founder restarts', 'authorities restart'] as const
  for (const step of ['challenge', 'hello', 'welcome'] as const) {
    test.each(accidents)(
      `[EL5 RG2] fail at the ${step} (%s) in one or more clusters, and still every cluster gets its founder as master`,
      (accident) => {
        for (let clusters = times(1, CLUSTERS); clusters <= CLUSTERS; clusters++) {
          const world = new World({ clusters: CLUSTERS, nodes: 2, seed: clusters, codec: false })
          breakAt(world, step, accident, clusters)
          comesUp(world, accident === 'founder restarts')
        }
      },
    )
  }
})

test('[SP2] a master that has waited for a quorum stays when the other masters begin', () => {
  const world = new World({ clusters: CLUSTERS, nodes: 2, seed: 2, codec: false })
  breakAt(world, 'hello', 'late', 2)
  comesUp(world)
})

test('[RG2 NW2] founders that get their grants late, and have missed the broadcasts, learn of each other and start', () => {
  const world = new World({ clusters: CLUSTERS, nodes: 1, codec: false })
  world.setEdgeAdversity({ ...FAITHFUL, mishaps: (_host, step) => (step === 'welcome' ? 'lost' : null) })
  const granted = () => [...world.authorities.values()].every(({ grants }) => grants.length > 0)
  expect(world.run(1_000, granted)).toBe(true)
  // Each then finds a grant for a challenge of its last process, and must ask the others. Their links open before any of them has it.
  world.cutEdge()
  for (const host of world.hosts.values()) restart(world, host)
  world.run(2 * AWAY_MS)
  world.setEdgeAdversity(FAITHFUL)
  world.mendEdge()
  comesUp(world, true)
})

describe('a cluster with arbiter nodes', () => {
  const steps = ['recall', 'memory', 'prepare', 'promise', 'accept', 'accepted', 'decided'] as const
  test.each(steps)(
    '[MJ1 EL5] is founded although its first "%s" message is lost, or its founder restarts at that time',
    (step) => {
      for (const accident of ['lost', 'founder restarts'] as const) {
        for (const clusters of [1, 2, CLUSTERS].slice(times(0, 2))) {
          const world = new World({ clusters: CLUSTERS, nodes: 3, majorities: clusters, seed: clusters, codec: false })
          for (const { cluster, founder } of world.genesis.clusters.slice(0, clusters)) {
            breakArbiterNodes(world, cluster, step, accident === 'lost' ? null : world.host(founder))
          }
          comesUp(world, accident === 'founder restarts')
        }
      }
    },
  )
})

describe('nodes and control plane', () => {
  test.each([0, CLUSTERS])('[RG2 MJ1] can be started in any order (%i clusters have arbiter nodes)', (majorities) => {
    for (const order of [
      ['edge', 'founders', 'others'],
      ['others', 'founders', 'edge'],
      ['founders', 'edge', 'others'],
    ]) {
      const world = new World({ clusters: CLUSTERS, nodes: 3, majorities, codec: false })
      const founders = new Set(world.genesis.clusters.map(({ founder }) => founder))
      world.cutEdge()
      for (const { node } of world.hosts.values()) world.kill(node)
      for (const [at, part] of order.entries()) {
        world.after((at + 1) * STARTED_APART_MS, () => {
          if (part === 'edge') return world.mendEdge()
          for (const { node } of world.hosts.values()) {
            if (founders.has(node) === (part === 'founders')) world.start(node)
          }
        })
      }
      comesUp(world)
    }
  })
})

test('[SP2] no order of starting moves a master, although each link opens only at its next dial', async () => {
  const nodes = 2 * CLUSTERS
  const delays = (length: number, max: number) =>
    fc.array(fc.noBias(fc.nat(max)), { minLength: length, maxLength: length })
  const property = fc.property(
    delays(nodes, 2 * STARTED_APART_MS),
    delays(nodes * nodes, DIAL_MS_MAX),
    (starts, dials) => {
      const world = new World({ clusters: CLUSTERS, nodes: 2, codec: false })
      const names = [...world.hosts.values()].map(({ node }) => node)
      for (const [at, node] of names.entries()) {
        world.kill(node)
        world.after(starts[at]!, () => world.start(node))
        for (const [other, peer] of names.slice(0, at).entries()) {
          world.cut(node, peer)
          world.after(Math.max(starts[at]!, starts[other]!) + dials[at * nodes + other]!, () => world.mend(node, peer))
        }
      }
      world.run(Math.max(...starts) + 2 * DIAL_MS_MAX)
      comesUp(world)
    },
  )
  // The third member gets its master just before the wait of the first two ends.
  const starts = [7143, 6037, 4315, 5886, 3182, 3582, 8762, 11007]
  const dials = [
    129, 419, 1489, 1373, 1496, 1156, 752, 233, 304, 61, 424, 354, 1284, 1029, 1128, 507, 686, 1397, 1333, 949, 1383,
    394, 939, 797, 140, 828, 1356, 986, 95, 403, 1194, 465, 623, 131, 1333, 1271, 161, 1126, 954, 1146, 1376, 576, 529,
    880, 461, 1298, 28, 433, 629, 397, 1167, 554, 774, 729, 359, 1163, 1332, 553, 460, 1044, 1013, 825, 113, 970,
  ]
  await fc.assert(property, {
    seed: seedOr(74),
    numRuns: times(150, 40),
    examples: [[starts, dials]],
    endOnFailure: true,
  })
})

function breakArbiterNodes(world: World, cluster: string, step: ArbiterMessage['m'], restarts: Host | null): void {
  const majority = [...world.authorities.values()].find((authority) => authority.cluster === cluster)
  if (!(majority instanceof WorldMajority)) throw new Error(`${cluster} has no arbiter nodes`)
  majority.loses = (from, to, message) => {
    if (message.m !== step || from.node === to) return false
    majority.loses = null
    world.after(0, () => {
      if (restarts !== null) return restart(world, restarts)
      world.cut(from.node, to)
      world.after(AWAY_MS, () => world.mend(from.node, to))
    })
    return restarts === null
  }
}

test('[RG2 EL5] a founder whose disk was put back to before its first grant learns the state from others instead of starting again', () => {
  for (let seed = 1; seed <= times(3, 1); seed++) {
    const world = new World({ clusters: CLUSTERS, nodes: 2, seed, jitterMs: 3, commitMs: 2, codec: false })
    const founder = world.host('c1-n1')
    expect(world.run(1_000, () => founder.disk.challenges.length > 0 && founder.disk.own === null)).toBe(true)
    const copy = founder.disk.copy()
    for (let at = 0; at < 1_500; at += 100) world.after(at, () => world.submit('c2-n1', `key-${at}`))
    expect(world.run(5_000, () => founder.state.chain.tip.height >= 3)).toBe(true)
    world.kill(founder.node)
    founder.putBack(copy)
    world.start(founder.node)
    expect(
      world.run(10_000, () => (world.masterOf('c1')?.state.chain.tip.height ?? 0) >= 4),
      describeWorld(world),
    ).toBe(true)
    expect(violations(world), `seed ${seed}`).toEqual([])
  }
})
