import type { ClusterId, NodeId, Version } from '@baton/shared/base/ids'
import { shownBy } from '@baton/shared/core/node/restart/registry-memory'
import { expect, test } from 'vitest'
import { describeWorld } from '../../support/world/checks.ts'
import { epochOf, settledWorld, syncSetOf } from '../../support/world/settled.ts'

const reshapeOn = (node: string, world: ReturnType<typeof settledWorld>) => world.host(node).disk.reshape?.reshape

test('[RG8] every node of the cluster stores the newest sync set statement that a view has confirmed', () => {
  const world = settledWorld()
  expect(
    world.run(3_000, () => syncSetOf(world, 'c1').length > 1),
    describeWorld(world),
  ).toBe(true)
  world.run(500)
  const syncSet = syncSetOf(world, 'c1')
  for (const node of ['c1-n1', 'c1-n2'])
    expect(reshapeOn(node, world)).toMatchObject({ node: 'c1-n1', epoch: 1, syncSet })
})

test('[RG8] a master that continues alone has the statement that allows it on disk', () => {
  const world = settledWorld()
  world.run(3_000, () => syncSetOf(world, 'c1').length > 1)
  for (const other of ['c1-n2', 'c1-n3']) world.kill(other)
  const alone = () => {
    const { role } = world.host('c1-n1').state.guard
    return role.kind === 'leading' && role.required.syncSet.length === 1
  }
  // Checked as soon as the guard no longer counts the standby.
  expect(world.run(5_000, alone), describeWorld(world)).toBe(true)
  expect(reshapeOn('c1-n1', world)?.syncSet).toEqual(['c1-n1'])
})

test('[RG8] the statement survives a restart, and an older or known one changes nothing', () => {
  const world = settledWorld()
  world.run(3_000, () => syncSetOf(world, 'c1').length > 1)
  world.run(500)
  const host = world.host('c1-n1')
  const kept = host.disk.reshape!
  world.kill('c1-n1')
  world.start('c1-n1')
  world.run(500)
  expect(host.state.log.reshape).toEqual(kept)
  const view = host.state.election.view!
  const older = { ...kept.reshape, version: (kept.reshape.version - 1) as Version, syncSet: ['c1-n1' as NodeId] }
  for (const reshape of [{ reshape: older, statement: kept.statement }, kept]) {
    host.feed({ kind: 'view', view, reshape })
    world.run(100)
    expect(host.disk.reshape).toEqual(kept)
  }
})

test('[RG8] a node shows its highest grant, and the statement only if it was made under that grant', () => {
  const world = settledWorld()
  world.run(3_000, () => syncSetOf(world, 'c1').length > 1)
  world.run(500)
  const { state } = world.host('c1-n2')
  const own = state.peers.masterships.get(state.config.election.cluster)!
  expect(shownBy(state)).toMatchObject({ credential: own.credential, reshape: state.log.reshape!.statement })
  world.kill('c1-n1')
  expect(
    world.run(5_000, () => epochOf(world, 'c1') === 2),
    describeWorld(world),
  ).toBe(true)
  world.run(100)
  const later = world.host('c1-n2').state
  const shown = shownBy(later)
  expect(shown.credential).toEqual(later.peers.masterships.get(later.config.election.cluster)!.credential)
  expect(shown.credential).not.toEqual(own.credential)
  expect(shown.reshape === null || later.log.reshape!.reshape.epoch === 2).toBe(true)
  expect(shownBy({ ...later, peers: { ...later.peers, masterships: new Map() } })).toMatchObject({
    credential: null,
    reshape: null,
  })
})

test('[RG8] a master that has lost its disk shows nothing, although others have told it of its grant', () => {
  const world = settledWorld()
  world.run(500)
  // Its registry is unreachable, so that no other node gets a grant meanwhile.
  for (const { node } of world.nodesOf('c1')) world.cutEdge(node)
  world.kill('c1-n1')
  world.wipe('c1-n1')
  world.start('c1-n1')
  const told = () => world.host('c1-n1').state.peers.masterships.get('c1' as ClusterId) !== undefined
  expect(world.run(5_000, told), describeWorld(world)).toBe(true)
  expect(shownBy(world.host('c1-n1').state)).toMatchObject({ credential: null, reshape: null })
  expect(shownBy(world.host('c1-n2').state).credential).not.toBeNull()
})

test('[RG4, RG8] the view of a frozen registry does not make a master drop an addition that waits for its answer', () => {
  const world = settledWorld()
  const host = world.host('c1-n1')
  const required = () => host.disk.required!
  // The standby dies and the next node is requested, but the answer is lost.
  world.kill('c1-n2')
  expect(
    world.run(10_000, () => required().pending.includes('c1-n3' as NodeId)),
    describeWorld(world),
  ).toBe(true)
  world.cutEdge('c1-n1')
  const view = host.state.election.view!
  const version = (Math.max(view.version, required().version) + 9) as Version
  const shown = { ...view, version, syncSet: required().syncSet }
  // The registry may have recorded the addition and lost it again by the restore. Its versions continue from the restored state.
  host.feed({ kind: 'view', view: { ...shown, frozen: 'restored' } })
  world.run(100)
  expect(required().pending).toEqual(['c1-n3'])
  // The same view from a working registry means that the addition can never be recorded.
  host.feed({ kind: 'view', view: { ...shown, version: (version + 1) as Version } })
  world.run(100)
  expect(required().pending).toEqual([])
})
