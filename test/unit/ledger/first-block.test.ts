import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { admitTransaction } from '@baton/shared/core/chain/blocks/admit-transaction'
import { transactionNotHere, writeHistoryPlace } from '@baton/shared/core/chain/state/first-block'
import { expect, test } from 'vitest'
import { answerQuery } from '../../support/whole-forms.ts'
import { ALICE, APPLICATION, bundle, Ledger, put, signed } from './ledger-network.ts'

/** The state of this height is the first that has dropped ids: those of block 1. */
const FORGETS = LIMITS.transactionHeights + 2

function tookStateOf({ store }: Ledger, height: number): void {
  store.apply([writeHistoryPlace({ next: 1 as Height, changed: 0 as Height, end: (height + 1) as Height })])
}

test('[HI4] a transaction or version before the first block is not here, and a later one is', () => {
  const ledger = new Ledger()
  const [early, late] = [signed(ALICE, put('old', 'v')), signed(ALICE, put('new', 'v'))]
  ledger.run(early)
  ledger.run(late)
  tookStateOf(ledger, 1)
  expect(transactionNotHere(ledger.store, early.id)?.details).toEqual({ state: 'decided', height: 1, first: 2 })
  expect(transactionNotHere(ledger.store, late.id)).toBeNull()
  const history = (key: string) => answerQuery(ledger.chain, `history/${key}`, ledger.context)
  expect(() => history('old')).toThrow(expect.objectContaining({ code: 'NOT_HERE' }))
  expect(history('new')).toMatchObject({ value: { value: { versions: [{ version: 1 }], next: null } } })
})

test('[HI4] a node calls a transaction unknown, or only expired, while its state has all ids', () => {
  const ledger = new Ledger(undefined, undefined, 2)
  const expired = bundle(ALICE, [{ kind: 'put', key: 'k', value: 'v' }])
  const said = (tip: number) => {
    const height = tip as Height
    const chain = { ...ledger.chain, tip: { ...ledger.chain.tip, height } }
    const reader = Object.assign(ledger.store, { tip: () => height })
    return [transactionNotHere(reader, sha256()), admitTransaction(sha256, chain, expired, reader, APPLICATION)]
  }
  tookStateOf(ledger, 1)
  expect(said(FORGETS - 1)).toMatchObject([null, { why: expect.stringMatching(/^EXPIRED: [^.]*$/) }])
  expect(said(FORGETS)).toMatchObject([
    { details: { state: 'unknown' } },
    { why: expect.stringMatching(/^EXPIRED: .* It may have been executed/) },
  ])
})
