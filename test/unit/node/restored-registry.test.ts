/** RG13: what the nodes keep for their registry, and what they wait for after it was restored. */
import type { NodeId } from '@baton/shared/base/ids'
import { unheardPromises } from '@baton/shared/core/node/peers/later-copies'
import { doubtOfWitness } from '@baton/shared/core/node/recovery/ending'
import { isLeading } from '@baton/shared/core/node/state'
import { expect, test } from 'vitest'
import { describeWorld } from '../../support/world/checks.ts'
import { clusterRecovers, smallWorld } from '../../support/world/lost-disks.ts'
import type { WorldOptions } from '../../support/world/network.ts'
import { killCluster, operate, RECOVER_AFTER, recoveryEnds, startCluster } from '../../support/world/recovering.ts'
import { submitsUntilAcknowledged, syncSetOf } from '../../support/world/settled.ts'
import type { World } from '../../support/world/world.ts'

test('[RG13] a clean failover stores no view, and a bar is stored at once with its record', () => {
  const world = smallWorld({ clusters: 1, nodes: 3 })
  const others = world.nodesOf('c1').slice(1)
  const stored = others.map(({ disk }) => disk.view)
  world.kill('c1-n1')
  expect(world.run(5_000, () => others.every(({ node }) => syncSetOf(world, 'c1').includes(node)))).toBe(true)
  submitsUntilAcknowledged(world, 1)
  for (const [at, { disk }] of others.entries()) expect(disk.view).toBe(stored[at])
  operate(world, 'c1', { act: 'evict', id: 'e-1', node: 'c1-n1' as NodeId })
  world.run(500)
  for (const { disk, state } of others) {
    expect(disk.view).toMatchObject({ bars: ['c1-n1'], record: expect.any(String) })
    expect(disk.view?.record).toBe(state.election.view?.record)
  }
})

test.each(['is heard', 'is fenced'])(
  '[RG13, RT11] a restarted master does not lead until each node that has promised %s',
  (end) => {
    const world = smallWorld({ clusters: 1, nodes: 3 })
    const master = world.host('c1-n1')
    const { node: far } = world.nodesOf('c1').find(({ node }) => !syncSetOf(world, 'c1').includes(node))!
    killCluster(world, 'c1')
    operate(world, 'c1', { act: 'freeze' })
    world.cut(master.node, far)
    startCluster(world, 'c1')
    expect(world.run(RECOVER_AFTER, () => isLeading(master.state))).toBe(false)
    expect(unheardPromises(master.state)).toEqual([far])
    if (end === 'is heard') world.mend(master.node, far)
    else {
      world.kill(far)
      operate(world, 'c1', { act: 'fence', nodes: [far] })
    }
    expect(
      world.run(5_000, () => isLeading(master.state)),
      describeWorld(world),
    ).toBe(true)
    submitsUntilAcknowledged(world, 1)
  },
)

/** The standby of each of these clusters has lost its disk, and their registries are restored. */
function withEmptiedStandbys(...clusters: string[]): World {
  const world = smallWorld({ clusters: 2, nodes: 2 })
  for (const cluster of clusters) {
    killCluster(world, cluster)
    world.wipe(`${cluster}-n2`)
    operate(world, cluster, { act: 'freeze' })
  }
  for (const cluster of clusters) startCluster(world, cluster)
  return world
}

test('[RG13, RC3] beside an emptied node, a cluster falls back on the word of a member that has forgotten nothing', () => {
  const world = withEmptiedStandbys('c1')
  const host = clusterRecovers(world, 'c1')
  expect([host, world.masterOf('c2')!].map(({ state, clock }) => doubtOfWitness(state, clock.now()))).toEqual([
    'unsure',
    undefined,
  ])
  recoveryEnds(world, host)
  submitsUntilAcknowledged(world, 1)
})

test('[RG13, RC3] two members that may both have forgotten do not confirm each other', () => {
  const world = withEmptiedStandbys('c1', 'c2')
  const masters = ['c1', 'c2'].map((cluster) => clusterRecovers(world, cluster))
  const hasEnded = () => masters.some(({ state }) => state.recovery === null)
  expect(world.run(5 * RECOVER_AFTER, hasEnded), describeWorld(world)).toBe(false)
  for (const { state } of masters)
    expect(state.recovery?.witnesses).toMatchObject({ answered: { size: 1 }, sure: { size: 0 } })
})

/** A network of one member has lost power. Its master is back, and its standby stays away. */
function withoutStandby(options: Partial<WorldOptions>, meanwhile: (world: World) => void = () => {}) {
  const world = smallWorld({ clusters: 1, nodes: 3, ...options })
  const [, standby] = syncSetOf(world, 'c1')
  meanwhile(world)
  killCluster(world, 'c1')
  world.run(1_000)
  for (const { node } of world.nodesOf('c1')) if (node !== standby) world.start(node)
  const host = clusterRecovers(world, 'c1')
  return { world, host, standby: standby!, fallsBack: world.run(3 * RECOVER_AFTER, () => host.state.recovery === null) }
}

test.each([{}, { majorities: 1 }])(
  '[RC3] a single member falls back if its arbiter has heard a log to its end: %o',
  (options) => {
    expect(withoutStandby(options).fallsBack).toBe(true)
  },
)

test('[RC3] if the control plane has lost power too, it needs all logs, and then no operator', () => {
  const { world, host, standby, fallsBack } = withoutStandby({}, ({ authorities }) => {
    for (const authority of authorities.values()) authority.restart()
  })
  expect(fallsBack).toBe(false)
  world.start(standby)
  recoveryEnds(world, host)
})
