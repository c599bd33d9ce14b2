/** SG9: one host is lost for good, in any role and at a bad moment. The validator must vote again with no operator. */

import type { FoundedRegistry } from '@baton/shared/core/mastership/registry/types'
import { describeWorld } from '../../support/world/checks.ts'
import type { Engines } from '../../support/world/engines.ts'
import type { Host } from '../../support/world/host.ts'
import { Random } from '../../support/world/random.ts'
import type { World } from '../../support/world/world.ts'
import type { Stage } from '../faults/stage.ts'
import { heal, type Stuck, tidyUp } from '../run/liveness.ts'
import { confirmWrongly, tryRelease } from './operator.ts'

const BLOCK_MS = 500
const VOTES_WITHIN_MS = 30_000
const HEIGHTS_SIGNED = 4
const LOSSES = 2

/** The chain goes on by itself, and engines fail and lag while the stage lasts. */
export function playChain(stage: Stage, engines: Engines, seed: number): void {
  const random = new Random(seed * 16 + 12)
  engines.goOn(BLOCK_MS)
  engines.askEarlierMasters()
  const trouble = () => {
    const host = random.pick(stage.hosts)
    if (random.chance(0.5)) {
      engines.behind.add(host)
      stage.during(random.between(100, 5_000), () => engines.behind.delete(host))
    } else {
      engines.lagging.set(host, 1 + random.integer(8))
      stage.during(random.between(100, 5_000), () => engines.lagging.delete(host))
    }
    stage.soon(random.between(200, 4_000), trouble)
  }
  stage.soon(2_000, trouble)
}

interface Scene {
  readonly world: World
  readonly engines: Engines
  readonly random: Random
  readonly hosts: readonly Host[]
  readonly master: Host
}

/** Each leads up to the loss, and returns the host to lose. */
const MOMENTS = {
  calm: anyHost,
  'after a switch': (scene) => {
    const { world, random, hosts, master } = scene
    restart(scene, master)
    world.run(3_000, () => (world.masterOf('c1') ?? master) !== master)
    world.run(random.pick([0, 0, 5, 50, 500]))
    return random.chance(0.7) ? (world.masterOf('c1') ?? anyHost(scene)) : random.pick(without(hosts, master))
  },
  'in a restart of all': (scene) => {
    const lost = anyHost(scene)
    for (const host of without(scene.hosts, lost)) restart(scene, host)
    return lost
  },
  'with one engine': (scene) => {
    const { world, engines, random, hosts } = scene
    const lost = anyHost(scene)
    for (const host of without(hosts, lost)) engines.behind.add(host)
    world.run(5_000)
    world.after(random.between(0, 3_000), () => engines.behind.clear())
    return lost
  },
  /** The chain stands at a height that the disk may lack, while the engines catch up with the blocks from before. */
  'with a stale disk': (scene) => {
    const { world, engines, random, hosts } = scene
    const lost = anyHost(scene)
    const left = without(hosts, lost)
    const host = random.pick([...syncSetOf(scene).filter((one) => one !== lost), random.pick(left)])
    const copy = host.disk.copy()
    world.run(random.pick([0, 1_500]))
    const ageMs = random.between(50, 1_500)
    engines.standsUntil = world.now + ageMs + random.pick([0, 8_000, 8_000])
    world.run(ageMs)
    restart(scene, host)
    host.putBack(copy)
    for (const one of left) engines.lagging.set(one, random.pick([0, 3, 3]))
    world.after(random.between(2_000, 7_000), () => engines.lagging.clear())
    return lost
  },
  /** Master and standby go on signing, while links that carry nothing let the others recover. Then only the standby returns. */
  'after the sync set was apart': (scene) => {
    const { world, random, hosts, master } = scene
    const apart = syncSetOf(scene)
    const links = apart.flatMap((a) => without(hosts, ...apart).map((b) => [a.node, b.node] as const))
    for (const [a, b] of links) world.clog(a, b)
    for (const { node } of apart) world.cutEdgeAndCarriers(node)
    world.run(random.between(5_000, 9_000))
    for (const [a, b] of links) if (a !== master.node) world.mend(a, b)
    for (const { node } of without(apart, master)) world.mendEdge(node)
    return master
  },
} satisfies Record<string, (scene: Scene) => Host>

/** @param broke the run has its verdict already */
export function loseHostAndJudge(stage: Stage, engines: Engines, seed: number, broke: () => boolean): Stuck | null {
  const { world, hosts } = stage
  const random = new Random(seed * 16 + 13)
  const signAgain = (signers: readonly Host[]) => {
    const goal = world.watch.signedHeight(hosts[0]!.cluster) + HEIGHTS_SIGNED
    const hasSigned = (host: Host) => (engines.signedHeights.get(host) ?? 0) >= goal
    return world.run(VOTES_WITHIN_MS, () => broke() || signers.some(hasSigned))
  }
  const stuck = (cause: string): Stuck => ({ cause, sentences: [cause], world: describeWorld(world) })
  stage.end()
  // A node that an operator has barred is not well.
  tidyUp(world)
  // The host of the first loss returns with what only it has, and must then stand in for another one.
  for (let loss = 0; loss < LOSSES && !broke(); loss++) {
    engines.behind.clear()
    engines.lagging.clear()
    heal(world, { nodes: new Set(), clusters: new Set() })
    if (!signAgain(hosts)) return stuck('the validator does not vote, although all hosts are well')
    world.run(random.pick([0, 5_000]))

    const moment = random.pick([...(Object.keys(MOMENTS) as (keyof typeof MOMENTS)[]), 'with a stale disk' as const])
    const lost = MOMENTS[moment]({ world, engines, random, hosts, master: world.masterOf('c1') ?? hosts[0]! })
    const left = without(hosts, lost)
    const isCutOff = random.chance(0.5)
    if (!isCutOff) world.kill(lost.node)
    else {
      for (const { node } of left) world.swallow(lost.node, node)
      world.cutEdgeAndCarriers(lost.node)
    }
    stage.told('lostHost', `${lost.node}, ${isCutOff ? 'cut off' : 'dead'}, ${moment}`)
    if (!signAgain(left)) return stuck('the validator does not vote after the loss of one host')
  }
  for (const command of ['confirm-fenced', 'release'] as const) {
    engines.behind.clear()
    engines.lagging.clear()
    heal(world, { nodes: new Set(), clusters: new Set() })
    if (!signAgain(hosts)) return stuck('the validator does not vote, although all hosts are well')
    if (broke()) return null
    if (command === 'release') tryRelease(stage, random)
    else confirmWrongly(stage, engines, random)
  }
  return null
}

function anyHost({ random, master, hosts }: Scene): Host {
  return random.pick([master, random.pick(hosts)])
}

function without(hosts: readonly Host[], ...some: readonly Host[]): readonly Host[] {
  return hosts.filter((host) => !some.includes(host))
}

function syncSetOf({ world, master }: Scene): readonly Host[] {
  const { syncSet } = world.authorities.get(master.cluster)!.state.registry as FoundedRegistry
  return syncSet.map((node) => world.host(node))
}

function restart({ world, random }: Scene, { node }: Host): void {
  world.kill(node)
  world.after(random.between(0, 1_500), () => world.start(node))
}
