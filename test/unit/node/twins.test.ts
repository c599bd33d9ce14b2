/** Two copies of one node with the same key and name. Both run the real core, and their cluster counts as lying. */
import { isLeading } from '@baton/shared/core/node/state'
import { expect, test } from 'vitest'
import { run } from '../../sim/run/run.ts'
import { drawSpec } from '../../sim/run/spec.ts'
import { describeWorld, violations } from '../../support/world/checks.ts'
import type { Host } from '../../support/world/host.ts'
import { World } from '../../support/world/world.ts'

const reachesSecond = ({ place, cluster }: Host) => place.endsWith("'") || cluster === 'c2'

/** Each copy leads again when the other clusters have answered it. */
function bothLead(world: World, first: Host): void {
  const second = world.twins.make(first, () => true)
  expect(world.run(2_000, () => isLeading(second.state))).toBe(true)
  world.twins.route(first, () => false)
  expect(world.run(2_000, () => isLeading(first.state))).toBe(true)
}

/** c1 and c2 do not reach each other. c1 reaches the first copy of each twin, c2 the second. */
function apart(liars: readonly string[]): World {
  const world = new World({ clusters: 4, nodes: 1, heartbeatBlockMs: 500, commitMs: 5, jitterMs: 5 })
  const masters = () => world.genesis.clusters.every(({ cluster }) => world.masterOf(cluster) !== null)
  expect(world.run(5_000, masters), describeWorld(world)).toBe(true)
  world.run(1_000)
  // RG2: with an arbiter, the claim of one copy would end the mastership of the other.
  world.cutEdge()
  for (const cluster of liars) bothLead(world, world.host(`${cluster}-n1`))
  // Twins that were made earlier do not know the second copies of later ones.
  for (const cluster of liars) world.twins.route(world.host(`${cluster}-n1`), reachesSecond)
  world.cut('c1-n1', 'c2-n1')
  for (let n = 0; n < 100; n++) world.after(200 * n, () => world.submit('c1-n1', `key-${n}`))
  world.run(10_000)
  return world
}

function accused(world: World): readonly string[] {
  const events = [...world.hosts.values()].filter(({ traitor }) => !traitor).flatMap((host) => host.events)
  return events.flatMap(({ event }) => (event.kind === 'equivocation' ? [event.evidence.cluster as string] : []))
}

test('[NW4] both copies of a master lead and contradict each other; this is detected, and the chain does not fork', () => {
  const world = apart(['c4'])
  const second = world.twins.seconds.get('c4-n1' as never)!
  expect([isLeading(world.host('c4-n1').state), isLeading(second.state)]).toEqual([true, true])
  // Each other cluster reaches only one copy, and c3 alternates between them.
  const first = world.host('c4-n1')
  world.mend('c1-n1', 'c2-n1')
  // Without c1, a proposal of c4 cannot be decided while c2 and c3 get different blocks. So there is time to receive both.
  world.kill('c1-n1')
  for (let n = 0; n < 200 && accused(world).length === 0; n++) {
    world.twins.route(first, (peer) => reachesSecond(peer) || (n % 2 === 0 && peer.cluster === 'c3'))
    world.run(50)
  }
  expect(new Set(accused(world))).toEqual(new Set(['c4']))
  world.start('c1-n1')
  const tip = world.host('c2-n1').state.chain.tip.height
  expect(tip).toBeGreaterThan(5)
  const goesOn = () => ['c1-n1', 'c2-n1', 'c3-n1'].every((node) => world.host(node).state.chain.tip.height > tip + 4)
  expect(world.run(20_000, goesOn), describeWorld(world)).toBe(true)
  expect(violations(world)).toEqual([])
})

test('[NW4] two copies of f + 1 masters do fork the chain, which the invariants detect', () => {
  const world = apart(['c3', 'c4'])
  expect(world.watch.found.map(({ invariant }) => invariant)).toContain('one block per height')
})

test('[NW4, NW5] under random faults, a network with twins violates no invariant for other clusters, and makes progress', () => {
  let twins = 0
  for (let seed = 1; seed <= 6; seed++) {
    const spec = { ...drawSpec(seed), clusters: 4, nodes: 2, traitors: [], real: false, safetyMs: 4_000 }
    const { miscount: _, ...faults } = spec.faults
    const result = run({ ...spec, faults: { ...faults, twins: 1 } })
    expect(result.violations, `seed ${seed}\n${result.story.join('\n')}\n${result.world}`).toEqual([])
    twins += result.strikes.twins ?? 0
  }
  expect(twins).toBeGreaterThan(3)
}, 120_000)
