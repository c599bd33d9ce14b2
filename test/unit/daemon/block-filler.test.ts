import type { Hash, Height, Ms, Round } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { SignedTransaction } from '@baton/shared/core/chain/types'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { BlockFiller } from '../../../node-runtime/src/daemon/chain/transactions/block-filler.ts'
import { Mempool } from '../../../node-runtime/src/daemon/chain/transactions/mempool.ts'

const PROPOSE_MS = 300 as Ms
const FIRST = 0 as Round

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

/** A proposer with its mempool. Each block takes all waiting transactions. */
class Proposer {
  readonly mempool = new Mempool()
  readonly filler = new BlockFiller(this.mempool, () => PROPOSE_MS)
  readonly blocks: { readonly size: number; readonly afterMs: number }[] = []
  #count = 0

  arrives(bytes = 250): void {
    const id = String(this.#count++) as Hash
    this.mempool.add({ id, bytes: new Uint8Array(bytes), transaction: {} } as SignedTransaction)
    this.filler.arrived()
  }

  propose(round = FIRST): void {
    const { oldestSince } = this.mempool
    this.filler.fill(round, () => {
      const ids = this.mempool.next(1 as Height).map(({ id }) => id)
      this.blocks.push({ size: ids.length, afterMs: performance.now() - (oldestSince ?? performance.now()) })
      this.mempool.remove(ids)
    })
  }

  /** A transaction every `everyMs`, each proposed at once if no other proposal waits. */
  load(everyMs: number, count: number): void {
    for (let sent = 0; sent < count; sent++) {
      const isFirst = this.mempool.size === 0
      this.arrives()
      if (isFirst) this.propose()
      vi.advanceTimersByTime(everyMs)
    }
  }

  /** Clients that each send the next transaction when a block has answered the last one. */
  answeredClients(clients: number, blocks: number): void {
    for (let block = 0; block < blocks; block++) {
      for (let client = 0; client < clients; client++) this.arrives()
      this.propose()
      vi.advanceTimersByTime(LIMITS.gatherMs)
    }
  }
}

/** A proposal that waits for more transactions, after `before` blocks. */
function waitingProposal(): { readonly proposer: Proposer; readonly before: number } {
  const proposer = new Proposer()
  proposer.load(50, 200)
  vi.advanceTimersByTime(1_000)
  const before = proposer.blocks.length
  proposer.arrives()
  proposer.propose()
  expect(proposer.blocks).toHaveLength(before)
  return { proposer, before }
}

test('transactions that come often share blocks, and none waits longer than the limit', () => {
  const proposer = new Proposer()
  proposer.load(50, 200)
  const later = proposer.blocks.slice(20)
  expect(later.length).toBeGreaterThan(50)
  for (const { size, afterMs } of later) expect([size, afterMs]).toEqual([2, LIMITS.gatherMs])
})

test('a block with enough bytes is proposed at once', () => {
  const { proposer, before } = waitingProposal()
  vi.advanceTimersByTime(10)
  expect(proposer.blocks).toHaveLength(before)
  proposer.arrives(LIMITS.gatheredBytes)
  proposer.arrives(LIMITS.gatheredBytes)
  proposer.propose()
  expect(proposer.blocks.slice(before)).toEqual([
    { size: 2, afterMs: 10 },
    { size: 1, afterMs: 0 },
  ])
})

test('rare transactions, and clients that wait for their answers, are proposed at once but for a rare try', () => {
  const rare = new Proposer()
  rare.load(1_000, 100)
  const one = new Proposer()
  one.answeredClients(1, 100)
  const five = new Proposer()
  five.answeredClients(5, 100)
  for (const { blocks } of [rare, one, five]) {
    expect(blocks).toHaveLength(100)
    expect(blocks.filter(({ afterMs }) => afterMs > 0)).toHaveLength(2)
  }
})

test('only a proposal of round 0 waits, and a later round ends the wait without a proposal', () => {
  const { proposer, before } = waitingProposal()
  proposer.propose(1 as Round)
  vi.advanceTimersByTime(1_000)
  expect(proposer.blocks.slice(before)).toEqual([{ size: 1, afterMs: 0 }])
})

test('the wait is a small part of the propose timeout that is in force', () => {
  const proposer = new Proposer()
  let proposeMs = PROPOSE_MS
  const hasty = new BlockFiller(proposer.mempool, () => proposeMs)
  proposeMs = 50 as Ms
  let proposed = 0
  for (let block = 0; block < 100; block++) {
    proposer.arrives()
    hasty.fill(FIRST, () => proposed++)
    vi.advanceTimersByTime(10)
    expect(proposed).toBe(block + 1)
    proposer.mempool.remove(proposer.mempool.next(1 as Height).map(({ id }) => id))
  }
})

test('[EL1] after a node was lost, no proposal waits for a while, so that its cluster soon votes again', () => {
  const { proposer, before } = waitingProposal()
  proposer.filler.hurry()
  expect(proposer.blocks.length).toBe(before + 1)
  proposer.load(50, 20)
  expect(new Set(proposer.blocks.slice(before).map(({ afterMs }) => afterMs))).toEqual(new Set([0]))
  proposer.load(50, 200)
  expect(proposer.blocks.at(-1)!.afterMs).toBe(LIMITS.gatherMs)
})
