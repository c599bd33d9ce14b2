import type { Hash, Height, PublicKey } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { storedState } from '@baton/shared/core/chain/execution/block-state'
import type { PlainAction } from '@baton/shared/core/chain/transactions/actions'
import type { SignedTransaction } from '@baton/shared/core/chain/types'
import { RecordsAndTransfers } from '@baton/shared/core/ledger/built-in/records-and-transfers'
import { ownedDemands } from '@baton/shared/core/ledger/owned/demands'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { Mempool } from '../../../node-runtime/src/daemon/chain/transactions/mempool.ts'
import { seedOr } from '../../checks/seed.ts'
import { ALICE, BOB, bundle, CAROL, CLUSTERS, Ledger, OWNERS, publicKey } from '../ledger/ledger-network.ts'

const genesis = {
  rules: 3,
  clusters: CLUSTERS.map((cluster, i) => ({ cluster, ownerKeys: [OWNERS[i]!] })) as never,
} as const
const [STRANGER, AGENT] = [publicKey(9), publicKey(10)]
const CONDITION: PlainAction = { kind: 'require', key: 'a', version: 0 }

/** Alice is a client of the first member, Bob of the second, Carol of both. */
const ledger = new Ledger(new RecordsAndTransfers(genesis), undefined, 3)
const admit = (member: number, key: PublicKey, agent = false) =>
  bundle(OWNERS[member]!, [{ kind: 'admit', member: CLUSTERS[member]!, key, agent }])
const large = bundle(ALICE, [
  {
    kind: 'propose',
    until: 99 as Height,
    actions: [...Array(499).fill(CONDITION), { kind: 'put', key: 'c3/a', value: '' }],
  },
])
ledger.run(admit(0, ALICE), admit(1, BOB), admit(0, CAROL), admit(1, CAROL), admit(0, AGENT, true), large)
const emptyMempool = () => new Mempool(ownedDemands(genesis, () => storedState(ledger.store, ledger.chain)))

let count = 0
function of(sender: PublicKey, actions = 1, bytes = 100): SignedTransaction {
  const transaction = { sender, until: 99, actions: Array(actions).fill(CONDITION) }
  return { id: `${count++}` as Hash, bytes: new Uint8Array(bytes), transaction } as unknown as SignedTransaction
}

function nextBlock(mempool: Mempool): readonly SignedTransaction[] {
  const block = mempool.next(2 as Height)
  mempool.remove(block.map(({ id }) => id))
  return block
}

test.each([
  ['a stranger', STRANGER],
  ['a client', ALICE],
  ['an agent', AGENT],
])('[LE32] %s that fills the mempool keeps no other share out of it, or out of the next block', (_, flooder) => {
  const mempool = emptyMempool()
  while (mempool.add(of(flooder)) === 'added');
  expect(mempool.size).toBe(LIMITS.mempoolTransactions)
  const others = [STRANGER, ALICE, BOB, CAROL, AGENT, OWNERS[0]!].filter((key) => key !== flooder).map((key) => of(key))
  for (const signed of others) expect(mempool.add(signed)).toBe('added')
  // The trial may end the block early, so they must not come last.
  expect(mempool.next(2 as Height).slice(0, 2 * others.length)).toEqual(expect.arrayContaining(others))
  while (mempool.add(of(BOB)) === 'added');
  expect(mempool.size).toBeLessThan(LIMITS.mempoolTransactions + others.length + LIMITS.shareTransactions)
})

test('[LE32] transactions that each fill a block delay another share by one block', () => {
  const mempool = emptyMempool()
  for (let n = 0; n < 50; n++) mempool.add(of(STRANGER, LIMITS.transactionActions))
  for (const actions of [1, LIMITS.transactionActions, 1]) {
    const signed = of(BOB, actions)
    mempool.add(signed)
    expect([...nextBlock(mempool), ...nextBlock(mempool)].map(({ id }) => id)).toContain(signed.id)
  }
})

test('[LE32] if all transactions fit, they keep the order of their arrival', () => {
  const [mempool, all] = [emptyMempool(), [ALICE, ALICE, ALICE, BOB].map((key) => of(key))]
  for (const signed of all) mempool.add(signed)
  expect(nextBlock(mempool)).toEqual(all)
})

test('[LE32] an approval fills a block as the actions of its proposal do', () => {
  const mempool = emptyMempool()
  for (let n = 0; n < 5; n++) mempool.add(bundle(STRANGER, [{ kind: 'approve', proposal: large.id }]))
  expect(nextBlock(mempool)).toHaveLength(1)
})

test('[LE32] each transaction gets into one block, and those of a key in their order', async () => {
  const sent = fc.tuple(
    fc.constantFrom(STRANGER, ALICE, BOB, CAROL),
    fc.constantFrom(1, 300, 1_000),
    fc.constantFrom(100, 60_000),
  )
  await fc.assert(
    fc.property(fc.array(fc.option(sent, { freq: 6 }), { maxLength: 60, size: 'max' }), (steps) => {
      const mempool = emptyMempool()
      const [added, taken]: [SignedTransaction[], SignedTransaction[]] = [[], []]
      for (const step of steps) {
        if (step === null) taken.push(...nextBlock(mempool))
        else mempool.add(added[added.push(of(...step)) - 1]!)
      }
      while (mempool.size > 0) taken.push(...nextBlock(mempool))
      const byKey = (all: SignedTransaction[]) =>
        Map.groupBy(
          all.map(({ id, transaction }) => [transaction.sender, id]),
          ([key]) => key,
        )
      expect(byKey(taken)).toEqual(byKey(added))
      expect(mempool.bytes).toBe(0)
    }),
    { numRuns: 50, seed: seedOr(32) },
  )
})

test.each([16_000, 32_000])(
  '[LE32] in blocks of %i bytes, a burst of one key delays another key of its share by one block at most, and still gets half of the blocks',
  (bytesMost) => {
    const mempool = emptyMempool()
    const burst = Array.from({ length: 20 }, () => of(STRANGER, 1, 30_000))
    for (const signed of burst) mempool.add(signed)
    let before: SignedTransaction | undefined
    for (let blocks = 0; blocks < 2 * burst.length; blocks++) {
      const small = of(publicKey(100 + blocks))
      mempool.add(small)
      mempool.remove(mempool.next(2 as Height, bytesMost).map(({ id }) => id))
      if (before !== undefined) expect(mempool.get(before.id)).toBeUndefined()
      before = small
    }
    expect(burst.filter(({ id }) => mempool.get(id))).toEqual([])
  },
)

test('[LE32] small transactions of ever new keys keep none waiting that fills a block', () => {
  const mempool = emptyMempool()
  const large = Array.from({ length: 3 }, () => of(STRANGER, LIMITS.transactionActions))
  for (const signed of large) mempool.add(signed)
  for (let blocks = 0; blocks < 2 * large.length; blocks++) {
    mempool.add(of(publicKey(100 + blocks)))
    nextBlock(mempool)
  }
  expect(large.filter(({ id }) => mempool.get(id))).toEqual([])
})

test('[LE32] keys that fill every block with one transaction each keep no second transaction of another key waiting', () => {
  const mempool = emptyMempool()
  const own = Array.from({ length: 3 }, () => of(STRANGER))
  for (const signed of own) mempool.add(signed)
  let keys = 0
  for (let blocks = 0; blocks < 4 * own.length; blocks++) {
    while (mempool.size < 20) mempool.add(of(publicKey(100 + keys++)))
    mempool.remove(mempool.next(2 as Height, 1_000).map(({ id }) => id))
  }
  expect(own.filter(({ id }) => mempool.get(id)).length).toBe(0)
})

test('[LE32] another key does not wait for a burst whose end was in the block of another proposer', () => {
  const mempool = emptyMempool()
  const burst = Array.from({ length: 20 }, () => of(STRANGER, 1, 30_000))
  for (const signed of burst) mempool.add(signed)
  mempool.remove(burst.slice(-5).map(({ id }) => id))
  const small = of(publicKey(100))
  mempool.add(small)
  expect(mempool.next(2 as Height, 32_000).map(({ id }) => id)).toEqual([burst[0]!.id, small.id])
})
