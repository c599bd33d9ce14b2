import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { merkleRoot } from '@baton/shared/base/merkle/merkle'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { holdReaders } from '../../../node-runtime/src/daemon/status/held-readers.ts'

const NEXT = 8 as Height

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

function nodeWith(receipts: string) {
  const [enqueue, on] = [vi.fn(), vi.fn()]
  const state = () => ({ chain: { tip: { height: NEXT - 1, parts: { receipts } } } }) as never
  const awaitBlock = holdReaders({ state, enqueue, on })
  return { awaitBlock, enqueue, execute: () => on.mock.calls[0]![1]({ kind: 'executed' }) }
}

test('[LE33] a thousand readers are one input of the machine, and the block releases them all', async () => {
  const { awaitBlock, enqueue, execute } = nodeWith('of transactions')
  const released = vi.fn()
  const all = Array.from({ length: 1_000 }, () => awaitBlock(NEXT).then(released))
  await vi.advanceTimersByTimeAsync(LIMITS.readerHoldMs - 1)
  expect(released).not.toHaveBeenCalled()
  expect(enqueue.mock.calls).toEqual([[{ kind: 'reader', height: NEXT }]])
  execute()
  await Promise.all(all)
})

test('[LE33] without a block the wait ends, and the next reader asks again', async () => {
  const { awaitBlock, enqueue } = nodeWith('of transactions')
  await Promise.all([awaitBlock(NEXT), vi.advanceTimersByTimeAsync(LIMITS.readerHoldMs)])
  void awaitBlock(NEXT)
  expect(enqueue).toHaveBeenCalledTimes(2)
})

test('[LE33] after an empty block, nobody is held', async () => {
  const { awaitBlock, enqueue } = nodeWith(merkleRoot(sha256, []))
  await awaitBlock(NEXT)
  expect(enqueue).not.toHaveBeenCalled()
})
