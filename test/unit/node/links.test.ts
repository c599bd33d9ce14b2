/** Every combination of links: A is the master of c1, B its standby, E the control plane ("edge"). */
import { expect, test } from 'vitest'
import { agree, describeWorld } from '../../support/world/checks.ts'
import { epochOf, settledWorld, submitsUntilAcknowledged, syncSetOf } from '../../support/world/settled.ts'
import type { World } from '../../support/world/world.ts'

const A = 'c1-n1'
const B = 'c1-n2'
const C = 'c1-n3'

function goesOn(world: World): void {
  const held = heldOf(world)
  submitsUntilAcknowledged(world, 5)
  expect(heldOf(world), describeWorld(world)).toBeGreaterThan(held)
}

function heldOf(world: World): number {
  const role = world.masterOf('c1')?.state.guard.role
  return role?.kind === 'leading' ? role.held : -1
}

test('[RG3] A–B up, A–E down, B–E up: nothing changes, because B reports that A is alive', () => {
  const world = settledWorld()
  world.cutEdge(A)
  world.run(5_000)
  goesOn(world)
  expect(world.masterOf('c1')?.node).toBe(A)
  expect(epochOf(world, 'c1')).toBe(1)
  expect(syncSetOf(world, 'c1')).toEqual([A, B])
})

test.each(['cut', 'clog'] as const)(
  '[RG4] A–B down (%s), A–E up: A removes B and continues, and B comes back as ordinary node',
  (way) => {
    const world = settledWorld()
    world[way](A, B)
    // On a silent link, the cut is noticed with the next entry.
    world.submit(A, 'key')
    expect(
      world.run(5_000, () => !syncSetOf(world, 'c1').includes(B)),
      describeWorld(world),
    ).toBe(true)
    goesOn(world)
    expect(epochOf(world, 'c1')).toBe(1)
    world.mend(A, B)
    goesOn(world)
    expect(
      world.run(5_000, () => agree(world) && world.host(B).state.guard.role.kind === 'following'),
      describeWorld(world),
    ).toBe(true)
    expect(world.host(B).state.guard.role).toMatchObject({ attached: true })
  },
)

test('[RG3 RG4] A–B down, A–E down, B–E up: B becomes master after masterTtl, although C hears A, because A reports that it is stalled', () => {
  const world = settledWorld()
  world.cut(A, B)
  world.cutEdge(A)
  submitsUntilAcknowledged(world, 1)
  expect(
    world.run(6_000, () => world.masterOf('c1')?.node === B),
    describeWorld(world),
  ).toBe(true)
  expect(
    world.run(2_000, () => world.host(A).state.guard.role.kind === 'following'),
    describeWorld(world),
  ).toBe(true)
  goesOn(world)
})

test('[RG4] A–B down, A–E up, B–E down: A removes B and continues', () => {
  const world = settledWorld()
  world.cut(A, B)
  world.cutEdge(B)
  expect(
    world.run(5_000, () => !syncSetOf(world, 'c1').includes(B)),
    describeWorld(world),
  ).toBe(true)
  goesOn(world)
  expect(epochOf(world, 'c1')).toBe(1)
})

test('[RG2] A–B up, A–E up, B–E down: nothing changes; when A dies, a peer relays B’s claim', () => {
  const world = settledWorld()
  world.cutEdge(B)
  world.run(3_000)
  expect(epochOf(world, 'c1')).toBe(1)
  world.kill(A)
  expect(
    world.run(5_000, () => world.masterOf('c1')?.node === B),
    describeWorld(world),
  ).toBe(true)
  goesOn(world)
})

test('[RG7] A–B up, A–E and B–E down: master and sync set stay, and the chain continues', () => {
  const world = settledWorld()
  world.cutEdge(A)
  world.cutEdge(B)
  world.run(5_000)
  goesOn(world)
  expect(epochOf(world, 'c1')).toBe(1)
  expect(syncSetOf(world, 'c1')).toEqual([A, B])
})

/** No node of c1 has a session. */
function withoutSessions(options: Parameters<typeof settledWorld>[0]): World {
  const world = settledWorld(options)
  world.run(500)
  for (const { node } of world.nodesOf('c1')) world.cutEdge(node)
  return world
}

test('[RG12] no node of the cluster has a session: when A dies, a node of another cluster carries B’s claim', () => {
  const world = withoutSessions({ nodes: 2 })
  world.kill(A)
  expect(
    world.run(3_000, () => world.masterOf('c1')?.node === B),
    describeWorld(world),
  ).toBe(true)
  // The chain now needs the vote of c1.
  for (const { node } of world.nodesOf('c2')) world.kill(node)
  goesOn(world)
})

test('[RG12] a master without a session removes its dead standby through a node of another cluster', () => {
  const world = withoutSessions({ nodes: 2 })
  world.kill(B)
  world.submit(A, 'key')
  expect(
    world.run(4_000, () => syncSetOf(world, 'c1').length === 1),
    describeWorld(world),
  ).toBe(true)
  goesOn(world)
  expect(epochOf(world, 'c1')).toBe(1)
})

test('[RG12] a master without a session keeps a standby that returns within twice masterTtl', () => {
  const world = withoutSessions({ nodes: 2 })
  world.kill(B)
  world.submit(A, 'key')
  world.run(1_000)
  world.start(B)
  world.run(5_000)
  goesOn(world)
  expect([epochOf(world, 'c1'), syncSetOf(world, 'c1')]).toEqual([1, [A, B]])
})

test('[RG12 RG5] a new master without a session that requires a standby adds one through a node of another cluster', () => {
  const world = withoutSessions({ durability: 'required' })
  world.kill(A)
  expect(
    world.run(6_000, () => syncSetOf(world, 'c1').join() === `${B},${C}`),
    describeWorld(world),
  ).toBe(true)
  goesOn(world)
})

test('[GU1 RG2] all down, and no node carries: A stalls, and B never makes itself master', () => {
  const world = settledWorld({ nodes: 2 })
  world.cut(A, B)
  world.cutEdgeAndCarriers(A)
  world.cutEdgeAndCarriers(B)
  const held = heldOf(world)
  // Three of four clusters continue.
  submitsUntilAcknowledged(world, 5)
  world.run(10_000)
  expect(heldOf(world)).toBe(held)
  expect(world.masterOf('c1')?.node).toBe(A)
  expect(world.host(B).state.guard.role.kind).toBe('following')
})

test('[GU1 RG5] all down: A continues if it is alone in the sync set', () => {
  const world = settledWorld({ nodes: 2 })
  world.kill(B)
  expect(
    world.run(5_000, () => syncSetOf(world, 'c1').length === 1),
    describeWorld(world),
  ).toBe(true)
  world.cutEdge(A)
  world.cut(A, B)
  world.start(B)
  goesOn(world)
})

test('[RG4] a standby that stops answering while the control plane is down stalls its cluster until the control plane is back', () => {
  const world = settledWorld()
  world.cutEdge()
  world.kill(B)
  const held = heldOf(world)
  submitsUntilAcknowledged(world, 3)
  world.run(5_000)
  expect(heldOf(world)).toBe(held)
  world.mendEdge()
  expect(
    world.run(5_000, () => syncSetOf(world, 'c1').includes(C)),
    describeWorld(world),
  ).toBe(true)
  goesOn(world)
})
