/** RG2: the way of a process from its disk to being current, and the nodes that it must ask on that way. */

import type { Height, NodeId, UnixMs, Version } from '@baton/shared/base/ids'
import { beginStep } from '@baton/shared/core/node/current-step'
import type { NodeInput } from '@baton/shared/core/node/io'
import { nodeStep } from '@baton/shared/core/node/machine'
import { noWitnesses } from '@baton/shared/core/node/peers/act-questions'
import { runRestart } from '@baton/shared/core/node/restart/machine'
import { shownBy } from '@baton/shared/core/node/restart/registry-memory'
import type { Restart, RestartInput } from '@baton/shared/core/node/restart/types'
import { isCurrent, isLeading } from '@baton/shared/core/node/state'
import { patienceMs } from '@baton/shared/formats/genesis/waits'
import { parseToAuthority } from '@baton/shared/wire/control-schemas'
import { describe, expect, test } from 'vitest'
import { OPAQUE_JWS } from '../../support/samples/fixed-network.ts'
import { describeWorld } from '../../support/world/checks.ts'
import { contextOf } from '../../support/world/context.ts'
import type { Host } from '../../support/world/host.ts'
import { clusterRecovers, loseDisks } from '../../support/world/lost-disks.ts'
import {
  allIsWell,
  eventsOf,
  killCluster,
  operate,
  recoveryEnds,
  worldToRecover,
} from '../../support/world/recovering.ts'
import { epochOf, submitsUntilAcknowledged, syncSetOf } from '../../support/world/settled.ts'
import type { World } from '../../support/world/world.ts'

const [N1, N2, N3] = ['c1-n1', 'c1-n2', 'c1-n3'] as unknown as [NodeId, NodeId, NodeId]

/** One cluster. N1 is its master, and N2 its standby. */
const oneCluster = (nodes = 3) => worldToRecover({ clusters: 1, nodes, codec: false })

function restart(world: World, node: NodeId, change: (host: Host) => void = () => {}): Host {
  const host = world.host(node)
  world.kill(node)
  change(host)
  world.start(node)
  return host
}

const leadsSoon = (world: World, host: Host) => world.run(2_000, () => isLeading(host.state))
const isCurrentSoon = (world: World, host: Host) => world.run(2_000, () => isCurrent(host.state))

test('[RG2] each input leads each phase only to the phase in the table', () => {
  type Phase = Restart['kind']
  const world = oneCluster()
  const host = world.host(N2)
  const { token } = host.state.guard
  const toldAt = world.now
  const phases: { readonly [P in Phase]: Extract<Restart, { kind: P }> } = {
    asking: { kind: 'asking' },
    attaching: { kind: 'attaching' },
    copying: { kind: 'copying', token },
    reading: { kind: 'reading', toldAt },
    checking: { kind: 'checking', reach: 0, witnesses: noWitnesses(toldAt), toldAt },
    executing: { kind: 'executing', reach: 0, isWitnessed: true, height: 0 as Height, answered: new Set(), toldAt },
    current: { kind: 'current' },
  }
  const inputs: readonly RestartInput[] = [
    { kind: 'return', required: { ...world.host(N1).disk.required!, token } },
    { kind: 'led', token: host.state.guard.token },
    { kind: 'deposed' },
    { kind: 'heartbeat', from: N1 },
    { kind: 'heartbeat', from: N3 },
    { kind: 'acts', from: N3, height: 0, acts: [] },
  ]
  const after = (phase: Restart, input: RestartInput) => {
    const step = beginStep({ ...host.state, restart: { ...host.state.restart, phase } }, contextOf(world, host))
    try {
      runRestart(step, input)
    } catch (error) {
      expect(String(error)).toContain(`RG2: ${input.kind} in phase ${phase.kind}`)
      return 'never'
    }
    return step.state.restart.phase.kind === phase.kind ? '-' : step.state.restart.phase.kind
  }
  const rows = Object.values(phases).map((phase) => [phase.kind, inputs.map((input) => after(phase, input))])
  expect(Object.fromEntries(rows)).toEqual({
    asking: ['reading', 'current', 'never', '-', '-', '-'],
    attaching: ['reading', 'current', 'never', 'copying', '-', '-'],
    copying: ['reading', 'current', 'never', '-', '-', '-'],
    reading: ['-', 'current', 'asking', '-', '-', '-'],
    checking: ['reading', 'current', 'asking', '-', '-', '-'],
    executing: ['reading', 'current', 'asking', '-', '-', '-'],
    current: ['never', '-', 'never', '-', '-', '-'],
  })
})

describe('a restarted follower without an arbiter', () => {
  test.each<[string, (world: World) => void]>([
    ['every other node', (world) => world.start(N3)],
    ['the arbiter', (world) => world.mendEdge()],
  ])('[RG2 GU1] attaches only when %s has named no higher token', (_, happens) => {
    const world = oneCluster()
    world.cutEdge()
    world.kill(N3)
    const attached = () => eventsOf(world.host(N1), 'guard-attached').filter(({ peer }) => peer === N2).length
    const before = attached()
    const standby = restart(world, N2)
    expect([isCurrentSoon(world, standby), attached()]).toEqual([false, before])
    happens(world)
    expect(isCurrentSoon(world, standby)).toBe(true)
  })

  test('[RG2 EL6] that must re-sync does not believe the other nodes', () => {
    const world = oneCluster()
    world.cutEdge()
    const host = restart(world, N3, ({ disk }) => Object.assign(disk, { resync: { needed: true, why: 'a test' } }))
    expect(isCurrentSoon(world, host)).toBe(false)
    world.mendEdge()
    expect(isCurrentSoon(world, host)).toBe(true)
  })
})

describe('a restarted master', () => {
  test('[RG2] without an arbiter keeps its epoch and needs every node; with one it takes the next epoch and its sync set', () => {
    const world = oneCluster()
    world.cutEdge()
    world.kill(N3)
    const master = restart(world, N1)
    expect(leadsSoon(world, master)).toBe(false)
    world.start(N3)
    expect(leadsSoon(world, master)).toBe(true)
    submitsUntilAcknowledged(world, 1)
    expect([epochOf(world, 'c1'), syncSetOf(world, 'c1')]).toEqual([1, [N1, N2, N3]])
    world.mendEdge()
    world.run(3_000)
    expect([epochOf(world, 'c1'), syncSetOf(world, 'c1')]).toEqual([2, [N1, N2]])
    expect(eventsOf(master, 'recovery-began')).toEqual([])
    allIsWell(world)
  })

  test('[RG2] needs no recovery when every node restarts and one outside the sync set stays away', () => {
    const world = oneCluster()
    killCluster(world, 'c1')
    for (const node of [N1, N2]) world.start(node)
    expect(leadsSoon(world, world.host(N1))).toBe(true)
    expect(world.authorities.get(world.host(N1).cluster)!.grants.slice(1)).toMatchObject([{ recovering: false }])
  })

  test('[RG2 RG1] leads with the version that the registry has reached during its wait', () => {
    const world = worldToRecover({ clusters: 2, nodes: 3, codec: false })
    world.cut(N1, 'c2-n1')
    const master = restart(world, N1)
    world.run(1_000)
    const granted = master.state.election.grant!.version
    operate(world, 'c1', { act: 'order', id: 'raises the version', node: N3 })
    world.run(100)
    world.mend(N1, 'c2-n1')
    expect(leadsSoon(world, master)).toBe(true)
    expect(master.disk.required?.version).toBe(granted + 1)
  })

  test('[RG2 GU3] on a disk from before a recovery follows the log that began then, at a lower index', () => {
    const world = worldToRecover({ nodes: 2, codec: false })
    while (world.host(N1).disk.base.index < 100) submitsUntilAcknowledged(world, 1)
    const copies = new Map(world.nodesOf('c1').map((host) => [host, host.disk.copy()]))
    loseDisks(world, 'c1')
    const master = clusterRecovers(world, 'c1')
    recoveryEnds(world, master)
    allIsWell(world)
    const [standby] = world.nodesOf('c1').filter((host) => host !== master)
    // The standby must not take over before the old disk has had a clean grant.
    operate(world, 'c1', { act: 'pause', until: (standby!.clock.wall() + 3_000) as UnixMs })
    restart(world, master.node, (host) => host.putBack(copies.get(host)!))
    world.run(300)
    operate(world, 'c1', { act: 'resume' })
    expect(
      world.run(5_000, () => isLeading(standby!.state)),
      describeWorld(world),
    ).toBe(true)
    allIsWell(world)
  })

  test('[RG2 RG3] that cannot read the log of its current standby is replaced by it, without a recovery', () => {
    const world = oneCluster(2)
    world.cutEdge(N2)
    world.cut(N1, N2)
    restart(world, N1)
    world.run(200)
    world.mendEdge(N2)
    expect(world.run(5_000, () => isLeading(world.host(N2).state))).toBe(true)
    expect(world.authorities.get(world.host(N1).cluster)!.grants.slice(1)).toMatchObject([{ recovering: false }])
  })

  test('[RG2] leads after no timeout without a log, also when its arbiter answers recover with a clean grant', () => {
    const world = oneCluster(2)
    const authority = world.authorities.get(world.host(N1).cluster)!
    const decide = authority.input.bind(authority)
    authority.input = (input) => {
      const unknown = { restarted: undefined, recover: undefined }
      decide(input.kind === 'claim' ? { ...input, claim: { ...input.claim, ...unknown } } : input)
    }
    world.kill(N2)
    const master = restart(world, N1)
    expect(world.run(10 * patienceMs(world.genesis.clusters[0]!.policy), () => isLeading(master.state))).toBe(false)
    expect(authority.grants[1]).toMatchObject({ node: N1, recovering: false })
    world.start(N2)
    expect(leadsSoon(world, master)).toBe(true)
  })

  test('[RG2] leads only when the other clusters have answered what they have seen of it', () => {
    let isMute = true
    const world = worldToRecover({ nodes: 2, tamper: (_, __, sent) => (isMute && sent.t === 'acts' ? null : sent) })
    for (const host of world.hosts.values()) host.traitor = host.cluster !== 'c1'
    const master = restart(world, N1)
    restart(world, N2)
    expect(world.run(10 * patienceMs(world.genesis.clusters[0]!.policy), () => isLeading(master.state))).toBe(false)
    expect(master.state.restart.phase.kind).toBe('checking')
    isMute = false
    expect(leadsSoon(world, master)).toBe(true)
  })
})

test('[RG13] a kept view without `overruled` and `quarantine` is loaded, shown and accepted', () => {
  const world = oneCluster()
  const { overruled: _, quarantine: __, ...view } = world.host(N3).disk.view!
  world.cutEdgeAndCarriers(N3)
  const { state } = restart(world, N3, ({ disk }) => Object.assign(disk, { view }))
  const shown = { ...shownBy(state), credential: null, reshape: null }
  expect(shown.memory.view).toEqual(view)
  const members = view.members.map((one) => ({ ...one, certificate: OPAQUE_JWS }))
  const memory = { ...shown.memory, view: { ...view, members } }
  expect(parseToAuthority(JSON.stringify({ ...shown, memory }))).toMatchObject({
    ok: true,
    value: { memory: { view: memory.view } },
  })
  world.mendEdge(N3)
  operate(world, 'c1', { act: 'evict', id: 'o-1', node: N3 })
  expect(world.run(5_000, () => world.host(N3).disk.view?.quarantine?.length === 1)).toBe(true)
})

describe('the list of nodes on disk', () => {
  function written(world: World, input: NodeInput): readonly unknown[] {
    const host = world.host(N1)
    return nodeStep(host.state, input, contextOf(world, host)).write.filter(({ kind }) => kind === 'nodes')
  }

  test('[RG2] names the other nodes of the registry, and keeps those that a restored one lacks', () => {
    const world = oneCluster()
    expect([N1, N3].map((node) => world.host(node).disk.nodes)).toEqual([
      [N2, N3],
      [N1, N2],
    ])
    const shown = world.authorities.get(world.host(N1).cluster)!.view()!
    const view = { ...shown, version: (shown.version + 1) as Version }
    const members = [...view.members.slice(0, 2), { ...view.members[2]!, node: 'c1-n4' as NodeId }]
    expect(written(world, { kind: 'view', view })).toEqual([])
    expect(written(world, { kind: 'view', view: { ...view, members } })).toMatchObject([{ nodes: [N2, N3, 'c1-n4'] }])
  })

  test('[RG2 ID8] loses a revoked node only when it is outside the sync set', () => {
    const world = oneCluster()
    expect(written(world, { kind: 'revoked', nodes: [N2] })).toEqual([])
    expect(written(world, { kind: 'revoked', nodes: [N2, N3] })).toMatchObject([{ nodes: [N2] }])
  })

  test('[RG2] is missing in a folder from before 0.3.0: the sync set and the master count, until a view comes', () => {
    const world = oneCluster()
    const fromBefore = ({ disk }: Host) => Object.assign(disk, { nodes: null })
    world.cutEdge()
    killCluster(world, 'c1')
    const master = restart(world, N1, fromBefore)
    expect(leadsSoon(world, master)).toBe(false)
    const standby = restart(world, N2, fromBefore)
    expect(leadsSoon(world, master)).toBe(true)
    world.mendEdge()
    world.run(1_000)
    expect([master.disk.nodes, standby.disk.nodes]).toEqual([
      [N2, N3],
      [N1, N3],
    ])
  })

  test('[RG2] is stored also if the view names the nodes that such a folder had named already', () => {
    const world = oneCluster(2)
    world.kill(N2)
    const standby = restart(world, N2, ({ disk }) => Object.assign(disk, { nodes: null }))
    expect(isCurrentSoon(world, standby)).toBe(true)
    expect(standby.disk.nodes).toEqual([N1])
  })
})
