/** Version 3 of the ledger rules on a chain: from genesis on, and from a height on. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height } from '@baton/shared/base/ids'
import { admitTransaction } from '@baton/shared/core/chain/blocks/admit-transaction'
import { validateBlock } from '@baton/shared/core/chain/blocks/validate-block'
import { isSelfContained } from '@baton/shared/core/chain/execution/earlier-records'
import { type RulesVersion, rulesAt, VOTES_KEY } from '@baton/shared/core/chain/execution/rules-votes'
import { queryView } from '@baton/shared/core/chain/proofs/queries'
import type { OwnedAction, PlainAction } from '@baton/shared/core/chain/transactions/actions'
import { RecordsAndTransfers } from '@baton/shared/core/ledger/built-in/records-and-transfers'
import { expect, test } from 'vitest'
import { ALICE, BOB, bundle, CLUSTERS, Ledger, OWNERS, put, signed } from './ledger-network.ts'

const clusters = CLUSTERS.map((cluster, i) => ({ cluster, ownerKeys: [OWNERS[i]!] })) as never
const network = (rules: RulesVersion) =>
  new Ledger(new RecordsAndTransfers({ clusters, rules: rules === 1 ? undefined : rules }), undefined, rules)
const votes = (version: number, height: number) =>
  OWNERS.map((owner, i) => signed(owner, put(`rules/${version}/${CLUSTERS[i]}`, String(height))))

test('[LE19] a network that begins with version 3 has it in its first block, and tells the application', () => {
  const ledger = network(3)
  expect(rulesAt(ledger.chain.votes, 1 as Height)).toBe(3)
  expect(queryView(sha256, ledger.store, ledger.chain).rules).toBe(3)
  ledger.run()
  expect(isSelfContained(ledger.chain, ledger.store)).toBe(true)
})

test.each([
  ['only for 3', { 3: 5 }, [1, 3, 3, 3]],
  ['for 2 and a later 3', { 2: 5, 3: 7 }, [1, 2, 2, 3]],
  ['for both at one height', { 2: 5, 3: 5 }, [1, 3, 3, 3]],
  ['for 3 and a later 2', { 2: 7, 3: 5 }, [1, 3, 3, 3]],
])('[LE19] a network of version 1 that votes %s has all that version 2 prepares', (_, heights, versions) => {
  const ledger = network(1)
  ledger.run(signed(ALICE, put('early', '1')))
  ledger.run(...Object.entries(heights).flatMap(([version, height]) => votes(Number(version), height)))
  expect([4, 5, 6, 7].map((height) => rulesAt(ledger.chain.votes, height as Height))).toEqual(versions)
  ledger.run()
  ledger.run(signed(ALICE, put('late', '1')))
  const writes = [BOB, ALICE].flatMap((key) => ['early', 'late'].map((record) => signed(key, put(record, '2'))))
  expect(ledger.run(...writes).receipts.map(({ ok }) => ok)).toEqual([false, false, true, true])
  expect(ledger.store.stateValue(VOTES_KEY)).not.toBeNull()
  for (let i = 0; i < 3; i++) ledger.run()
  expect(isSelfContained(ledger.chain, ledger.store)).toBe(true)
  expect(ledger.reloaded().tip).toEqual(ledger.chain.tip)
})

const LIMIT: PlainAction = { kind: 'set', setting: 'member-units', value: 1 }
const NEW_PARTS: readonly OwnedAction[] = [LIMIT, { kind: 'propose', actions: [LIMIT], until: 90 as Height }]

test.each(NEW_PARTS)(
  '[LE21] what version 3 adds is in no mempool and no block before its first height: $kind',
  (action) => {
    const ledger = network(2)
    const early = bundle(ALICE, [{ kind: 'put', key: 'a', value: '' }, action])
    const admitted = () => admitTransaction(sha256, ledger.chain, early, ledger.store, ledger.application)
    const judged = () => {
      const proposed = {
        ...ledger.propose([bundle(BOB, [{ kind: 'put', key: 'b', value: '' }])]),
        transactions: [early],
      }
      return validateBlock(ledger.chain, proposed, ledger.context)
    }
    ledger.run(...votes(3, 3))
    expect(admitted()).toMatchObject({
      code: 'TRANSACTION_REJECTED',
      why: expect.stringMatching(/^NOT_YET: .* needs version 3/),
    })
    expect(ledger.propose([early]).transactions).toEqual([])
    expect(judged()).toMatchObject({ ok: false, fault: 'transactions' })
    ledger.run()
    expect(admitted()).toEqual({ ok: true, kind: 'new' })
    expect(ledger.propose([early]).transactions).toEqual([early])
    expect(judged().ok).toBe(true)
  },
)
