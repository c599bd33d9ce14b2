/** RG2: one old disk leads to no second signature, for however long the node that has everything is away. */
import { isLeading } from '@baton/shared/core/node/state'
import { describe, expect, test } from 'vitest'
import { times } from '../../checks/long.ts'
import type { MemoryDisk } from '../../support/memory-store.ts'
import { describeWorld, violations } from '../../support/world/checks.ts'
import { Clients } from '../../support/world/clients.ts'
import { Engines } from '../../support/world/engines.ts'
import type { Host } from '../../support/world/host.ts'
import { Random } from '../../support/world/random.ts'
import { RECOVER_AFTER } from '../../support/world/recovering.ts'
import { settledWorld, syncSetOf } from '../../support/world/settled.ts'
import { World } from '../../support/world/world.ts'

/** Longer than a failover, and shorter than the wait for a fallback. */
const AWAY_MS = 2_000

interface Cast {
  readonly world: World
  readonly random: Random
  readonly master: Host
  readonly standby: Host
  /** Runs the world, while the engine of this host asks again for every height from `from` on. */
  readonly replay: (host: Host, from: number, forMs: number) => void
}

function castOf(seed: number, clusters: number, nodes: number, signs: boolean): Cast {
  const policy = { recoverAfterMs: RECOVER_AFTER }
  const world = settledWorld({ seed, clusters, nodes, signs, jitterMs: 1, commitMs: 0.2, codec: false, policy })
  new Clients(world, new Random(seed * 16 + 4), 120).start()
  const engines = signs ? new Engines(world, new Random(seed * 16 + 7), 15) : null
  engines?.start()
  world.run(300)
  const master = world.masterOf('c1')!
  const standby = world.host(syncSetOf(world, 'c1').find((node) => node !== master.node)!)
  const replay = (host: Host, from: number, forMs: number) => {
    for (let at = 0; at < forMs; at += 10) {
      engines?.ask(host, Math.max(1, from))
      world.run(10)
    }
  }
  return { world, random: new Random(seed), master, standby, replay }
}

function isolate(world: World, host: Host): void {
  for (const node of world.hosts.keys()) if (node !== host.node) world.cut(host.node, node)
  world.cutEdge(host.node)
}

function reconnect(world: World, host: Host): void {
  for (const node of world.hosts.keys()) if (node !== host.node) world.mend(host.node, node)
  world.mendEdge(host.node)
}

/** The master signs for a while, and no other cluster sees it. */
function signUnseen({ world, master, random, replay }: Cast): number {
  for (const { node, cluster } of world.hosts.values()) if (cluster !== master.cluster) world.cut(master.node, node)
  const height = world.watch.signedHeight(master.cluster) + 1
  replay(master, height, random.between(50, 400))
  return height
}

function restartOn(world: World, host: Host, copy: MemoryDisk): void {
  expect(world.watch.assumption.allowsLossOf(host)).toBe(true)
  world.kill(host.node)
  host.putBack(copy)
  world.start(host.node)
}

function oldStandby(cast: Cast): void {
  const { world, master, standby } = cast
  const copy = standby.disk.copy()
  const height = signUnseen(cast)
  isolate(world, master)
  restartOn(world, standby, copy)
  cast.replay(standby, height, AWAY_MS)
  reconnect(world, master)
}

function oldMaster(cast: Cast): void {
  const { world, master, standby } = cast
  const copy = master.disk.copy()
  const height = signUnseen(cast)
  world.kill(standby.node)
  restartOn(world, master, copy)
  reconnect(world, master)
  cast.replay(master, height, AWAY_MS)
  world.start(standby.node)
}

/** The copy is from before the third node joined. Only the former standby can name that node, which has replaced it. */
function forgottenNode(cast: Cast): void {
  const { world, master, standby } = cast
  const copy = Object.assign(master.disk.copy(), { nodes: [standby.node] })
  const third = world.nodesOf('c1').find((host) => host !== master && host !== standby)!
  isolate(world, standby)
  const isReplaced = () => syncSetOf(world, 'c1').includes(third.node) && !syncSetOf(world, 'c1').includes(standby.node)
  expect(world.run(8_000, isReplaced), describeWorld(world)).toBe(true)
  const height = signUnseen(cast)
  isolate(world, third)
  world.cutEdge()
  restartOn(world, master, copy)
  for (const { node } of world.hosts.values())
    if (node !== master.node && node !== third.node) world.mend(master.node, node)
  cast.replay(master, height, AWAY_MS)
  expect(isLeading(master.state), describeWorld(world)).toBe(false)
  world.mendEdge()
  for (const host of [standby, third]) reconnect(world, host)
}

function forgottenPromise({ world, master, standby, replay }: Cast): void {
  isolate(world, master)
  world.run(100)
  const copy = standby.disk.copy()
  const height = world.watch.signedHeight(master.cluster) + 1
  const hasTakenOver = () => world.masterOf('c1') === standby && syncSetOf(world, 'c1').length > 1
  expect(world.run(8_000, hasTakenOver), describeWorld(world)).toBe(true)
  replay(standby, height, 500)
  isolate(world, standby)
  restartOn(world, standby, copy)
  world.mend(standby.node, master.node)
  replay(master, height, AWAY_MS)
  for (const host of [standby, master]) reconnect(world, host)
}

describe.each([
  { clusters: 1, signs: false },
  { clusters: 1, signs: true },
  { clusters: 4, signs: false },
  { clusters: 4, signs: true },
])('$clusters clusters, with engines: $signs', ({ clusters, signs }) => {
  test.each([
    ['the standby is put back while the master is cut off', 2, oldStandby],
    ['the master is put back while the standby is dead', 2, oldMaster],
    ['the master is put back to before its standby joined', 3, forgottenNode],
    ['a standby that has taken over is put back, and reaches only the old master', 3, forgottenPromise],
  ])('[RG2 RC3 SG1] nothing is signed twice, and the cluster goes on: %s', (_, nodes, play) => {
    for (let seed = 1; seed <= times(12, 2); seed++) {
      const cast = castOf(seed, clusters, nodes, signs)
      const { world } = cast
      play(cast)
      const tip = Math.max(...world.nodesOf('c1').map(({ disk }) => disk.tip))
      const goesOn = () => {
        const state = world.masterOf('c1')?.state
        return state !== undefined && state.recovery === null && state.chain.tip.height > tip + 1
      }
      const wentOn = world.run(15_000, goesOn)
      expect(violations(world), `seed ${seed}`).toEqual([])
      expect(wentOn, describeWorld(world)).toBe(true)
    }
  })
})

test('[RC3] if the only good disk stays away and the chain stands still, the cluster falls back, and may contradict itself', () => {
  const { world, master, standby } = castOf(1, 1, 2, false)
  const copy = master.disk.copy()
  // EL6: a log that the arbiter knows to be short ends no recovery.
  world.cutEdge(master.node)
  world.run(400)
  world.kill(standby.node)
  restartOn(world, master, copy)
  world.mendEdge(master.node)
  expect(world.run(RECOVER_AFTER, () => world.watch.hasVerdict)).toBe(false)
  expect(world.run(RECOVER_AFTER, () => world.watch.hasVerdict)).toBe(true)
  expect(world.watch.fallbacks).toBe(1)
  expect(world.watch.excused?.invariant).toBe('NW3 no two acts for one height, round and type')
  expect(world.watch.breaches).toEqual([])
})

test('[RG2, MJ1] the first copy of a disk already names the arbiter nodes, so its master does not resume without them', () => {
  const world = new World({ seed: 1, clusters: 1, nodes: 3, majorities: 1, jitterMs: 50, codec: false })
  const founder = world.host('c1-n1')
  expect(world.run(10_000, () => founder.disk.entries.length > 0)).toBe(true)
  const copy = founder.disk.copy()
  expect(world.run(10_000, () => syncSetOf(world, 'c1').length > 1)).toBe(true)
  for (const node of ['c1-n2', 'c1-n3']) world.kill(node)
  restartOn(world, founder, copy)
  expect(world.run(RECOVER_AFTER, () => isLeading(founder.state))).toBe(false)
})

test('the simulator does not take the last good disk of a sync set', () => {
  const { world, master, standby } = castOf(1, 1, 2, false)
  const copy = standby.disk.copy()
  world.run(500)
  isolate(world, standby)
  restartOn(world, standby, copy)
  expect(world.watch.assumption.allowsLossOf(master)).toBe(false)
  reconnect(world, standby)
  expect(world.run(2_000, () => world.watch.assumption.allowsLossOf(master))).toBe(true)
})
