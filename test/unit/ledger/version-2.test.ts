/** Version 2 of the rules on a chain: from genesis on, and from a height on. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Hash, Height, PublicKey } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { admitTransaction } from '@baton/shared/core/chain/blocks/admit-transaction'
import { validateBlock } from '@baton/shared/core/chain/blocks/validate-block'
import { encodeReceipt } from '@baton/shared/core/chain/codec/receipt'
import { isSelfContained } from '@baton/shared/core/chain/execution/earlier-records'
import { idChanges, idsKey } from '@baton/shared/core/chain/execution/executed-ids'
import { queryView } from '@baton/shared/core/chain/proofs/queries'
import type { SignedTransaction } from '@baton/shared/core/chain/types'
import { RecordsAndTransfers } from '@baton/shared/core/ledger/built-in/records-and-transfers'
import { readOwnedRecord } from '@baton/shared/core/ledger/owned/owned-records'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { seedOr } from '../../checks/seed.ts'
import { ALICE, BOB, bundle, CAROL, CLUSTERS, Ledger, OWNERS, put, replaceMinter, signed } from './ledger-network.ts'

const clusters = CLUSTERS.map((cluster, i) => ({ cluster, ownerKeys: [OWNERS[i]!] })) as never
const application = new RecordsAndTransfers({ clusters })
const network = (rules: 1 | 2) =>
  new Ledger(rules === 2 ? new RecordsAndTransfers({ clusters, rules }) : application, undefined, rules)
const write = (key: string, value = '') => ({ kind: 'put', key, value }) as const
const admit = (ledger: Ledger, transaction: SignedTransaction) =>
  admitTransaction(sha256, ledger.chain, transaction, ledger.store, application)

test('[LE9] a transaction of format 2 is valid only under version 2, in its own network, and up to its last height', () => {
  const ledger = network(2)
  const right = bundle(ALICE, [write('a'), write('b')])
  const other = bundle(ALICE, [write('c')], { genesis: 'cd'.repeat(32) as Hash })
  const [late, long] = [0, LIMITS.transactionHeights + 2].map((until) => bundle(ALICE, [write('c')], { until }))
  expect(admit(ledger, right)).toEqual({ ok: true, kind: 'new' })
  expect(admit(ledger, other)).toMatchObject({ code: 'TRANSACTION_NETWORK' })
  expect(admit(ledger, late!)).toMatchObject({ code: 'TRANSACTION_REJECTED', why: expect.stringMatching(/^EXPIRED/) })
  expect(admit(ledger, long!)).toMatchObject({ code: 'TRANSACTION_REJECTED', why: expect.stringMatching(/^TOO_LONG/) })
  expect(admit(network(1), right)).toMatchObject({ why: expect.stringMatching(/^NOT_YET/) })
  expect(ledger.propose([other, late!, long!, right]).transactions).toEqual([right])
  for (const wrong of [other, late!, long!]) {
    const proposed = { ...ledger.propose([right]), transactions: [wrong] }
    expect(validateBlock(ledger.chain, proposed, ledger.context)).toMatchObject({ ok: false, fault: 'transactions' })
  }
  expect(ledger.run(right).receipts[0]).toMatchObject({ ok: true, data: [{ version: 1 }, { version: 1 }] })
})

test('[LE4] under version 2, a repeated transaction gets a receipt of its own, which every node can compute', () => {
  const ledger = network(2)
  const once = signed(ALICE, put('a', '1'))
  ledger.run(once)
  const { receipts } = ledger.execute(ledger.blockOf([once]))
  expect(receipts).toMatchObject([{ height: 2, ok: false, code: 'REPEATED' }])
  expect(admit(ledger, once)).toMatchObject({ kind: 'executed', receipt: { height: 1, ok: true } })
})

test('[LE4] the ids of executed transactions are in the state, those of format 2 until their last height is over', () => {
  const ledger = network(2)
  const [old, recent] = [signed(ALICE, put('a', '1')), bundle(BOB, [write('b')])]
  ledger.run(old, recent)
  const past = (LIMITS.transactionHeights + 2) as Height
  const bytes = (transaction: SignedTransaction) => Buffer.from(transaction.id, 'hex')
  expect(Buffer.from(ledger.store.stateValue(idsKey(1 as Height))!).includes(bytes(recent))).toBe(true)
  expect(idChanges((past - 1) as Height, [], ledger.store)).toEqual([])
  const [[key, kept]] = idChanges(past, [], ledger.store) as [[string, Uint8Array]]
  expect(key).toBe(idsKey(1 as Height))
  expect([old, recent].map((one) => Buffer.from(kept).includes(bytes(one)))).toEqual([true, false])
})

const START = 14
const voters = OWNERS.map((owner, i) => signed(owner, put(`rules/2/${CLUSTERS[i]}`, String(START))))
const senders = fc.constantFrom(ALICE, BOB, CAROL)
const keys = fc.constantFrom('a', 'b', 'ü/1', 'c/2', 'd')
const earlier = fc.array(fc.array(fc.tuple(senders, keys), { maxLength: 4 }), { minLength: 8, maxLength: 8 })

test('[LE14, LE19] version 2 begins at its height on a living chain: each record belongs to its creator, on nodes that were upgraded at any time', async () => {
  await fc.assert(
    fc.property(earlier, fc.nat({ max: START - 1 }), (chain, upgradedAt) => {
      const [ledger, late] = [network(1), network(1)]
      const creators = new Map<string, PublicKey>()
      const run = (...transactions: SignedTransaction[]) => {
        const block = ledger.propose(transactions)
        const executed = ledger.execute(block)
        expect(late.execute(block).result).toBe(executed.result)
        // A program that does not collect anything executes the blocks before the upgrade.
        if (ledger.chain.tip.height === upgradedAt) forget(late)
        return executed.receipts
      }
      for (const writes of chain) {
        for (const [sender, key] of writes) if (!creators.has(key)) creators.set(key, sender)
        run(...writes.map(([sender, key]) => signed(sender, put(key, 'old'))))
      }
      run(...voters)
      run(signed(OWNERS[0]!, replaceMinter(CAROL)))
      while (ledger.chain.tip.height < START - 1) run()
      for (const [key, creator] of creators) {
        const others = [ALICE, BOB, CAROL].filter((one) => one !== creator)
        const [first, second, own] = run(
          ...others.map((other) => bundle(other, [write(key, 'theirs')])),
          signed(creator, put(key, 'mine')),
        )
        expect([first, second]).toMatchObject([{ code: 'NOT_AUTHORIZED' }, { code: 'NOT_AUTHORIZED' }])
        expect(own).toMatchObject({ ok: true })
      }
      const [agent] = run(bundle(CAROL, [{ kind: 'admit', member: CLUSTERS[0]!, key: BOB, agent: false }]))
      expect(agent).toMatchObject({ ok: true })
      for (let more = 0; more < 3; more++) run()
      expect(isSelfContained(ledger.chain, ledger.store)).toBe(true)
      expect(ledger.reloaded().tip).toEqual(late.reloaded().tip)
      const view = queryView(sha256, late.store, late.chain)
      for (const key of creators.keys()) expect(readOwnedRecord(view, key)).toMatchObject({ value: 'mine' })
    }),
    { seed: seedOr(14), numRuns: 60 },
  )
})

/** The disk as a program of release 6bc14a0 would have left it. */
function forget({ disk }: Ledger): void {
  for (const key of [...disk.state.keys()]) {
    if (/^sys\/(found|creator|ids)/.test(key)) disk.state.delete(key)
  }
}

test('[LE14] until a record is written under version 2, its proof shows no writers, and its creator alone may write it', () => {
  const ledger = network(1)
  ledger.run(signed(ALICE, put('a', '1')))
  ledger.run(...voters)
  while (ledger.chain.tip.height < START) ledger.run()
  const value = () => application.query('record/a', queryView(sha256, ledger.store, ledger.chain))
  expect(value()).toMatchObject({ value: { version: 1, value: '1' } })
  expect(ledger.run(signed(BOB, put('a', '2'))).receipts).toMatchObject([{ code: 'NOT_AUTHORIZED' }])
  ledger.run(signed(ALICE, put('a', '2')))
  expect(value()).toMatchObject({ value: { version: 2, writers: { parties: [ALICE], threshold: 1 } } })
})

test('[LE16, LE18, LE19] a living network mints without a limit, and has no quotas, until its members set them under version 2', () => {
  const mint = (amount: number) => signed(OWNERS[0]!, { kind: 'mint', to: ALICE, amount })
  expect(network(2).run(mint(1)).receipts).toMatchObject([{ code: 'ABOVE_LIMIT' }])

  const ledger = network(1)
  ledger.run(mint(60), ...voters)
  while (ledger.chain.tip.height < START) ledger.run()
  expect(ledger.run(mint(70)).receipts).toMatchObject([{ ok: true }])
  const sent = { key: ALICE, format: 1, bytes: 2 ** 40 } as const
  const accepted = () => application.accept(sent, { time: 0 }, queryView(sha256, ledger.store, ledger.chain))
  expect(accepted()).toMatchObject({ ok: true })

  const limits = [
    { kind: 'set', setting: 'units', value: 200 },
    { kind: 'set', setting: 'unknown-bytes', value: 2 ** 39 },
  ] as const
  const proposed = bundle(OWNERS[0]!, [{ kind: 'propose', actions: limits, until: 100 as Height }])
  const approve = { kind: 'approve', proposal: proposed.id } as const
  ledger.run(proposed, ...OWNERS.slice(1, 3).map((owner) => bundle(owner, [approve])))
  expect(ledger.run(mint(71), mint(70)).receipts).toMatchObject([{ code: 'ABOVE_LIMIT' }, { ok: true }])
  expect(accepted()).toMatchObject({ code: 'QUOTA_EXCEEDED' })
})

test('the data of a thousand overwritten records fits into one receipt', () => {
  const data = Array.from({ length: LIMITS.transactionActions }, () => ({ version: 1e6, previous: 'f'.repeat(64) }))
  const receipt = { id: 'f'.repeat(64) as Hash, height: 1e9 as Height, index: 9, ok: true, data } as const
  expect(encodeReceipt(receipt).length).toBeLessThanOrEqual(LIMITS.receiptBytes)
})
