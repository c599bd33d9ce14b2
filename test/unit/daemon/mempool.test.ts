import type { Hash, Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { SignedTransaction } from '@baton/shared/core/chain/types'
import { expect, test } from 'vitest'
import { Mempool } from '../../../node-runtime/src/daemon/chain/transactions/mempool.ts'
import { weightOf } from '../../../node-runtime/src/platform/memory-budget.ts'

function filled(count: number, bytes: number): Mempool {
  const mempool = new Mempool()
  for (let n = 0; n < count; n++) {
    mempool.add({ id: String(n) as Hash, bytes: new Uint8Array(bytes), transaction: {} } as SignedTransaction)
  }
  return mempool
}

test('[LE9] a block takes the oldest transactions, limited in number and bytes', () => {
  const many = filled(LIMITS.proposedTransactions + 5, 1)
  expect(many.next(1 as Height).map(({ id }) => id)).toEqual(
    Array.from({ length: LIMITS.proposedTransactions }, (_, n) => `${n}`),
  )
  const large = filled(100, LIMITS.transactionBytes)
  expect(large.next(1 as Height)).toHaveLength(LIMITS.proposedBytes / LIMITS.transactionBytes)
  large.remove(large.next(1 as Height).map(({ id }) => id))
  expect(large.next(1 as Height)[0]?.id).toBe(String(LIMITS.proposedBytes / LIMITS.transactionBytes))
  expect(filled(3, 10).next(1 as Height)).toHaveLength(3)
})

test('[LE9] a block takes as many actions as single transactions, and at least one transaction', () => {
  const mempool = new Mempool()
  const bundles = [LIMITS.transactionActions, 400, 400, 400].map((count, at) => {
    const transaction = { actions: Array(count).fill({ kind: 'put' }), until: 9 }
    return { id: `${at}` as Hash, bytes: new Uint8Array(10), transaction } as unknown as SignedTransaction
  })
  for (const signed of bundles) mempool.add(signed)
  expect(mempool.next(1 as Height).map(({ id }) => id)).toEqual(['0'])
  mempool.remove(['0' as Hash])
  expect(mempool.next(1 as Height).map(({ id }) => id)).toEqual(['1', '2'])
})

test('[LE9] a transaction leaves the mempool when its last height is over', () => {
  const mempool = filled(2, 10)
  const transaction = { actions: [], until: 7 }
  mempool.add({ id: 'x' as Hash, bytes: new Uint8Array(10), transaction } as unknown as SignedTransaction)
  expect(mempool.next(7 as Height)).toHaveLength(3)
  expect(mempool.next(8 as Height)).toHaveLength(2)
  expect(mempool.size).toBe(2)
})

test('[LM6] a mempool is full when its transactions weigh its share, and has room again after a block', () => {
  const mempool = new Mempool(undefined, 10 * weightOf(LIMITS.transactionBytes))
  const large = (n: number) =>
    ({ id: `${n}` as Hash, bytes: new Uint8Array(LIMITS.transactionBytes), transaction: {} }) as SignedTransaction
  expect(Array.from({ length: 11 }, (_, n) => mempool.add(large(n)))).toEqual([...Array(10).fill('added'), 'full'])
  mempool.remove(['0' as Hash])
  expect(mempool.add(large(10))).toBe('added')
})
