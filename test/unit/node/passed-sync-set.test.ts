/** RG4, RG8: a master that does not hear the authority learns from peers what the authority has recorded. */

import type { NodeId, Version } from '@baton/shared/base/ids'
import type { KnownSyncSet } from '@baton/shared/formats/statements/recorded-sync-set'
import type { RecordedSyncSet } from '@baton/shared/formats/statements/types'
import { expect, test } from 'vitest'
import { describeWorld, violations } from '../../support/world/checks.ts'
import { settledWorld, submitsUntilAcknowledged, syncSetOf } from '../../support/world/settled.ts'
import { openSyncSet, signReshape, signSyncSet } from '../../support/world/statements.ts'
import type { World } from '../../support/world/world.ts'

const [A, B, C] = ['c1-n1', 'c1-n2', 'c1-n3'] as const

function recordedSyncSet(world: World): readonly string[] {
  const { registry } = world.authorities.get('c1' as never)!.state
  return registry.status === 'founded' ? registry.syncSet : []
}

/** How far the log of c1 is held. The other clusters continue without c1. */
function heldOf(world: World): number {
  const { role } = world.host(A).state.guard
  return role.kind === 'leading' ? role.held : -1
}

/** A requests the removal of B, which is recorded, but gets no answer. `told` opens the link over which A can learn of it. */
function deaf(told: (world: World) => void): World {
  const world = settledWorld()
  world.run(500)
  world.cutEdgeOneWay(A, 'answers')
  world.clog(A, B)
  told(world)
  world.submit(A, 'key')
  expect(
    world.run(5_000, () => recordedSyncSet(world).length === 1),
    describeWorld(world),
  ).toBe(true)
  return world
}

test('[RG4] authority→A down, A–B down: C tells A that the removal was recorded, and A continues alone', () => {
  const world = deaf(() => undefined)
  const held = heldOf(world)
  expect(
    world.run(2_000, () => heldOf(world) > held),
    describeWorld(world),
  ).toBe(true)
  expect(syncSetOf(world, 'c1')).toEqual([A])
  // RG8: the statement that allows this is on its disk.
  expect(world.host(A).disk.reshape?.reshape.syncSet).toEqual([A])
  submitsUntilAcknowledged(world, 3)
  expect(world.masterOf('c1')?.node).toBe(A)
  expect(violations(world)).toEqual([])
})

test('[RG4] the statement also arrives through two peers, and over a link that opens later', () => {
  // C hears the authority, but reaches only B. B does not hear the authority, but reaches A.
  const around = settledWorld()
  around.run(500)
  around.cutEdgeOneWay(A, 'answers')
  around.cutEdgeOneWay(B, 'answers')
  around.clogOneWay(A, B)
  around.clogOneWay(C, A)
  around.submit(A, 'key')
  expect(
    around.run(8_000, () => syncSetOf(around, 'c1').length === 1),
    describeWorld(around),
  ).toBe(true)
  expect(violations(around)).toEqual([])

  const later = deaf((world) => world.cut(A, C))
  later.uncarried.add(A)
  later.run(3_000)
  expect(syncSetOf(later, 'c1')).toEqual([A, B])
  later.mend(A, C)
  expect(
    later.run(1_000, () => syncSetOf(later, 'c1').length === 1),
    describeWorld(later),
  ).toBe(true)
  expect(violations(later)).toEqual([])
})

/** The statement as a peer would pass it on, `later` versions after the newest that A knows. */
function word(
  world: World,
  later: number,
  syncSet: readonly string[],
  change: Partial<RecordedSyncSet> = {},
): KnownSyncSet {
  const { recorded } = world.host(A).state.log.syncSetWord!
  const { network, cluster, generation, epoch } = recorded
  const version = (recorded.version + later) as Version
  const nodes = syncSet as readonly NodeId[]
  const reshape = signReshape({ network, cluster, generation, epoch, version, node: A as NodeId, syncSet: nodes })
  return openSyncSet(signSyncSet({ ...recorded, version, syncSet: nodes, reshape, ...change }))!
}

function tell(world: World, syncSet: KnownSyncSet): unknown {
  world.host(A).feed({ kind: 'syncSet', from: C as NodeId, syncSet })
  world.run(0.1)
  const { role } = world.host(A).state.guard
  return role.kind === 'leading' ? role.required : null
}

test('[RG4, RG1, ID4] an older statement, one under another token, and one that its master has not signed change nothing', () => {
  const world = settledWorld()
  world.run(500)
  const { recorded } = world.host(A).state.log.syncSetWord!
  const before = tell(world, word(world, 0, [A, B]))
  expect(before).toMatchObject({ syncSet: [A, B] })
  expect(tell(world, word(world, 0, [A]))).toEqual(before)
  expect(tell(world, word(world, -1, [A]))).toEqual(before)
  expect(tell(world, word(world, 1, [A], { reshape: null }))).toEqual(before)
  expect(tell(world, word(world, 1, [A], { epoch: (recorded.epoch + 1) as never }))).toEqual(before)
  expect(violations(world)).toEqual([])
})

test('[RG8] a master that has shown its state to a registry accepts no statement from peers before that registry has answered', () => {
  const world = settledWorld()
  world.run(500)
  const host = world.host(A)
  const { view } = host.state.election
  const before = tell(world, word(world, 0, [A, B]))
  host.feed({ kind: 'authority', up: false })
  host.feed({ kind: 'authority', up: true })
  expect(tell(world, word(world, 1, [A]))).toEqual(before)
  // The view of a frozen registry, or of another generation, does not prove that the registry has read what was shown later.
  host.feed({ kind: 'view', view: { ...view!, frozen: 'restored' } })
  expect(tell(world, word(world, 1, [A]))).toEqual(before)
  host.feed({ kind: 'view', view: { ...view!, generation: 1 as never } })
  expect(tell(world, word(world, 1, [A]))).toEqual(before)
  host.feed({ kind: 'view', view: view! })
  expect(tell(world, word(world, 1, [A]))).toMatchObject({ syncSet: [A] })
})
