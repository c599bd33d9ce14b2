import type { Height, Instant, LogIndex, NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { beginStep } from '@baton/shared/core/node/current-step'
import { forgetAfter } from '@baton/shared/core/node/log/interpret'
import { logFetched } from '@baton/shared/core/node/log/promotion'
import { nodeStep } from '@baton/shared/core/node/machine'
import type { NodeState } from '@baton/shared/core/node/state'
import type { Blocks } from '@baton/shared/formats/peer-messages'
import { expect, test } from 'vitest'
import { agree, describeWorld, violations } from '../../support/world/checks.ts'
import { contextOf } from '../../support/world/context.ts'
import type { Host } from '../../support/world/host.ts'
import { settledWorld, submitsUntilAcknowledged } from '../../support/world/settled.ts'
import type { World } from '../../support/world/world.ts'

/** The blocks that `from` has and `to` lacks. */
function blocksFor(from: Host, to: Host): Blocks {
  const blocks: Blocks['blocks'][number][] = []
  for (let height = to.state.chain.tip.height + 1; height <= from.state.chain.tip.height; height++) {
    const { bytes, certificate } = from.store.block(height as Height)!
    blocks.push({ block: bytes, certificate })
  }
  return { t: 'blocks', request: 0, height: from.state.chain.tip.height, blocks }
}

function withNewBlocks(world: World): void {
  const ids = Array.from({ length: 3 }, (_, i) => world.submit('c2-n1', `more-${i}`).id)
  const height = world.host('c2-n1').state.chain.tip.height
  expect(
    world.run(450, () => ids.every((id) => world.host('c2-n1').store.transaction(id) !== null)),
    describeWorld(world),
  ).toBe(true)
  expect(world.host('c2-n1').state.chain.tip.height).toBeGreaterThan(height)
}

test('[GU5] a follower whose log lacks a decision that its master fetched as a block also fetches the block', () => {
  const world = settledWorld()
  submitsUntilAcknowledged(world, 3)
  // The standby and the ordinary node no longer hear their master, while the other clusters keep deciding.
  const standby = world.host('c1-n2')
  world.clog('c1-n1', 'c1-n2')
  world.clog('c1-n1', 'c1-n3')
  withNewBlocks(world)
  const blocks = blocksFor(world.host('c2-n1'), standby)
  expect(blocks.blocks.length).toBeGreaterThan(0)
  const certified = world.inboxes.certifiedBlocks(standby, blocks)
  standby.feed({
    kind: 'blocks',
    from: 'c2-n1' as NodeId,
    request: 0,
    height: blocks.height as Height,
    blocks: certified,
  })
  world.run(50)
  expect(standby.state.chain.tip.height).toBe(blocks.height)
  world.kill('c1-n1')
  expect(
    world.run(3_000, () => world.masterOf('c1')?.node === 'c1-n2'),
    describeWorld(world),
  ).toBe(true)
  submitsUntilAcknowledged(world, 3)
  expect(
    world.run(5_000, () => agree(world)),
    describeWorld(world),
  ).toBe(true)
  expect(violations(world)).toEqual([])
})

test('[GU2] blocks that a new master has fetched are acknowledged only when its standbys have them', () => {
  const world = settledWorld({ syncReplicas: 2 })
  submitsUntilAcknowledged(world, 3)
  for (const node of ['c1-n2', 'c1-n3']) world.clog('c1-n1', node)
  withNewBlocks(world)
  const heir = world.host('c1-n2')
  const blocks = world.inboxes.certifiedBlocks(heir, blocksFor(world.host('c2-n1'), heir))
  const { height } = world.host('c2-n1').state.chain.tip
  heir.feed({ kind: 'blocks', from: 'c2-n1' as NodeId, request: 0, height, blocks })
  world.run(50)
  expect(heir.state.chain.tip.height).toBe(height)
  // Only the standby may claim.
  world.freeze('c1-n3')
  world.kill('c1-n1')
  expect(
    world.run(5_000, () => world.masterOf('c1')?.node === heir.node),
    describeWorld(world),
  ).toBe(true)
  world.thaw('c1-n3')
  world.run(1_000)
  expect(violations(world)).toEqual([])
  const decisions = heir.disk.entries.filter(({ kind, token }) => kind === 'decided' && token.epoch === 2)
  expect(decisions.length).toBeGreaterThanOrEqual(blocks.length)
})

test('[GU5] peers that lack a block are asked again after a while, not in a busy loop', () => {
  const world = settledWorld()
  const host = world.host('c1-n3')
  const peer = 'c1-n2' as NodeId
  const waiting: NodeState = {
    ...host.state,
    peers: { ...host.state.peers, heights: new Map([[peer, 10]]), near: new Set() },
    log: {
      ...host.state.log,
      catchUp: {
        target: 10 as Height,
        base: null,
        master: null,
        request: 7,
        peer,
        asked: { from: 1 as Height, to: 10 as Height, at: world.now },
        failed: new Set(),
      },
    },
  }
  const nothing = { kind: 'blocks', from: peer, request: 7, height: 0 as Height, blocks: [] } as const
  const step = nodeStep(waiting, nothing, contextOf(world, host))
  expect(step.send.filter((send) => send.kind === 'peer' && send.message.t === 'getBlocks')).toEqual([])
  expect(step.timers).toContainEqual({ name: 'blocks', after: 50 })
  const again = nodeStep(step.state, { kind: 'timer', name: 'blocks' }, contextOf(world, host))
  expect(again.send).toMatchObject([{ kind: 'peer', to: peer, message: { t: 'getBlocks', from: 1, to: 10 } }])
})

test.each(['bytes', 'certificate'] as const)('[HI3] a master does not log a stored block with damaged %s', (part) => {
  const world = settledWorld()
  submitsUntilAcknowledged(world, 3)
  const host = world.host('c1-n1')
  const { store, state } = host
  const { height } = state.chain.tip
  const whole = store.block(height)!
  function logged(stored: typeof whole) {
    const chain = { block: () => stored, stateValue: (key: string) => store.stateValue(key) } as never
    const lacking = { ...state, log: { ...state.log, executedAt: state.log.executedAt.slice(0, -1) } }
    const step = beginStep(lacking, { ...contextOf(world, host), chain })
    logFetched(step)
    return step.state.log.executedAt.at(-1)?.height
  }
  expect(logged(whole)).toBe(height)
  expect(() => logged({ ...whole, [part]: whole[part].subarray(0, -1) })).toThrow(
    expect.objectContaining({ code: 'STORAGE_DAMAGED', details: { height } }),
  )
})

test('[GU3 GU6] the log is not compacted up to a decision that was truncated', () => {
  const world = settledWorld()
  submitsUntilAcknowledged(world, 3)
  const host = world.host('c1-n2')
  const last = host.state.log.executedAt.at(-1)!
  const step = beginStep(host.state, contextOf(world, host))
  forgetAfter(step, (last.index - 1) as LogIndex)
  expect(step.state.log.executedAt.every(({ index }) => index < last.index)).toBe(true)
  expect(step.state.log.executedAt).toHaveLength(host.state.log.executedAt.length - 1)
})

test('[GU1 GU5] blocks that a new master has fetched but not executed are written to its log', () => {
  const world = settledWorld()
  submitsUntilAcknowledged(world, 2)
  const standby = world.host('c1-n2')
  world.clog('c1-n1', 'c1-n2')
  world.clog('c1-n1', 'c1-n3')
  withNewBlocks(world)
  const blocks = world.inboxes.certifiedBlocks(standby, blocksFor(world.host('c2-n1'), standby))
  const context = contextOf(world, standby)
  const input = { kind: 'blocks', from: 'c2-n1' as NodeId, request: 0, height: 9 as Height, blocks } as const
  const fetched = nodeStep(standby.state, input, context)
  // The grant arrives before they are executed.
  const { mastership, ...grant } = fetched.state.election.grant!
  const next = { ...mastership, epoch: (mastership.epoch + 1) as never, node: standby.node }
  const asked = { token: { generation: next.generation, epoch: next.epoch }, nonce: 'claimed' }
  const state: NodeState = { ...fetched.state, election: { ...fetched.state.election, asked } }
  const full = { network: world.genesis.network, recovering: false, issuedAt: 0 as never }
  const granted = nodeStep(
    state,
    {
      kind: 'granted',
      from: null,
      grants: [{ mastership: next, grant: { ...full, ...next, ...grant, nonce: 'claimed', syncSet: [standby.node] } }],
    },
    { ...context, now: (world.now + 1) as Instant },
  )
  const kinds = granted.write.flatMap((write) => (write.kind === 'entry' ? [write.entry.kind] : []))
  expect(kinds[0]).toBe('barrier')
  expect(kinds.filter((kind) => kind === 'decided')).toHaveLength(blocks.length)
  expect(kinds.filter((kind) => kind === 'body')).toHaveLength(blocks.length)
})

test('[GU5 FL2] after a power cut, a member that is far behind asks for each range of blocks once, and does not pause', () => {
  const world = settledWorld({ clusters: 4, nodes: 2 })
  const [behind, ahead] = [world.nodesOf('c1'), world.host('c2-n1')]
  for (const { node } of behind) world.kill(node)
  while (ahead.disk.tip < 3 * LIMITS.blockRange) {
    const { id } = world.submit(ahead.node, 'missed')
    expect(world.run(10_000, () => world.acknowledged.has(id))).toBe(true)
  }
  const { tip } = ahead.disk
  for (const node of world.hosts.keys()) world.kill(node)
  for (const node of world.hosts.keys()) world.start(node)
  expect(world.run(10_000, () => behind.some(({ disk }) => disk.tip > LIMITS.blockRange))).toBe(true)
  expect(world.run(500, () => behind.some(({ disk }) => disk.tip >= tip))).toBe(true)
  // A master drops its mempool with its epoch, and the simulated client does not repeat a transaction.
  const hasNextEpoch = (cluster: string) => world.masterOf(cluster)?.state.guard.token.epoch === 2
  expect(world.run(3_000, () => ['c1', 'c2', 'c3', 'c4'].every(hasNextEpoch))).toBe(true)
  const signed = world.submit('c1-n1', 'back')
  expect(world.run(10_000, () => world.acknowledged.has(signed.id))).toBe(true)
  for (const { events } of behind) {
    const ranges = events.flatMap(({ event }) => (event.kind === 'catching-up' && event.from < tip ? event.from : []))
    expect(ranges).toEqual([...new Set(ranges)])
  }
})
