import type { NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { SignedTransaction } from '@baton/shared/core/chain/types'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { Gossip, nextProposer } from '../../../node-runtime/src/daemon/chain/transactions/gossip.ts'
import { Mempool } from '../../../node-runtime/src/daemon/chain/transactions/mempool.ts'
import { settledWorld } from '../../support/world/settled.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

const [SELF, SECOND, THIRD] = ['c1-a', 'c2-a', 'c3-a'] as [NodeId, NodeId, NodeId]
/** A block has room for 60 transactions of this size. */
const [BYTES, BLOCK_BYTES] = [1_025, 60 * 1_024]
let made = 0
const ofBytes = (length: number, sender = 'a key') =>
  ({
    id: `${made++}`,
    bytes: new Uint8Array(length),
    transaction: { sender, action: { kind: 'put' } },
  }) as SignedTransaction

function gossiping(proposer: NodeId | null = SECOND) {
  const frames: string[] = []
  const sent: { to: NodeId; transactions: readonly Uint8Array[] }[] = []
  const mempool = new Mempool()
  const next = { proposer, blockMs: 0, hasTurns: true }
  const full = new Set<NodeId>()
  const gossip = new Gossip({
    masters: () => [SECOND, THIRD],
    proposer: () => next.proposer,
    hasTurns: () => next.hasTurns,
    mempool,
    blockBytes: () => BLOCK_BYTES,
    blockMs: () => next.blockMs,
    hasRoom: (to) => !full.has(to),
    send(to, message) {
      if (message.t !== 'transactions') return
      sent.push({ to, transactions: message.transactions })
      frames.push(`${to}: ${message.transactions.length}`)
    },
  })
  function submit(bytes = 100, sender?: string): SignedTransaction {
    const signed = ofBytes(bytes, sender)
    mempool.add(signed)
    gossip.spread(signed)
    return signed
  }
  function burst(count: number): readonly SignedTransaction[] {
    const all = Array.from({ length: count }, () => submit(BYTES))
    vi.advanceTimersByTime(5)
    return all
  }
  function execute(block: readonly SignedTransaction[], then: NodeId, isOwn = false): void {
    mempool.remove(block.map(({ id }) => id))
    mempool.heightEnded()
    gossip.executed(
      block.map(({ bytes }) => bytes),
      block,
      isOwn,
    )
    next.proposer = then
    gossip.flush()
  }
  const sentTo = (master: NodeId) => sent.flatMap(({ to, transactions }) => (to === master ? transactions : []))
  return { gossip, frames, mempool, next, full, submit, burst, execute, sentTo }
}

test('the next proposer gets the first transaction at once, and those right after it in one frame', () => {
  const { frames, submit } = gossiping()
  for (let i = 0; i < 4; i++) submit()
  expect(frames).toEqual(['c2-a: 1'])
  vi.advanceTimersByTime(5)
  expect(frames).toEqual(['c2-a: 1', 'c2-a: 3'])
})

test('[FL6] transactions that are spread together reach the proposer in one frame', () => {
  const { gossip, mempool, frames } = gossiping()
  const all = [ofBytes(100), ofBytes(100), ofBytes(100)]
  for (const signed of all) mempool.add(signed)
  gossip.spread(...all)
  expect(frames).toEqual(['c2-a: 3'])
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

test('[FL6] all masters get a transaction at once when the proposer is out of reach', () => {
  const { frames, submit } = gossiping(null)
  submit()
  expect(frames).toEqual(['c2-a: 1', 'c3-a: 1'])
})

test('[MB21] a transaction that is spread again reaches the proposer again, also if it fills a block', () => {
  const { gossip, submit, sentTo } = gossiping()
  const signed = submit(BLOCK_BYTES)
  vi.advanceTimersByTime(LIMITS.gossipWaitMs)
  gossip.spread(signed)
  expect(sentTo(SECOND)).toHaveLength(2)
})

describe('under load', () => {
  const BLOCK_MS = 1_000
  const ofOthers = (count: number) => Array.from({ length: count }, () => ofBytes(BYTES))

  /** The last block had so many transactions of the clients of other members. */
  function loaded(others: number) {
    const all = gossiping()
    all.next.blockMs = BLOCK_MS
    all.execute(ofOthers(others), SECOND)
    const counts = () => [SECOND, THIRD].map((master) => all.sentTo(master).length)
    return { ...all, counts }
  }

  test('[FL6] with all clients at one member, each proposer gets one block, and no transaction goes to two', () => {
    const { burst, execute, counts, sentTo } = loaded(0)
    const waiting = burst(200)
    vi.advanceTimersByTime(BLOCK_MS / 2)
    expect(counts()).toEqual([60, 0])
    execute(waiting.slice(0, 60), THIRD)
    expect(counts()).toEqual([60, 60])
    expect(new Set([...sentTo(SECOND), ...sentTo(THIRD)]).size).toBe(120)
  })

  test.each([
    { others: 30, given: 30 },
    { others: 60, given: 20 },
  ])('[FL6] the proposer gets the room that $others of others have left, or an equal part', ({ others, given }) => {
    const { burst, counts } = loaded(others)
    burst(200)
    expect(counts()).toEqual([given, 0])
  })

  test('[FL6] what a failed proposal had goes to the first proposer of the next height', () => {
    const { burst, execute, mempool, counts } = loaded(0)
    mempool.proposed(burst(10))
    mempool.proposed([])
    execute([], THIRD)
    expect(counts()).toEqual([10, 10])
  })

  test('[FL6] what the block of this master could not take goes to the next proposer', () => {
    const { burst, execute, mempool, counts } = loaded(0)
    execute([], SELF)
    const offered = burst(10)
    mempool.proposed(offered)
    execute(offered.slice(0, 4), SECOND, true)
    expect(counts()).toEqual([6, 0])
  })

  test('[FL6 LE32] a flood of one key does not keep the transaction of another key from the next proposer', () => {
    const { burst, submit, execute, sentTo } = loaded(0)
    burst(200)
    const { bytes } = submit(100, 'another key')
    execute([], THIRD)
    expect(sentTo(THIRD)).toContain(bytes)
  })

  test('[FL6 LE32] a transaction that is larger than the room leaves it to those of other keys', () => {
    const { submit, execute, sentTo } = loaded(0)
    const large = submit(BLOCK_BYTES + 1)
    const small = submit(100, 'another key')
    execute([], THIRD)
    expect(sentTo(THIRD)).toEqual([large.bytes, small.bytes])
  })

  test('[FL6] a burst on a narrow link stays with its cluster while a small transaction starts the other proposers', () => {
    const { submit, execute, sentTo } = loaded(0)
    execute([], SELF)
    const burst = [submit(BLOCK_BYTES / 2), submit(BLOCK_BYTES / 2), submit(100)]
    const small = submit(101, 'another key')
    execute([], THIRD)
    vi.advanceTimersByTime(2 * BLOCK_MS)
    expect([sentTo(THIRD), sentTo(SECOND)]).toEqual([[small.bytes], [small.bytes]])
    execute([small], SECOND)
    expect(sentTo(SECOND)).toContain(burst[0]!.bytes)
  })

  test('[FL6 MB21] a master without turns of its own keeps no burst back', () => {
    const { submit, execute, sentTo, next } = loaded(0)
    next.hasTurns = false
    const [first] = [submit(BLOCK_BYTES / 2), submit(BLOCK_BYTES / 2), submit(100, 'another key')]
    execute([], THIRD)
    expect(sentTo(THIRD)).toContain(first.bytes)
  })

  test('[FL6] a burst does not wait for a small transaction that has left the mempool without a block', () => {
    const { submit, sentTo, mempool } = loaded(0)
    const [small, first] = [submit(100, 'another key'), submit(BLOCK_BYTES / 2), submit(BLOCK_BYTES / 2)]
    vi.advanceTimersByTime(2 * BLOCK_MS)
    mempool.remove([small.id])
    vi.advanceTimersByTime(LIMITS.spreadAfterMs)
    expect(sentTo(THIRD)).toContain(first.bytes)
  })

  test('[FL6] all masters get such a burst after a rotation without a block of its cluster', () => {
    const { submit, execute, sentTo } = loaded(0)
    execute([], SELF)
    const [first] = [submit(BLOCK_BYTES / 2), submit(BLOCK_BYTES / 2), submit(100, 'another key')]
    for (const _ of [1, 2, 3, 4]) execute([], SECOND)
    expect(sentTo(THIRD)).toContain(first.bytes)
  })

  test('[FL6] when no block comes in time, all masters get an equal part of a block, and no more', () => {
    const { burst, counts } = loaded(60)
    burst(200)
    vi.advanceTimersByTime(10 * BLOCK_MS)
    expect(counts()).toEqual([20, 20])
  })

  test('[FL6] all masters get what has waited a whole rotation in which no block of this cluster was decided', () => {
    const { burst, execute, counts } = loaded(60)
    burst(100)
    for (const _ of [1, 2, 3]) execute(ofOthers(60), SELF)
    expect(counts()).toEqual([20, 0])
    execute(ofOthers(60), SELF)
    expect(counts()).toEqual([20, 20])
    for (const _ of [1, 2, 3, 4]) execute(ofOthers(60), SELF)
    expect(counts()).toEqual([100, 100])
  })

  test('[FL6] a long queue that moves with the blocks of this cluster does not go to all masters', () => {
    const { burst, execute, counts } = loaded(60)
    const waiting = [...burst(600)]
    for (let rotation = 0; rotation < 5; rotation++) {
      execute(ofOthers(60), THIRD)
      execute(ofOthers(60), SELF)
      execute(waiting.splice(0, 60), SECOND, true)
    }
    expect(counts()).toEqual([6 * 20, 5 * 20])
  })

  test.each(['found no room', 'lost its link'])('[FL6] what has %s is sent again in a later turn', (fate) => {
    const { gossip, burst, execute, full, counts } = loaded(0)
    if (fate === 'found no room') full.add(SECOND)
    burst(10)
    execute([], SELF)
    vi.advanceTimersByTime(BLOCK_MS / 2)
    execute([], SELF)
    vi.advanceTimersByTime(BLOCK_MS / 2 + 20)
    full.clear()
    if (fate === 'lost its link') gossip.forget(SECOND)
    const [before] = counts()
    execute([], SECOND)
    expect(counts()).toEqual([before! + 10, 0])
  })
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
