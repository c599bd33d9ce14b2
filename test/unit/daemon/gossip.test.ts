import type { NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { SignedTransaction } from '@baton/shared/core/chain/types'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { Gossip, nextProposer } from '../../../node-runtime/src/daemon/chain/transactions/gossip.ts'
import { Mempool } from '../../../node-runtime/src/daemon/chain/transactions/mempool.ts'
import { settledWorld } from '../../support/world/settled.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

const [SELF, SECOND, THIRD] = ['c1-a', 'c2-a', 'c3-a'] as [NodeId, NodeId, NodeId]
let made = 0
const transaction = { sender: 'a key', action: { kind: 'put' } }
const ofBytes = (length: number) =>
  ({ id: `${made++}`, bytes: new Uint8Array(length), transaction }) as SignedTransaction

function gossiping(proposer: NodeId | null = SECOND) {
  const frames: string[] = []
  const mempool = new Mempool()
  const next = { proposer }
  const full = new Set<NodeId>()
  const gossip = new Gossip({
    masters: () => [SECOND, THIRD],
    proposer: () => next.proposer,
    mempool,
    hasRoom: (to) => !full.has(to),
    send: (to, message) => frames.push(`${to}: ${message.t === 'transactions' && message.transactions.length}`),
  })
  function submit(bytes = 100): SignedTransaction {
    const signed = ofBytes(bytes)
    mempool.add(signed)
    gossip.spread(signed)
    return signed
  }
  return { gossip, frames, mempool, next, full, submit }
}

test('the next proposer gets the first transaction at once, and those right after it in one frame', () => {
  const { frames, submit } = gossiping()
  for (let i = 0; i < 4; i++) submit()
  expect(frames).toEqual(['c2-a: 1'])
  vi.advanceTimersByTime(5)
  expect(frames).toEqual(['c2-a: 1', 'c2-a: 3'])
})

test('the other masters get a transaction only if it still waits after a moment, and nobody gets it twice', () => {
  const { frames, mempool, submit } = gossiping()
  const executed = submit()
  submit()
  vi.advanceTimersByTime(5)
  mempool.remove([executed.id])
  vi.advanceTimersByTime(2 * LIMITS.spreadAfterMs)
  expect(frames).toEqual(['c2-a: 1', 'c2-a: 1', 'c3-a: 1'])
  expect(vi.getTimerCount()).toBe(0)
})

test('what has missed a proposal goes to the proposer after it, and all get what a failed proposal had', () => {
  const { gossip, frames, mempool, next, submit } = gossiping(SELF)
  mempool.proposed([submit()])
  submit()
  next.proposer = SECOND
  gossip.flush()
  expect(frames).toEqual(['c2-a: 1'])
  vi.advanceTimersByTime(LIMITS.spreadAfterMs)
  expect(frames).toEqual(['c2-a: 1', 'c2-a: 1', 'c3-a: 2'])
})

test.each([
  ['the proposer is out of reach', null, 100],
  ['much waits', SECOND, LIMITS.spreadBytes],
])('all masters get a transaction at once when %s', (_, proposer, bytes) => {
  const { frames, submit } = gossiping(proposer)
  submit(bytes)
  expect(frames).toEqual(['c2-a: 1', 'c3-a: 1'])
})

test('only a master is offered waiting transactions: a few small ones, or one of any size', () => {
  const { gossip, frames } = gossiping()
  const many = (bytes: number) => Array.from({ length: 10 }, () => ofBytes(bytes))
  gossip.offer('c2-b' as NodeId, many(100))
  gossip.offer(SECOND, many(LIMITS.offeredBytes / 4))
  gossip.offer(THIRD, many(LIMITS.transactionBytes))
  expect(frames).toEqual(['c2-a: 4', 'c3-a: 1'])
})

test('[FL2] a master is offered transactions once for each link and mastership', () => {
  const { gossip, frames } = gossiping()
  for (let asked = 0; asked < 3; asked++) gossip.offer(SECOND, [ofBytes(100)])
  expect(frames).toEqual(['c2-a: 1'])
  gossip.forget(SECOND)
  gossip.offer(SECOND, [ofBytes(100)])
  expect(frames).toEqual(['c2-a: 1', 'c2-a: 1'])
})

test('[FL2] transactions wait for a link without room, and those that are proposed or executed meanwhile are not sent', () => {
  const { frames, mempool, full, submit } = gossiping(null)
  full.add(THIRD)
  const [proposed, executed] = [submit(), submit(), submit()]
  vi.advanceTimersByTime(LIMITS.gossipWaitMs / 2)
  expect(frames).toEqual(['c2-a: 1', 'c2-a: 2'])
  mempool.proposed([proposed])
  mempool.remove([executed.id])
  full.clear()
  vi.advanceTimersByTime(1_000)
  expect(frames.slice(2)).toEqual(['c3-a: 1'])
  expect(vi.getTimerCount()).toBe(0)
})

test('[FL2] a transaction that finds no room on a link for a second is left to its block', () => {
  const { frames, full, submit } = gossiping(null)
  full.add(THIRD)
  submit()
  vi.advanceTimersByTime(LIMITS.gossipWaitMs + 10)
  expect(vi.getTimerCount()).toBe(0)
  full.clear()
  submit()
  expect(frames).toEqual(['c2-a: 1', 'c2-a: 1', 'c3-a: 1'])
})

test('the next proposer is that of this height until this master has voted, and then that of the next', () => {
  const world = settledWorld()
  const host = world.masterOf('c1')!
  const proposerOf = (height: number) => `c${(height % 4) + 1}-n1`
  expect(world.run(5_000, () => host.state.consensus.kind === 'waiting')).toBe(true)
  const height = host.state.chain.tip.height + 1
  expect(nextProposer(host.state)).toBe(proposerOf(height))
  world.submit('c1-n1', 'key')
  const hasVoted = ({ consensus } = host.state) => consensus.kind === 'running' && consensus.acts.prevote.size > 0
  expect(world.run(1_000, hasVoted)).toBe(true)
  expect(nextProposer(host.state)).toBe(proposerOf(height + 1))
  expect(
    nextProposer({
      ...host.state,
      config: world.host('c1-n2').state.config,
      peers: { ...host.state.peers, links: new Map() },
    }),
  ).toBeNull()
})
