import type { SignedTransaction } from '@baton/shared/core/ledger/types'
import type { NodeId } from '@baton/shared/ids'
import { LIMITS } from '@baton/shared/limits'
import { expect, onTestFinished, test } from 'vitest'
import { Gossip } from '../../../node-runtime/src/daemon/transactions/gossip.ts'

const MASTERS = ['c2-a', 'c3-a'] as NodeId[]
const ofBytes = (length: number) => ({ bytes: new Uint8Array(length) }) as SignedTransaction

function gossiping() {
  const frames: string[] = []
  const gossip = new Gossip(
    () => MASTERS,
    (to, message) => frames.push(`${to}: ${message.t === 'transactions' && message.transactions.length}`),
  )
  onTestFinished(() => gossip.stop())
  return { gossip, frames }
}

test('the first transaction leaves at once, and those right after it share a frame', async () => {
  const { gossip, frames } = gossiping()
  for (let i = 0; i < 4; i++) gossip.spread(ofBytes(100))
  expect(frames).toEqual(['c2-a,c3-a: 1'])
  await expect.poll(() => frames).toEqual(['c2-a,c3-a: 1', 'c2-a,c3-a: 3'])
})

test('only a master is offered waiting transactions: a few small ones, or one of any size', () => {
  const { gossip, frames } = gossiping()
  const many = (bytes: number) => Array.from({ length: 10 }, () => ofBytes(bytes))
  gossip.offer('c2-b' as NodeId, many(100))
  gossip.offer(MASTERS[0]!, [])
  gossip.offer(MASTERS[0]!, many(LIMITS.offeredBytes / 4))
  gossip.offer(MASTERS[1]!, many(LIMITS.transactionBytes))
  expect(frames).toEqual(['c2-a: 4', 'c3-a: 1'])
})
