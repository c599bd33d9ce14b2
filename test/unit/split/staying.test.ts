/** Single faults that stay, under the judge of the simulator. */
import type { FitnessMessage } from '@baton/shared/formats/peer-messages'
import { describe, expect, test } from 'vitest'
import type { Wreck } from '../../sim/staying/faults.ts'
import { Judge } from '../../sim/staying/judge.ts'
import { violations } from '../../support/world/checks.ts'
import { Clients } from '../../support/world/clients.ts'
import { Engines } from '../../support/world/engines.ts'
import type { WorldOptions } from '../../support/world/network.ts'
import { Random } from '../../support/world/random.ts'
import { epochOf, settledWorld, syncSetOf } from '../../support/world/settled.ts'

function judged(options: Partial<WorldOptions> = {}) {
  const world = settledWorld({ nodes: 2, codec: false, policy: { settleTimeMs: 60_000 }, ...options })
  new Clients(world, new Random(1), 1_000).start()
  const judge = new Judge(world)
  judge.run(2_500)
  return { world, judge }
}

const partSites = (wreck: Wreck) => wreck.breakLinks('silent', (a, b) => a.site !== b.site)

describe.each([
  ['the control plane', {}],
  ['its own arbiter', { nodes: 3, majorities: 4 }],
])('a cluster with %s', (_, options) => {
  test.each([
    ['all nodes', 'silent', true],
    ['the other members', 'silent', false],
    ['the other members', 'one way', false],
  ] as const)('[SP2] replaces a master within 5 s whose links to %s are %s', (_whom, how, withOwn) => {
    const { world, judge } = judged(options)
    judge.strike((wreck) => {
      for (const { node } of world.nodesOf('c4')) world.kill(node)
      wreck.breakLinks(how, (a, b) => a.node === 'c1-n1' && (withOwn || b.cluster !== 'c1'))
    })
    expect(world.run(5_000, () => epochOf(world, 'c1') === 2)).toBe(true)
    const { id } = world.submit('c2-n1', 'key')
    expect(world.run(3_000, () => world.acknowledged.has(id))).toBe(true)
    expect(['c2', 'c3'].map((cluster) => epochOf(world, cluster))).toEqual([1, 1])
    expect(violations(world)).toEqual([])
  })

  test('[SP2] replaces a master whose host loses large packets', () => {
    const { world, judge } = judged(options)
    judge.strike((wreck) => wreck.breakLinks('small frames', (a) => a.node === 'c1-n1'))
    expect(judge.verdict(15_000)).toMatchObject({ stuck: null, outcome: 'runs' })
    expect(world.masterOf('c1')!.node).not.toBe('c1-n1')
  })
})

describe('a master that does not reach the only fit node of its cluster', () => {
  test.each([
    ['the control plane', 3, { nodes: 3 }],
    ['its own arbiter', 3, { nodes: 3, majorities: 2 }],
    ['a line of four nodes', 4, { nodes: 4 }],
  ])('[SP2] passes the mastership along the links, with %s', (_, length, options) => {
    const { world, judge } = judged({ clusters: 2, ...options })
    const inSyncSet = syncSetOf(world, 'c1')
    const line = [...new Set([...inSyncSet, ...world.nodesOf('c1').map(({ node }) => node)])]
    const last = line[length - 1]
    judge.strike((wreck) =>
      wreck.breakLinks('silent', (a, b) => {
        if (a.cluster !== 'c1') return false
        return b.cluster === 'c1' ? Math.abs(line.indexOf(a.node) - line.indexOf(b.node)) > 1 : a.node !== last
      }),
    )
    expect(judge.verdict(30_000)).toMatchObject({ stuck: null, outcome: 'runs' })
    expect([world.masterOf('c1')!.node, epochOf(world, 'c1'), violations(world)]).toEqual([last, length, []])
  })
})

describe('a master without a session, which like its standby does not reach the other member', () => {
  function cutOff(withoutSession: readonly string[]) {
    const { world, judge } = judged({ clusters: 2, nodes: 3, durability: 'required' })
    const syncSet = syncSetOf(world, 'c1')
    expect(syncSet).toEqual(['c1-n1', 'c1-n2'])
    judge.strike((wreck) => {
      wreck.breakLinks('silent', (a, b) => syncSet.includes(a.node) && b.cluster !== 'c1')
      wreck.cutFromControlPlane(
        withoutSession.map((node) => world.host(node)),
        true,
      )
    })
    return { world, judge }
  }

  test('[SP2, RG12] passes the mastership through that standby to a fit node, although that node hears the master', () => {
    const { world } = cutOff(['c1-n1'])
    expect(world.run(20_000, () => world.masterOf('c1')?.node === 'c1-n3')).toBe(true)
    const { id } = world.submit('c2-n1', 'key')
    expect(world.run(5_000, () => world.acknowledged.has(id))).toBe(true)
    expect([epochOf(world, 'c1'), epochOf(world, 'c2'), violations(world)]).toEqual([3, 1, []])
  })

  test('[SP2, RG12] stays if that standby has no session either', () => {
    const { world, judge } = cutOff(['c1-n1', 'c1-n2'])
    judge.run(20_000)
    expect(world.masterOf('c1')!.node).toBe('c1-n1')
    expect([epochOf(world, 'c1'), epochOf(world, 'c2'), violations(world)]).toEqual([1, 1, []])
  })
})

test('[SP2] a follower counts as linked through a fit node, but not through one whose fitness is borrowed', () => {
  const world = settledWorld({ clusters: 2, nodes: 3, codec: false, durability: 'required' })
  expect(syncSetOf(world, 'c1')).toEqual(['c1-n1', 'c1-n2'])
  for (const { node } of world.nodesOf('c2')) world.kill(node)
  world.run(100)
  const says = (node: string, said: Omit<FitnessMessage, 't'>) => {
    world.inject(world.host(node), world.host('c1-n2').node, { t: 'fitness', ...said })
    world.run(50)
  }
  const standby = () => world.host('c1-n2').state.peers.told
  says('c1-n1', { fitness: 'isolated', ability: 'yes', note: 'no-session' })
  expect(standby().fitness).toBe('isolated')
  says('c1-n3', { fitness: 'linked', ability: 'no' })
  expect(standby()).toMatchObject({ fitness: 'linked', note: 'borrowed' })
  says('c1-n3', { fitness: 'linked', ability: 'no', note: 'borrowed' })
  expect(standby().fitness).toBe('isolated')
})

test('[SP2] moves that could cross take turns: own arbiters whose sites are parted only between members', () => {
  const { judge } = judged({ nodes: 3, majorities: 4 })
  judge.strike((wreck) => wreck.breakLinks('silent', (a, b) => a.site !== b.site && a.cluster !== b.cluster))
  expect(judge.verdict(15_000)).toMatchObject({ stuck: null, outcome: 'runs' })
})

test.each([true, false])('[SP1] standbys that take over crosswise keep their old masters (silent: %s)', (isSilent) => {
  const { judge } = judged({ jitterMs: 5 })
  judge.strike((wreck) => {
    partSites(wreck)
    wreck.cutFromControlPlane(wreck.hosts, isSilent)
  })
  judge.run(2_000)
  judge.wreck.mendControlPlane()
  expect(judge.verdict(12_000)).toMatchObject({ stuck: null, outcome: 'runs' })
})

test('[SP1] while no side wins a split, no standby is dropped, however long it lasts', () => {
  const { world, judge } = judged({ durability: 'required' })
  judge.strike(partSites)
  judge.run(30_000)
  expect(world.clusters.map(({ cluster }) => syncSetOf(world, cluster).length)).toEqual([2, 2, 2, 2])
})

test.each([2, 4])(
  '[SP1, RG5] one of %i masters that may not continue alone keeps a silent standby, and removes a dead one',
  (clusters) => {
    const { world, judge } = judged({ clusters, durability: 'required' })
    world.swallow('c1-n1', 'c1-n2')
    judge.run(20_000)
    expect(syncSetOf(world, 'c1')).toHaveLength(2)
    world.kill('c1-n2')
    world.mend('c1-n1', 'c1-n2')
    judge.run(1_000)
    expect(syncSetOf(world, 'c1')).toEqual(['c1-n1'])
  },
)

test('[SP2] no master moves when its links come back a moment after those of its standby', () => {
  const { world, judge } = judged()
  const foreign = [...world.hosts.values()].filter(({ cluster }) => cluster !== 'c1')
  for (const own of ['c1-n1', 'c1-n2']) for (const { node } of foreign) world.cut(own, node)
  judge.run(6_000)
  for (const own of ['c1-n2', 'c1-n1']) {
    for (const { node } of foreign) world.mend(own, node)
    judge.run(1_500)
  }
  judge.run(5_000)
  expect(epochOf(world, 'c1')).toBe(1)
})

test('[SP3] a master that calls itself unable and closes its links moves no master of another member', () => {
  const { world, judge } = judged()
  const liar = world.host('c4-n1')
  for (const { node } of world.hosts.values())
    world.inject(liar, node, { t: 'fitness', fitness: 'isolated', ability: 'no' })
  judge.run(100)
  for (const { node } of world.nodesOf('c4')) world.cut(node, 'c1-n1')
  judge.run(20_000)
  expect(['c1', 'c2', 'c3'].map((cluster) => epochOf(world, cluster))).toEqual([1, 1, 1])
})

test('[SP2, RG12] the only node that can vote stays master, although only the others reach the control plane', () => {
  const { world, judge } = judged({ nodes: 3, syncReplicas: 2 })
  judge.strike((wreck) => {
    wreck.cutFromControlPlane([world.host('c1-n2')], false)
    wreck.breakLinks(
      'closed',
      (a, b) => a.cluster === 'c1' && a.node !== 'c1-n2' && (b.cluster !== 'c1' || b.node === 'c1-n2'),
    )
  })
  expect(judge.verdict(15_000)).toMatchObject({ stuck: null, outcome: 'runs' })
  expect(world.masterOf('c1')!.node).toBe('c1-n2')
})

test('[SP1] no master drops its standby for a quorum that needs a master without standby and arbiter nodes', () => {
  const { world, judge } = judged({ nodes: 3, majorities: 1 })
  const half = ['c1-n2', 'c2-n2', 'c3-n1', 'c3-n2', 'c3-n3', 'c4-n2']
  judge.strike(() => world.kill('c1-n3'))
  judge.run(4_000)
  judge.strike((wreck) => wreck.breakLinks('silent', (a, b) => half.includes(a.node) && !half.includes(b.node)))
  expect(judge.verdict(15_000)).toMatchObject({ stuck: null, outcome: 'runs' })
})

test.each([0, 80, 170])(
  '[SP1] no standby is dropped for a master that has just lost its arbiter nodes (after %i ms)',
  (phaseMs) => {
    const { world, judge } = judged({ nodes: 3, layout: 'two-company', majorities: 1, syncReplicas: 2 })
    const half = ['c1-n1', 'c2-n1', 'c2-n3', 'c3-n1', 'c3-n3', 'c4-n2', 'c4-n3']
    world.run(phaseMs)
    judge.strike((wreck) => wreck.breakLinks('closed', (a, b) => half.includes(a.node) && !half.includes(b.node)))
    judge.run(2_000)
    expect(syncSetOf(world, 'c3')).toContain('c3-n2')
    expect(judge.verdict(15_000)).toMatchObject({ stuck: null, outcome: 'runs' })
  },
)

test.each([1, 2])('[SP1] a removal that has waited for the control plane needs its quorum again (%i)', (seed) => {
  const { world, judge } = judged({ seed, jitterMs: 10 })
  const half = ['c1-n1', 'c2-n1', 'c3-n1']
  judge.strike((wreck) => wreck.breakLinks('closed', (a, b) => half.includes(a.node) && !half.includes(b.node)))
  judge.run(400)
  world.cutEdge()
  judge.run(2_000)
  judge.strike(() => world.kill('c2-n1'))
  world.mendEdge()
  expect(world.run(10_000, () => world.masterOf('c1')?.node === 'c1-n2')).toBe(true)
})

test('[SP2] a replaced master counts for no quorum, also at nodes that have not heard of its successor', () => {
  const { world, judge } = judged({ clusters: 3 })
  judge.strike((wreck) => {
    wreck.cutFromControlPlane([world.host('c1-n1'), world.host('c2-n1')], false)
    wreck.breakLinks('closed', (a, b) => a.node === 'c3-n2' && b.cluster !== 'c3')
  })
  world.host('c3-n1').feed({ kind: 'resign', to: null, leaving: false })
  judge.run(500)
  expect(world.masterOf('c3')!.node).toBe('c3-n2')
  expect(world.host('c1-n1').state.peers.told.fitness).toBe('stranded')
})

test('[SP3] a member whose vote is needed, and that lies to each master of another, moves it ever more seldom', () => {
  const { world, judge } = judged({ clusters: 3 })
  const liar = world.host('c3-n1')
  for (let second = 0; second < 120; second++) {
    for (const { node } of world.nodesOf('c1'))
      world.inject(liar, node, {
        t: 'fitness',
        fitness: 'linked',
        ability: world.masterOf('c1')?.node === node ? 'no' : 'yes',
      })
    judge.run(1_000)
  }
  expect(epochOf(world, 'c1')).toBeLessThanOrEqual(9)
})

test.each(['c1-n1', 'c1-n2'])(
  '[SP1, SG1] a cluster goes on signing for its engine without %s and without a quorum',
  (silent) => {
    const world = settledWorld({ clusters: 2, nodes: 2, codec: false, signs: true })
    new Engines(world, new Random(1), 100).start()
    for (const { node } of world.nodesOf('c2')) world.kill(node)
    world.run(1_000)
    world.freeze(silent)
    const isAlone = () => syncSetOf(world, 'c1').length === 1 && !syncSetOf(world, 'c1').includes(silent as never)
    expect(world.run(3_000, isAlone)).toBe(true)
  },
)

test.each(['c1', 'c2'])(
  '[SP2, RG3] the cut-off master of %s is replaced although an ordinary node still hears it',
  (cluster) => {
    const { world, judge } = judged({ clusters: 2, nodes: 3, siteOf: (_, node) => (node === 1 ? 'y' : 'x') })
    const half = [`${cluster}-n1`, `${cluster}-n3`]
    judge.strike((wreck) => {
      wreck.cutFromControlPlane([world.host(`${cluster}-n1`)], false)
      wreck.breakLinks('closed', (a, b) => half.includes(a.node) && !half.includes(b.node))
    })
    expect(world.run(5_000, () => epochOf(world, cluster) === 2)).toBe(true)
  },
)
