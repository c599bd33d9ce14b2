import { type ClusterPolicy, TIMING_PRESETS } from '@baton/shared/formats/genesis/genesis'
import { expect, test } from 'vitest'
import { changingWorld, makes, reaches } from '../../support/world/changing.ts'
import { describeWorld } from '../../support/world/checks.ts'
import type { WorldOptions } from '../../support/world/network.ts'
import { epochOf, settledWorld, submitsUntilAcknowledged, syncSetOf } from '../../support/world/settled.ts'
import type { World } from '../../support/world/world.ts'

const { fast, wan } = TIMING_PRESETS
const [MASTER, STANDBY, ORDINARY] = ['c1-n1', 'c1-n2', 'c1-n3']

function cluster(options: Partial<WorldOptions> = {}): World {
  const world = settledWorld({ clusters: 1, ...options })
  expect(syncSetOf(world, 'c1').slice(0, 2)).toEqual([MASTER, STANDBY])
  return world
}

function change(world: World, values: Partial<ClusterPolicy>): void {
  world.policies.sign('c1', values)
  world.policies.tellEverybody('c1')
}

function troubleSince(world: World, since: number): readonly string[] {
  const events = world.nodesOf('c1').flatMap((host) => host.events.filter(({ at }) => at >= since))
  return events
    .map(({ event }) => event.kind)
    .filter((kind) => ['suspected', 'ownStall', 'guard-suspect'].includes(kind))
}

function hasSyncSet(world: World, size: number): void {
  expect(
    world.run(5_000, () => syncSetOf(world, 'c1').length === size),
    describeWorld(world),
  ).toBe(true)
}

const ORDERS = [
  [MASTER, STANDBY, ORDINARY, 'arbiter'],
  [STANDBY, 'arbiter', ORDINARY, MASTER],
  ['arbiter', ORDINARY, MASTER, STANDBY],
]
const WAYS = ORDERS.flatMap((order) => [
  { name: 'wan to fast', from: wan, to: fast, order },
  { name: 'fast to wan', from: fast, to: wan, order },
])

test.each(WAYS)('[PO3] from $name, learned in the order $order, nobody is suspected', ({ from, to, order }) => {
  const world = cluster({ policy: from })
  const began = world.now
  world.policies.sign('c1', to)
  for (const party of order) {
    if (party === 'arbiter') world.policies.tellArbiter('c1')
    else world.policies.tell(world.host(party), 'c1')
    // Longer than a heartbeat of wan, and not a multiple of it.
    world.run(610)
  }
  submitsUntilAcknowledged(world, 1)
  expect(troubleSince(world, began)).toEqual([])
  expect(epochOf(world, 'c1')).toBe(1)
  for (const { state } of world.nodesOf('c1')) expect(state.election.config).toMatchObject(to)
  expect(world.watch.breaches).toEqual([])
})

test('[PO3] faster timings count once the last linked node has them, or is gone', () => {
  const world = cluster({ policy: wan })
  world.policies.sign('c1', fast)
  world.policies.tellArbiter('c1')
  for (const node of [MASTER, STANDBY]) world.policies.tell(world.host(node), 'c1')
  world.run(500)
  const standby = world.host(STANDBY)
  expect(standby.state.election.config).toMatchObject({ heartbeatMs: 10, suspectAfterMs: 2_500 })
  world.kill(ORDINARY)
  // The arbiter's grace after its start.
  world.run(2_000)
  world.freeze(MASTER)
  expect(
    world.run(200, () => world.masterOf('c1') === standby),
    describeWorld(world),
  ).toBe(true)
})

test('[PO1, PO3] a node that restarts has the policy from its disk, and suits a peer that never got it', () => {
  const world = cluster({ policy: fast })
  world.policies.sign('c1', wan)
  for (const node of [MASTER, ORDINARY]) world.policies.tell(world.host(node), 'c1')
  world.kill(ORDINARY)
  world.start(ORDINARY)
  world.run(200)
  const began = world.now
  world.run(1_000)
  expect(world.host(ORDINARY).state.election.config).toMatchObject({ heartbeatMs: 10, suspectAfterMs: 2_500 })
  expect(troubleSince(world, began)).toEqual([])
})

test('[PO1, RG4] the master adds and removes standbys, under the same token', () => {
  const world = cluster()
  for (const syncReplicas of [2, 0, 1]) {
    change(world, { syncReplicas })
    hasSyncSet(world, 1 + syncReplicas)
    submitsUntilAcknowledged(world, 2)
  }
  expect(epochOf(world, 'c1')).toBe(1)
  expect(world.watch.breaches).toEqual([])
})

test('[PO1, RG5] a master without a standby stalls from a change to required on, and continues after a change to preferred', () => {
  const world = cluster({ nodes: 2 })
  world.kill(STANDBY)
  hasSyncSet(world, 1)
  submitsUntilAcknowledged(world, 1)
  change(world, { durability: 'required' })
  world.run(10)
  const { id } = world.submit(MASTER, 'waits')
  expect(world.run(2_000, () => world.acknowledged.has(id))).toBe(false)
  change(world, { durability: 'preferred' })
  expect(
    world.run(500, () => world.acknowledged.has(id)),
    describeWorld(world),
  ).toBe(true)
  expect(world.watch.breaches).toEqual([])
})

test('[PO4] a standby that has missed a change to required takes over only when it has that policy', () => {
  const world = cluster()
  world.policies.sign('c1', { durability: 'required' })
  world.policies.tellArbiter('c1')
  world.policies.tell(world.host(MASTER), 'c1')
  world.run(100)
  world.kill(MASTER)
  expect(world.run(3_000, () => world.masterOf('c1') !== null)).toBe(false)
  world.policies.tell(world.host(STANDBY), 'c1')
  expect(
    world.run(1_000, () => world.masterOf('c1')?.node === STANDBY),
    describeWorld(world),
  ).toBe(true)
  submitsUntilAcknowledged(world, 1)
  expect(world.watch.breaches).toEqual([])
})

test('[PO1, MJ1] arbiter nodes record a policy', () => {
  const world = cluster({ majorities: 1 })
  change(world, { settleTimeMs: 7_000 })
  world.run(500)
  const { registry } = world.authorities.get(world.host(MASTER).cluster)!.state
  expect(registry).toMatchObject({ policy: { settleTimeMs: 7_000 }, policyChange: { sequence: 1 }, epoch: 1 })
})

test('[PO7] an idle chain makes blocks as often as the members have decided', () => {
  const world = changingWorld({ nodes: 1, changes: [] })
  for (const heartbeatBlockMs of [1_000, 100]) {
    makes(world, { kind: 'policy', heartbeatBlockMs })
    // The last owner's signature has come too late. Each master drops it in its own turn (LE36).
    world.run(1_000, () => [...world.hosts.values()].every(({ mempool }) => mempool.size === 0))
    reaches(world, world.watch.voters.tip + 1)
    const { tip } = world.watch.voters
    world.run(3.5 * heartbeatBlockMs)
    expect(world.watch.voters.tip - tip).toBe(3)
  }
})
