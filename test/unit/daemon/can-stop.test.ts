import type { NodeId } from '@baton/shared/base/ids'
import type { PeerMessage } from '@baton/shared/formats/peer-messages'
import { expect, onTestFinished, test, vi } from 'vitest'
import type { Node } from '../../../node-runtime/src/daemon/node.ts'
import { awaitTurn } from '../../../node-runtime/src/daemon/status/await-turn.ts'
import { answerCanStop, TURN_MS } from '../../../node-runtime/src/daemon/status/can-stop.ts'
import { ChainWatch } from '../../../node-runtime/src/daemon/status/chain-watch.ts'
import { whyStale } from '../../../node-runtime/src/daemon/status/cut-off.ts'
import { nodeService } from '../../../node-runtime/src/daemon/status/node-service.ts'
import { whyNotReady } from '../../../node-runtime/src/daemon/status/readiness.ts'
import { testNode } from '../../support/test-node.ts'
import { settledWorld } from '../../support/world/settled.ts'

/** The feature on each node of c1, over the states of a simulated network. */
function cluster() {
  const world = settledWorld({ clusters: 2 })
  world.run(1_500)
  const wire = { delivers: true, hasMessage: true, sent: 0, laterMs: 0 }
  const nodes = new Map<string, Node>()
  const refused = vi.fn()
  const start = (name: string, carried = {}) => {
    const { clock } = world.host(name)
    const node = testNode({
      config: { node: name, cluster: 'c1' },
      state: () => world.host(name).state,
      clock: { now: () => clock.now() + wire.laterMs, wallNow: () => clock.wall() },
      notices: { trust: world.genesis },
      refused,
      carried,
      send(to: NodeId, message: PeerMessage) {
        wire.sent += 1
        if (wire.delivers && wire.hasMessage)
          queueMicrotask(() => nodes.get(to)!.deliver(name as NodeId, message as never))
        return wire.hasMessage
      },
    })
    nodes.set(name, node)
    return answerCanStop(node, { share: () => null }, { isStopped: false, stayStopped: () => undefined })
  }
  const asks = ['c1-n1', 'c1-n2', 'c1-n3'].map((name) => start(name))
  const link = async (name: string) => {
    nodes.get('c1-n1')!.emit('linkOpened', { node: name, cluster: 'c1' } as never)
    nodes.get(name)!.emit('linkOpened', { node: 'c1-n1', cluster: 'c1' } as never)
  }
  return {
    world,
    nodes,
    start,
    link,
    wire,
    refused,
    master: nodes.get('c1-n1')!,
    n1: asks[0]!,
    n2: asks[1]!,
    n3: asks[2]!,
  }
}

test('[EL13] of nodes that ask for the turn at the same time, one gets a yes', async () => {
  const { n1, n2, n3 } = cluster()
  expect(await Promise.all([n1(false), n2(false), n3(false)])).toEqual([null, null, null])
  expect(await Promise.all([n2(true), n3(true)])).toEqual([null, 'c1-n2 has the turn to stop'])
  expect(await Promise.all([n1(true), n2(true), n3(false)])).toEqual([expect.any(String), null, expect.any(String)])
})

test('[EL13] a turn ends with a new process of its node or after a minute, and not with a new link', async () => {
  const { wire, nodes, start, link, n1, n2, n3 } = cluster()
  await n2(true)
  await link('c1-n3')
  await link('c1-n2')
  expect(await n3(true)).toMatch(/c1-n2 has the turn/)
  start('c1-n2', nodes.get('c1-n2')!.carried)
  await link('c1-n2')
  expect(await n3(true)).toMatch(/c1-n2 has the turn/)
  start('c1-n2')
  await link('c1-n2')
  expect(await n3(true)).toBeNull()
  wire.laterMs = TURN_MS - 1
  expect(await n1(true)).toMatch(/turn/)
  wire.laterMs = TURN_MS
  expect(await n1(true)).not.toMatch(/turn/)
})

test('[EL13] a master that is silent or has no link means no, and many looks cost one question', async () => {
  const { wire, n2 } = cluster()
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  wire.delivers = false
  const answers = Promise.all([n2(false), n2(false)])
  await vi.advanceTimersByTimeAsync(2_000)
  expect(await answers).toEqual(Array(2).fill('the master c1-n1 does not answer'))
  expect(wire.sent).toBe(1)
  wire.hasMessage = false
  expect(await n2(true)).toBe('this node has no link with its master c1-n1')
})

test('[EL13] of two nodes that are told to stop together, one runs on until its wait is over', async () => {
  const { master, n1, n2 } = cluster()
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const warn = vi.spyOn(master.log, 'warn')
  const pause = (ms: number) => new Promise<void>((resolve) => setTimeout(resolve, ms))
  const ended: number[] = []
  for (const ask of [n1, n2]) void awaitTurn(ask, 30_000, master.log, pause).then(() => ended.push(performance.now()))
  const began = performance.now()
  await vi.advanceTimersByTimeAsync(31_000)
  expect(ended.map((at) => at - began)).toEqual([3_000, 30_000])
  expect(warn.mock.calls).toEqual([[{ event: 'stop-without-turn' }, expect.stringContaining('c1-n1 has the turn')]])
})

test('[EL13] a node of another cluster gets no turn', async () => {
  const { master, refused, n2 } = cluster()
  await master.deliver('c2-n1' as NodeId, { t: 'canStop', request: 1, takesTurn: true })
  expect(refused).toHaveBeenCalledOnce()
  expect(await n2(true)).toBeNull()
})

test('[API27] nodes stay ready without control plane and without standby, and are not ready while they start or stop', () => {
  const { world } = cluster()
  const why = (node: string, stale: string | null = null) =>
    whyNotReady(
      world.host(node).state,
      stale,
      { isStopped: () => false, isFull: () => false },
      world.host(node).clock.now(),
    )
  for (const node of ['c1-n2', 'c1-n3']) world.kill(node)
  world.run(3_000)
  world.cutEdge()
  world.run(3_000)
  expect([why('c1-n1'), why('c2-n2')]).toEqual([null, null])
  expect(why('c2-n2', 'behind')).toMatch(/lacks blocks/)
  world.start('c1-n2')
  expect(why('c1-n2')).toMatch(/has started/)
  world.host('c2-n1').feed({ kind: 'resign', to: null, leaving: true })
  world.run(1)
  expect(why('c2-n1')).toBe('this node is stopping')
})

test.each([
  [['c1-n2'], ['c1-n1', 'c1-n3']],
  [['c1-n2', 'c1-n3'], ['c1-n1']],
  [
    ['c1-n1', 'c1-n2'],
    ['c1-n1', 'c1-n2', 'c1-n3'],
  ],
  [
    ['c1-n1', 'c1-n2', 'c1-n3'],
    ['c1-n1', 'c1-n2', 'c1-n3'],
  ],
])('[API27] a full node is ready unless its master has room: with %j full, %j are ready', (full, ready) => {
  const { world } = cluster()
  const disks = { isStopped: () => false, isFull: (node: string) => full.includes(node) }
  const isReady = (node: string) =>
    whyNotReady(world.host(node).state, null, disks, world.host(node).clock.now()) === null
  expect(['c1-n1', 'c1-n2', 'c1-n3'].filter(isReady)).toEqual(ready)
})

test('[API27] for the readiness of a cluster, members that are not heard do not count, and its own master does', () => {
  const { world } = cluster()
  const why = (links: { isHeard: () => boolean } | null, laterMs = 0) => {
    const { state, clock } = world.host('c1-n2')
    return whyStale(state, links, (clock.now() + laterMs) as never, false)
  }
  expect([why({ isHeard: () => false }), why(null), why(null, 10_000)]).toEqual(['cut-off', null, 'cut-off'])
})

test('[API27] a node that gets blocks and does not reach the other members is not ready for its cluster either', () => {
  const { world } = cluster()
  const { store } = world.host('c1-n3')
  const clock = { now: () => world.host('c1-n3').clock.now() }
  const state = () => world.host('c1-n3').state
  let wall = 0
  const chain = new ChainWatch({ state, continuesBeyond: () => false, now: () => 0, wallNow: () => wall } as never)
  const links = () => ({ isHeard: (node: NodeId) => state().peers.links.has(node) })
  const { readiness } = nodeService(testNode({ config: { node: 'c1-n3' }, store, state, clock, links }), {
    chain,
    membership: { departure: () => null },
    disks: { isStopped: () => false, isFull: () => false },
  } as never)
  chain.observe({ kind: 'executed' } as never)
  for (const { node } of world.nodesOf('c2')) world.cut('c1-n3', node)
  world.run(100)
  expect([readiness(true).why, readiness(false).ready]).toEqual([null, false])
  chain.observe({ kind: 'executed' } as never)
  expect(readiness(true).why).toMatch(/too few masters/)
  wall += 3_600_000
  expect(readiness(true).why).toBeNull()
})
