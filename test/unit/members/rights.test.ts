/** What newcomers, former members and replaced owner keys can do on the ledger. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height, PublicKey } from '@baton/shared/base/ids'
import { admitTransaction } from '@baton/shared/core/chain/blocks/admit-transaction'
import { rulesAt } from '@baton/shared/core/chain/execution/rules-votes'
import type { Motion } from '@baton/shared/formats/members/change'
import { memberIn } from '@baton/shared/formats/members/member-list'
import { expect, test } from 'vitest'
import { ALICE, BOB, CAROL, mint, signed } from '../ledger/ledger-network.ts'
import { ADMIT, C1, C2, C4, C5, Consortium, codeOf, ejection, O1, O2, O3, O4, O5 } from './consortium.ts'

const mints = (ledger: Consortium, key: PublicKey) => codeOf(ledger.block(signed(key, mint(ALICE, 1)))[0]!) === 'ok'
const put = (key: string, value = 'v') => ({ kind: 'put', key, value }) as const
const UNITS = { kind: 'set', setting: 'units', value: 1_000 } as const

test('[MB7] an observer has no rights, and a new voter has all: also if another member has admitted and frozen its key', () => {
  const observing = new Consortium()
  observing.change(ADMIT)
  expect(mints(observing, O5)).toBe(false)
  expect(observing.together([O1, O2, O5], UNITS)).toBe(false)
  expect(codeOf(observing.send(ALICE, put('c5/taken')))).toBe('NOT_AUTHORIZED')

  const ledger = new Consortium()
  ledger.send(O1, { kind: 'admit', member: C1, key: O5, agent: true }, { kind: 'freeze', key: O5 })
  ledger.join()
  expect(mints(ledger, O5)).toBe(true)
  expect(ledger.query(`key/${O5}`)).toEqual([{ member: C5, agent: true }])
  expect(codeOf(ledger.send(O5, { kind: 'asset', asset: 'c5/eur', limit: 9 }, put('c5/own')))).toBe('ok')
  expect([ledger.together([O2, O3, O5], UNITS), ledger.together([O2, O3, O4, O5], UNITS)]).toEqual([false, true])
  expect(codeOf(ledger.send(O5, { kind: 'replace-minter', to: BOB }))).toBe('ok')
  expect([mints(ledger, O5), mints(ledger, BOB)]).toEqual([false, true])
})

test('[MB7] a former member does not mint, admit, issue or count among most members, and its clients are unknown keys', () => {
  const ledger = new Consortium()
  ledger.join()
  ledger.send(O4, { kind: 'admit', member: C4, key: BOB, agent: true }, { kind: 'replace-minter', to: CAROL })
  ledger.send(
    BOB,
    { kind: 'asset', asset: 'c4/eur', limit: 9 },
    { kind: 'issue', asset: 'c4/eur', to: ALICE, amount: 5 },
  )
  const open = ledger.send(BOB, { kind: 'propose', actions: [UNITS], until: 1_000 as Height })
  ledger.sign(ejection(C4), O1, O2, O3, O5)
  expect(mints(ledger, CAROL)).toBe(true)

  expect([mints(ledger, CAROL), mints(ledger, O4)]).toEqual([false, false])
  expect([ledger.query(`key/${BOB}`), ledger.query(`key/${CAROL}`)]).toEqual([[], []])
  for (const key of [BOB, CAROL]) {
    expect(codeOf(ledger.send(key, { kind: 'admit', member: C4, key: ALICE, agent: true }))).toBe('NOT_AUTHORIZED')
    expect(codeOf(ledger.send(key, { kind: 'issue', asset: 'c4/eur', to: key, amount: 1 }))).toBe('NOT_AUTHORIZED')
  }
  expect(codeOf(ledger.send(CAROL, { kind: 'replace-minter', to: ALICE }))).toBe('NOT_A_MINTER')
  expect(codeOf(ledger.sign(ejection(C1), CAROL))).toBe('NO_NEW_SIGNATURE')
  const approvals = [CAROL, O1, O2, O3].map((key) => ledger.send(key, { kind: 'approve', proposal: open.id }))
  expect(approvals).toMatchObject([false, false, false, true].map((executed) => ({ data: { executed } })))

  const held = [
    { kind: 'pay', asset: 'c4/eur', to: BOB, amount: 2 },
    { kind: 'redeem', asset: 'c4/eur', amount: 3 },
  ] as const
  expect(codeOf(ledger.send(ALICE, ...held))).toBe('ok')
  expect(ledger.together([O1, O2, O3], { kind: 'set', setting: 'unknown-keys', value: 0 })).toBe(true)
  expect(codeOf(ledger.send(BOB, put('any')))).toBe('UNKNOWN_KEY')
})

test('[MB7] most members sign for a former member as a writer, and can give its namespace to another', () => {
  const ledger = new Consortium()
  const writers = { parties: [`member:${C1}`, `member:${C4}`], threshold: 2 } as const
  ledger.send(O4, put('c4/deed'), { kind: 'give', key: 'c4/deed', writers }, put('c4/own'))
  expect(ledger.together([O1, O2, O3], put('c4/deed'))).toBe(false)
  ledger.join()
  ledger.change(ejection(C4))
  expect(ledger.together([O1, O4], put('c4/deed'))).toBe(false)
  expect(ledger.together([O2, O3, O5], put('c4/deed'))).toBe(false)
  expect(ledger.together([O1, O2, O3], put('c4/deed'))).toBe(true)
  expect(codeOf(ledger.send(O4, put('c4/own')))).toBe('ok')
  expect(codeOf(ledger.send(O4, { kind: 'give', key: 'c4/own', writers }))).toBe('UNKNOWN_MEMBER')
  expect([O4, O2].map((key) => codeOf(ledger.send(key, put('c4/new'))))).toEqual(['NOT_AUTHORIZED', 'NOT_AUTHORIZED'])
  const takeOver = { kind: 'reserve', namespace: 'c4', member: C2 } as const
  expect([ledger.together([O2], takeOver), ledger.together([O1, O2, O3], takeOver)]).toEqual([false, true])
  expect(codeOf(ledger.send(O2, put('c4/new')))).toBe('ok')
})

test('[MB7, LE19] votes on rules count among the voters of their height, also after a start', () => {
  const ledger = new Consortium()
  const vote = (key: PublicKey, member: string) => ledger.send(key, put(`rules/4/${member}`, '900'))
  const version = () => rulesAt(ledger.reloaded().votes, 900 as Height)
  vote(O4, 'c4')
  ledger.join()
  vote(O1, 'c1')
  vote(O2, 'c2')
  expect(version()).toBe(3)
  ledger.change(ejection(C4))
  expect(version()).toBe(3)
  vote(O5, 'c5')
  expect(version()).toBe(4)
})

const CLAIM: Motion = { kind: 'claim-owner', cluster: C4, key: CAROL, windowMs: 5_000 }
const take = (ledger: Consortium, key: PublicKey) => codeOf(ledger.send(key, { kind: 'replace-owner', cluster: C4 }))

test('[MB8] most of the other owners replace a lost key, when the waiting time is over', () => {
  const ledger = new Consortium()
  ledger.join()
  ledger.send(O4, { kind: 'replace-minter', to: BOB })
  expect(ledger.sign(CLAIM, O1, O2, BOB)).toMatchObject({ data: { signers: [C1, C2], executed: false } })
  expect(ledger.sign(CLAIM, O3)).toMatchObject({ data: { executed: true } })
  ledger.block()
  ledger.time += ledger.set.policy.ownerKeyWaitMs - 1
  expect(ledger.admission(CAROL, { kind: 'replace-owner', cluster: C4 }).ok).toBe(false)
  expect([take(ledger, CAROL), mints(ledger, CAROL), mints(ledger, BOB)]).toEqual(['CHANGE_REFUSED', false, true])
  ledger.time += 1
  expect([take(ledger, O1), take(ledger, CAROL)]).toEqual(['NOT_AUTHORIZED', 'ok'])
  ledger.block()
  expect(memberIn(ledger.set, C4)).toMatchObject({
    ownerKeys: [O4, CAROL],
    claim: null,
    replacements: [{ key: CAROL, until: ledger.time + 5_000 }],
  })
  expect([CAROL, BOB, O4].map((key) => mints(ledger, key))).toEqual([true, false, false])
  expect([ledger.query(`key/${CAROL}`), ledger.query(`key/${BOB}`)]).toEqual([[{ member: C4, agent: true }], []])
  expect(ledger.sign(ejection(C1), BOB, CAROL)).toMatchObject({ data: { signers: [C4] } })
  expect(codeOf(ledger.send(CAROL, { kind: 'replace-minter', to: BOB }))).toBe('KNOWN_MINTER')
})

test('[MB8] the old key, and no other, ends the claim at any time before the replacement', () => {
  const ledger = new Consortium()
  ledger.change(CLAIM)
  ledger.change(ADMIT)
  ledger.time += 2 * ledger.set.policy.ownerKeyWaitMs
  const object = (key: PublicKey) => codeOf(ledger.send(key, { kind: 'keep-owner', cluster: C4 }))
  expect([object(O1), object(CAROL), object(O4)]).toEqual(['NOT_AUTHORIZED', 'NOT_AUTHORIZED', 'ok'])
  ledger.block()
  expect([take(ledger, CAROL), mints(ledger, O4)]).toEqual(['CHANGE_REFUSED', true])
  ledger.change(CLAIM)
  expect(take(ledger, CAROL)).toBe('CHANGE_REFUSED')
})

test('[MB7] admission tells a former member why its key does not mint, and the receipt keeps its released text', () => {
  const ledger = new Consortium()
  ledger.join()
  ledger.sign(ejection(C4), O1, O2, O3, O5)
  ledger.block()
  const admit = (key: PublicKey) =>
    admitTransaction(sha256, ledger.chain, signed(key, mint(ALICE, 1)), ledger.store, ledger.context.application)
  const why = 'only owner keys of the genesis mint, or the keys that took their place'
  expect(admit(O4)).toMatchObject({ why: expect.stringMatching(/^NOT_A_MINTER: .* was ejected/) })
  expect(admit(BOB)).toMatchObject({ why: `NOT_A_MINTER: ${why}` })
  expect(ledger.send(O4, { kind: 'replace-minter', to: BOB })).toMatchObject({
    code: 'NOT_A_MINTER',
    why: expect.stringContaining(why),
  })
})
