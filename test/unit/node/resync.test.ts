import type { ClusterId, Height, LogIndex } from '@baton/shared/base/ids'
import { nodeStep } from '@baton/shared/core/node/machine'
import type { NodeState } from '@baton/shared/core/node/state'
import { expect, test } from 'vitest'
import { describeWorld, lost, unsettled, violations } from '../../support/world/checks.ts'
import { contextOf } from '../../support/world/context.ts'
import { operate, recovers, recoveryEnds, worldToRecover } from '../../support/world/recovering.ts'
import { settledWorld, submitsUntilAcknowledged, syncSetOf } from '../../support/world/settled.ts'
import type { World } from '../../support/world/world.ts'

/** A follower that must re-sync gets an empty message of its master's stream. */
function greeted(world: World, change: Partial<NodeState>): NodeState {
  const host = world.host('c1-n3')
  const { token, last } = host.state.guard
  const message = { t: 'append', token, after: last, entries: [], held: last.index } as const
  const from = world.host('c1-n1').node
  return nodeStep(
    { ...host.state, ...change, log: { ...(change.log ?? host.state.log), resync: 'as a test' } },
    { kind: 'peer', from, message },
    contextOf(world, host),
  ).state
}

test('[EL6] a node that follows the stream and has everything held has re-synced', () => {
  const world = settledWorld()
  submitsUntilAcknowledged(world, 2)
  world.run(500)
  expect(greeted(world, {}).log.resync).toBe(null)
})

test('[EL6 RG2] a node that has not heard its master since the stream began has not re-synced', () => {
  const world = settledWorld()
  submitsUntilAcknowledged(world, 2)
  world.run(500)
  const restart = { ...world.host('c1-n3').state.restart, phase: { kind: 'attaching' } } as const
  expect(greeted(world, { restart }).log.resync).toBe('as a test')
})

test('[EL6 GU4] a node that cannot execute the decided blocks has not re-synced, even if it follows', () => {
  const world = settledWorld()
  submitsUntilAcknowledged(world, 2)
  world.run(500)
  const host = world.host('c1-n3')
  const height = (host.state.chain.tip.height + 1) as Height
  const certificate = { height, round: 0 as never, block: 'f'.repeat(64) as never, votes: [], credentials: [] }
  const decided = new Map([[height as number, { index: null, certificate, certified: false, asked: true }]])
  expect(greeted(world, { log: { ...host.state.log, decided } }).log.resync).toBe('as a test')
})

test('[EL6 GU4] a node whose master logs an invalid certificate is not electable, and says why', () => {
  const world = settledWorld()
  submitsUntilAcknowledged(world, 2)
  world.run(500)
  const host = world.host('c1-n3')
  const height = (host.state.chain.tip.height + 1) as Height
  const block = 'f'.repeat(64) as never
  const certificate = { height, round: 0 as never, block, votes: [], credentials: [] }
  const decided = new Map([[height as number, { index: null, certificate, certified: false, asked: true }]])
  const facts = { transactions: null, masterships: [], commitVerified: false, mastershipOf: () => undefined }
  const refused = { kind: 'certified', height, block, ok: false, why: 'no signature is right', facts } as const
  const step = nodeStep({ ...host.state, log: { ...host.state.log, decided } }, refused, contextOf(world, host))
  expect(step.state.log.resync).toContain('no signature is right')
  expect(step.write).toContainEqual({ kind: 'resync', needed: true, why: step.state.log.resync, isDiskIntact: true })
  expect(step.events).toContainEqual({ kind: 'certificate-refused', height, why: 'no signature is right' })
  expect(step.state.log.catchUp).toMatchObject({ target: height })
})

test('[EL6 GU5] a fetched block with its certificate replaces a decision that the node’s own log cannot prove', () => {
  const world = settledWorld()
  submitsUntilAcknowledged(world, 2)
  const host = world.host('c1-n3')
  world.kill(host.node)
  submitsUntilAcknowledged(world, 2)
  const height = (host.state.chain.tip.height + 1) as Height
  const { bytes, certificate } = world.host('c1-n1').store.block(height)!
  const message = { t: 'blocks', request: 0, height, blocks: [{ block: bytes, certificate }] } as const
  const blocks = world.inboxes.certifiedBlocks(host, message)
  const wrong = { height, round: 0 as never, block: 'f'.repeat(64) as never, votes: [], credentials: [] }
  const decided = new Map([[height as number, { index: null, certificate: wrong, certified: false, asked: true }]])
  const input = { kind: 'blocks', from: world.host('c1-n2').node, request: 0, height, blocks } as const
  const step = nodeStep({ ...host.state, log: { ...host.state.log, decided } }, input, contextOf(world, host))
  expect(step.state.log.decided.get(height)).toMatchObject({
    certified: true,
    certificate: { block: blocks[0]!.block.hash },
  })
})

test('[EL6] a standby with an empty disk does not claim, and is electable when it has caught up', () => {
  const world = settledWorld()
  submitsUntilAcknowledged(world, 3)
  const standby = world.host('c1-n2')
  world.kill('c1-n1')
  // Otherwise it would take over and others would follow it.
  world.kill('c1-n3')
  world.kill(standby.node)
  world.wipe(standby.node)
  world.start(standby.node)
  world.run(5_000)
  expect(standby.state.election.log.complete).toBe(false)
  expect(standby.events.some(({ event }) => event.kind === 'claimSent')).toBe(false)
  world.start('c1-n1')
  world.start('c1-n3')
  expect(
    world.run(10_000, () => unsettled(world).length === 0),
    describeWorld(world),
  ).toBe(true)
})

test('[EL6] a node with an empty disk accepts no entries that its master sent to the previous process', () => {
  const world = settledWorld()
  submitsUntilAcknowledged(world, 3)
  const standby = world.host('c1-n2')
  const { disk, state } = world.host('c1-n1')
  world.kill(standby.node)
  world.wipe(standby.node)
  world.cutEdge(standby.node)
  world.start(standby.node)
  world.run(200)
  const { base, entries } = disk
  const after = { index: base.index, hash: base.hash }
  const message = { t: 'append', token: state.guard.token, after, entries: entries.slice(0, 2), held: 0 } as never
  standby.feed({ kind: 'peer', from: 'c1-n1' as never, message })
  expect(standby.state.guard).toMatchObject({ role: { master: 'c1-n1', attached: false }, last: { index: 0 } })
  world.mendEdge(standby.node)
  expect(
    world.run(10_000, () => unsettled(world).length === 0),
    describeWorld(world),
  ).toBe(true)
})

test('[EL6 RG5] a master that needs the node as second disk waits for it only until it has caught up', () => {
  const world = settledWorld({ nodes: 2, durability: 'required' })
  submitsUntilAcknowledged(world, 3)
  const standby = world.host('c1-n2')
  world.kill(standby.node)
  world.wipe(standby.node)
  world.run(2_000)
  world.start(standby.node)
  // The master streams nothing until the standby is electable, so its last block must be enough to finish the re-sync.
  expect(
    world.run(3_000, () => unsettled(world).length === 0),
    describeWorld(world),
  ).toBe(true)
})

test('[EL6 RG2] a master that comes back with an empty disk is no longer master, although the registry names it', () => {
  const world = settledWorld()
  submitsUntilAcknowledged(world, 2)
  const [master, standby] = ['c1-n1', 'c1-n2']
  world.kill(standby)
  world.kill(master)
  world.wipe(master)
  world.start(master)
  world.run(5_000)
  expect(world.host(master).state.log.resync).not.toBe(null)
  expect(world.masterOf('c1')).toBe(null)
  world.start(standby)
  expect(
    world.run(10_000, () => unsettled(world).length === 0),
    describeWorld(world),
  ).toBe(true)
  expect(world.watch.breaches).toEqual([])
})

test('[EL6 RG4] a standby with an empty disk is not added again before it has re-synced, and never reports itself electable until then', () => {
  const world = settledWorld()
  submitsUntilAcknowledged(world, 3)
  const standby = world.host('c1-n2')
  world.kill(standby.node)
  world.wipe(standby.node)
  world.start(standby.node)
  const added = () =>
    world.host('c1-n1').events.filter(({ event }) => event.kind === 'guard-adding' && event.peer === standby.node)
  const before = added().length
  expect(world.run(10_000, () => standby.state.log.resync !== null)).toBe(true)
  world.run(10_000, () => standby.state.log.resync === null || added().length > before)
  expect(added()).toHaveLength(before)
})

test('[EL6] a node with fewer entries than its master reports for itself has not re-synced, whatever is held', () => {
  const world = settledWorld()
  submitsUntilAcknowledged(world, 2)
  world.run(500)
  const { election } = world.host('c1-n3').state
  const [master] = [...election.peers].filter(([node]) => node === 'c1-n1')
  const heartbeat = { ...master![1].heartbeat!, durableIndex: (master![1].heartbeat!.durableIndex + 300) as LogIndex }
  const peers = new Map(election.peers).set(master![0], { ...master![1], heartbeat })
  expect(greeted(world, { election: { ...election, peers } }).log.resync).toBe('as a test')
})

test('[EL6, RG2, GU1] an emptied disk is not a second disk for an old master that comes back, because it may have followed a later one', () => {
  const world = worldToRecover({ clusters: 1 })
  const [, heir] = syncSetOf(world, 'c1')
  const third = world.nodesOf('c1' as ClusterId).find(({ node }) => node !== 'c1-n1' && node !== heir)!.node
  world.kill('c1-n1')
  const tookOver = () => world.masterOf('c1')?.node === heir && syncSetOf(world, 'c1').includes(third)
  expect(world.run(10_000, tookOver), describeWorld(world)).toBe(true)
  submitsUntilAcknowledged(world, 5)

  world.cutEdge()
  world.kill(third)
  world.kill(heir!)
  world.wipe(heir!)
  world.start(heir!)
  world.start('c1-n1')
  world.run(5_000)
  expect(violations(world)).toEqual([])
  expect(world.authorities.get('c1' as ClusterId)!.state.registry).toMatchObject({ epoch: 2, master: heir })

  world.mendEdge()
  world.start(third)
  // Every node has restarted, and the log of the heir is missing. The control plane has not heard the other log to its end (RC3).
  const master = recovers(world, third)
  world.run(1_000)
  expect(master.state.election.view?.lastClean).toMatchObject({
    syncSet: [third],
    unheard: expect.arrayContaining([third]),
  })
  operate(world, 'c1', { act: 'end-recovery' })
  recoveryEnds(world, master)
  expect(
    world.run(30_000, () => unsettled(world).length === 0),
    describeWorld(world),
  ).toBe(true)
  submitsUntilAcknowledged(world, 5)
  expect(violations(world)).toEqual([])
  expect(lost(world)).toEqual([])
})
