/** SG9: one host is lost for good, in any role and at a bad moment. The validator must vote again with no operator. */

import type { FoundedRegistry } from '@baton/shared/core/mastership/registry/types'
import { describeWorld } from '../../support/world/checks.ts'
import type { Engines } from '../../support/world/engines.ts'
import type { Host } from '../../support/world/host.ts'
import { Random } from '../../support/world/random.ts'
import type { Stage } from '../faults/stage.ts'
import { heal, type Stuck, tidyUp } from '../run/liveness.ts'

const BLOCK_MS = 500
const VOTES_WITHIN_MS = 30_000

/** The chain goes on by itself, and engines fail and lag while the stage lasts. */
export function playChain(stage: Stage, engines: Engines, seed: number): void {
  const random = new Random(seed * 16 + 12)
  engines.goOn(BLOCK_MS)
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

export function loseHostAndJudge(stage: Stage, engines: Engines, seed: number): Stuck | null {
  const { world, hosts } = stage
  const random = new Random(seed * 16 + 13)
  const signsAgain = () => {
    const before = world.watch.signedHeight('c1' as never)
    return world.run(
      VOTES_WITHIN_MS,
      () => world.watch.hasVerdict || world.watch.signedHeight('c1' as never) > before + 3,
    )
  }
  const stuck = (cause: string): Stuck => ({ cause, sentences: [cause], world: describeWorld(world) })
  const recorded = () => (world.authorities.get(hosts[0]!.cluster)!.state.registry as FoundedRegistry).syncSet
  const restart = (host: Host) => {
    world.kill(host.node)
    world.after(random.between(0, 1_500), () => world.start(host.node))
  }
  stage.end()
  engines.behind.clear()
  engines.lagging.clear()
  heal(world, { nodes: new Set(), clusters: new Set() })
  // A node that an operator has barred is not well.
  tidyUp(world)
  if (!signsAgain()) return stuck('the validator does not vote, although all hosts are well')
  world.run(random.pick([0, 5_000]))

  const master = world.masterOf('c1') ?? hosts[0]!
  const moment = random.pick([
    'calm',
    'after a switch',
    'in a restart of all',
    'with one engine',
    'with an old disk',
    'with an old disk',
  ])
  let lost = random.pick([master, random.pick(hosts)])
  if (moment === 'after a switch') {
    restart(master)
    world.run(3_000, () => (world.masterOf('c1') ?? master) !== master)
    world.run(random.pick([0, 0, 5, 50, 500]))
    lost = random.pick([
      world.masterOf('c1') ?? lost,
      world.masterOf('c1') ?? lost,
      random.pick(hosts.filter((host) => host !== master)),
    ])
  }
  const left = hosts.filter((host) => host !== lost)
  if (moment === 'in a restart of all') for (const host of left) restart(host)
  if (moment === 'with one engine') {
    for (const host of left) engines.behind.add(host)
    world.run(5_000)
    world.after(random.between(0, 3_000), () => engines.behind.clear())
  }
  if (moment === 'with an old disk') {
    const host = random.pick([...left.filter(({ node }) => recorded().includes(node)), random.pick(left)])
    const copy = host.disk.copy()
    const ageMs = random.between(50, 3_000)
    // The missing signatures are then of the height that is still open.
    engines.standsUntil = world.now + ageMs + random.pick([0, 8_000, 8_000])
    world.run(ageMs)
    restart(host)
    host.putBack(copy)
    for (const one of left) engines.lagging.set(one, random.pick([0, 3]))
    world.after(random.between(2_000, 7_000), () => engines.lagging.clear())
  }
  const isCutOff = random.chance(0.5)
  if (!isCutOff) world.kill(lost.node)
  else {
    for (const { node } of left) world.swallow(lost.node, node)
    world.cutEdgeAndCarriers(lost.node)
  }
  stage.told('lostHost', `${lost.node}, ${isCutOff ? 'cut off' : 'dead'}, ${moment}`)
  return signsAgain() ? null : stuck('the validator does not vote after the loss of one host')
}
