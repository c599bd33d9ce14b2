import { isLeading } from '@baton/shared/core/node/state'
import { expect, test } from 'vitest'
import { agree, describeWorld, lost, unsettled, violations } from '../../support/world/checks.ts'
import { epochOf, settledWorld, submitsUntilAcknowledged, syncSetOf } from '../../support/world/settled.ts'
import type { World } from '../../support/world/world.ts'

function mastersIs(world: World, cluster: string, node: string): void {
  expect(
    world.run(5_000, () => world.masterOf(cluster)?.node === node),
    describeWorld(world),
  ).toBe(true)
}

function becomesWhole(world: World): void {
  expect(
    world.run(20_000, () => unsettled(world).length === 0),
    describeWorld(world),
  ).toBe(true)
  expect(violations(world)).toEqual([])
  expect(lost(world)).toEqual([])
}

test('[RG2 GU1] after two failovers in a row with two standbys, the second one is master', () => {
  const world = settledWorld({ syncReplicas: 2 })
  submitsUntilAcknowledged(world, 5)
  const [, first, second] = syncSetOf(world, 'c1')
  world.kill('c1-n1')
  world.run(3_000, () => epochOf(world, 'c1') === 2)
  const heir = world.masterOf('c1')!.node
  expect([first, second]).toContain(heir)
  world.kill(heir)
  const last = [first, second].find((node) => node !== heir)!
  mastersIs(world, 'c1', last)
  submitsUntilAcknowledged(world, 5)
  expect(epochOf(world, 'c1')).toBe(3)
  for (const node of ['c1-n1', heir]) world.start(node)
  becomesWhole(world)
})

test('[RG2] only the last node of the sync set may lead, even if others come back before it', () => {
  const world = settledWorld()
  submitsUntilAcknowledged(world, 5)
  world.kill('c1-n1')
  mastersIs(world, 'c1', 'c1-n2')
  // It dies too, before a new standby is recorded.
  world.kill('c1-n2')
  world.start('c1-n1')
  world.run(10_000)
  expect(syncSetOf(world, 'c1')).not.toContain('c1-n1')
  world.start('c1-n2')
  becomesWhole(world)
})

test('[GU2 EL3] a switchover while entries wait to be held: the old master signs none of them afterwards', () => {
  const world = settledWorld({ commitMs: 5 })
  world.clog('c1-n1', 'c1-n2')
  world.submit('c1-n1', 'waits')
  world.run(50)
  const host = world.host('c1-n1')
  expect(host.state.log.releases.length).toBeGreaterThan(0)
  const { signatures } = world.watch
  host.feed({ kind: 'resign', to: null, leaving: false })
  world.run(20)
  expect(isLeading(host.state)).toBe(false)
  expect(host.state.log.releases).toEqual([])
  world.mend('c1-n1', 'c1-n2')
  mastersIs(world, 'c1', 'c1-n2')
  submitsUntilAcknowledged(world, 3)
  expect(world.watch.signatures).toBeGreaterThan(signatures)
  becomesWhole(world)
})

test('[RG2 GU3] a master killed between stream and commit continues under its token without the lost entries', () => {
  const world = settledWorld({ commitMs: 40, seed: 3 })
  for (let n = 0; n < 12; n++) {
    world.submit('c1-n1', `k${n}`)
    world.run(200, () => world.host('c1-n1').committing)
    world.run(2)
    world.kill('c1-n1')
    world.start('c1-n1')
    world.run(60)
    expect(violations(world), describeWorld(world)).toEqual([])
  }
  submitsUntilAcknowledged(world, 3)
  becomesWhole(world)
})

test('[RG5] with durability `required`, a cluster whose standby is dead completes nothing until another one is recorded', () => {
  const world = settledWorld({ durability: 'required', nodes: 2 })
  submitsUntilAcknowledged(world, 3)
  world.kill('c1-n2')
  expect(
    world.run(3_000, () => syncSetOf(world, 'c1').length === 1),
    describeWorld(world),
  ).toBe(true)
  const role = world.masterOf('c1')!.state.guard.role
  const held = role.kind === 'leading' ? role.held : -1
  // The other three clusters continue.
  submitsUntilAcknowledged(world, 3)
  world.run(2_000)
  const after = world.masterOf('c1')!.state.guard.role
  expect(after.kind === 'leading' ? after.held : null).toBe(held)
  world.start('c1-n2')
  submitsUntilAcknowledged(world, 3)
  becomesWhole(world)
})

test('[RG4] no node is added while the authority is unreachable, so that its death cannot stall the cluster', () => {
  const world = settledWorld()
  for (const node of ['c1-n2', 'c1-n3']) world.kill(node)
  expect(
    world.run(5_000, () => syncSetOf(world, 'c1').length === 1),
    describeWorld(world),
  ).toBe(true)
  world.cutEdge('c1-n1')
  world.start('c1-n2')
  world.run(2_000)
  expect(world.host('c1-n2').state.guard.role).toMatchObject({ attached: true })
  world.kill('c1-n2')
  submitsUntilAcknowledged(world, 3)
  const role = world.masterOf('c1')!.state.guard.role
  expect(role.kind === 'leading' && role.held).toBe(world.masterOf('c1')!.state.guard.last.index)
})

test('[RG4] a standby that falls silent under load is replaced, although the guard is never idle', () => {
  const world = settledWorld()
  world.freeze('c1-n2')
  const load = () => {
    world.submit('c2-n1', 'load')
    world.after(5, load)
  }
  load()
  expect(
    world.run(3_000, () => syncSetOf(world, 'c1').includes('c1-n3')),
    describeWorld(world),
  ).toBe(true)
})

test('[EL6 GU5] nodes that restart after a compaction attach to each other again without fetching what they have', () => {
  const world = settledWorld()
  for (let n = 0; n < 82; n++) submitsUntilAcknowledged(world, 1)
  const { guard, chain } = world.host('c1-n1').state
  expect(guard.base.index).toBeGreaterThan(0)
  world.kill('c1-n1')
  world.start('c1-n1')
  submitsUntilAcknowledged(world, 2)
  expect(
    world.run(5_000, () => agree(world) && syncSetOf(world, 'c1').length === 2),
    describeWorld(world),
  ).toBe(true)
  const fetched = world
    .nodesOf('c1')
    .flatMap(({ events }) =>
      events.filter(({ event }) => event.kind === 'catching-up' && event.from <= chain.tip.height),
    )
  expect(fetched).toEqual([])
}, 30_000)
