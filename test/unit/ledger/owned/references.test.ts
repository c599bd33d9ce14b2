import type { Hash, Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { decodeBundle, encodeBundle } from '@baton/shared/core/chain/codec/bundle'
import type { Bundle, PlainAction } from '@baton/shared/core/chain/transactions/actions'
import { needsLaterRules } from '@baton/shared/core/chain/transactions/later-rules'
import { readBalance } from '@baton/shared/core/ledger/owned/assets'
import { readReference } from '@baton/shared/core/ledger/owned/references'
import { beforeEach, expect, test } from 'vitest'
import { ALICE, BOB, C1, CAROL, OWNER1, Scene } from './scene.ts'

const ASSET = 'c1/eur'
const DAY_MS = 86_400_000
const HASH = 'ab'.repeat(32) as Hash
let scene: Scene

beforeEach(() => {
  scene = new Scene({}, 3)
  const issued = [ALICE, CAROL].map((to) => ({ kind: 'issue', asset: ASSET, to, amount: 100 }) as const)
  scene.send(OWNER1, { kind: 'asset', asset: ASSET, limit: 1_000 }, ...issued)
})

const pay = (reference: string, amount = 5) => ({ kind: 'pay', to: BOB, amount, asset: ASSET, reference }) as const
const received = () => readBalance(scene.view, BOB, ASSET)
const stored = () => [...scene.state.keys()].filter((key) => key.startsWith('i/')).map((key) => key.split('/')[2])

test('[LE22] a reference executes once, is refused with other content, and can be looked up', () => {
  const first = scene.send(ALICE, pay('2026/7'))
  expect(scene.send(ALICE, pay('2026/7'))).toMatchObject({ code: 'ALREADY_EXECUTED' })
  expect(scene.send(ALICE, { ...pay('2026/7'), from: ALICE })).toMatchObject({ code: 'ALREADY_EXECUTED' })
  for (const other of [pay('2026/7', 6), { ...pay('2026/7'), to: CAROL }]) {
    expect(scene.send(ALICE, other)).toMatchObject({ code: 'REFERENCE_USED' })
  }
  expect(received()).toBe(5)
  const place = { transaction: first.id, height: first.height, index: 0, time: 0 }
  expect(readReference(scene.view, ALICE, '2026/7')).toEqual({ ...place, action: pay('2026/7') })
})

test('[LE22] a refused payment does not use its reference, and a repeat stops its whole transaction', () => {
  expect(scene.send(ALICE, pay('a', 101))).toMatchObject({ code: 'INSUFFICIENT_BALANCE' })
  expect(scene.send(ALICE, pay('a'), pay('a'))).toMatchObject({ code: 'WRITTEN_TWICE' })
  expect(scene.send(ALICE, pay('a')).ok).toBe(true)
  expect(scene.send(ALICE, pay('b'), pay('a'))).toMatchObject({ code: 'ALREADY_EXECUTED' })
  expect([received(), stored()]).toEqual([5, ['a']])
})

test("[LE22] a reference is the payer's, whoever proposes the payment, and nobody else can use it up", () => {
  expect(scene.send(CAROL, { ...pay('a'), from: ALICE })).toMatchObject({ code: 'NOT_AUTHORIZED' })
  expect(scene.send(CAROL, pay('a')).ok).toBe(true)
  const propose = { kind: 'propose', actions: [{ ...pay('a'), from: ALICE }], until: 1_000 as Height } as const
  const [one, two] = [scene.send(BOB, propose), scene.send(CAROL, propose)]
  expect(scene.send(ALICE, { kind: 'approve', proposal: one.id })).toMatchObject({ data: { executed: true } })
  expect(scene.send(ALICE, { kind: 'approve', proposal: two.id })).toMatchObject({ code: 'ALREADY_EXECUTED' })
  expect(received()).toBe(10)
})

test('[LE22] the agents of a member share the references of what they issue', () => {
  scene.send(OWNER1, { kind: 'admit', member: C1, key: CAROL, agent: true })
  const issue = { kind: 'issue', asset: ASSET, to: BOB, amount: 7, reference: 'a' } as const
  expect(scene.send(OWNER1, issue).ok).toBe(true)
  expect(scene.send(CAROL, issue)).toMatchObject({ code: 'ALREADY_EXECUTED' })
  expect(readReference(scene.view, `member:${C1}`, 'a')?.action).toEqual(issue)
})

test('[LE22] once gives any transaction a reference', () => {
  const put = { kind: 'put', key: 'k', value: 'v' } as const
  const once = { kind: 'once', reference: 'a', content: HASH } as const
  expect(scene.send(ALICE, put, once).ok).toBe(true)
  expect(scene.send(ALICE, put, once)).toMatchObject({ code: 'ALREADY_EXECUTED' })
  expect(scene.send(ALICE, pay('a'))).toMatchObject({ code: 'REFERENCE_USED' })
})

test.each([
  ['days', LIMITS.referenceDays * DAY_MS, 10 * LIMITS.transactionHeights],
  ['blocks', 10 * LIMITS.referenceDays * DAY_MS, LIMITS.transactionHeights - 10],
])('[LE23] a reference stays until its %s are over too', (_, time, height) => {
  scene.send(ALICE, pay('old'))
  Object.assign(scene, { time, height })
  scene.send(CAROL, pay('new'))
  expect(scene.send(ALICE, pay('old'))).toMatchObject({ code: 'ALREADY_EXECUTED' })
})

test('[LE23] each new reference removes two expired ones, oldest first', () => {
  scene.send(ALICE, pay('a'), pay('b'), pay('c'))
  Object.assign(scene, { time: LIMITS.referenceDays * DAY_MS + 1, height: LIMITS.transactionHeights + 10 })
  scene.send(CAROL, pay('d'))
  expect(stored()).toEqual(['c', 'd'])
  scene.send(CAROL, pay('e'), pay('f'))
  expect(stored()).toEqual(['d', 'e', 'f'])
})

test.each<PlainAction>([
  pay('é'),
  { kind: 'issue', asset: ASSET, to: BOB, amount: 1, reference: 'a' },
  { kind: 'redeem', asset: ASSET, amount: 1, reference: 'a' },
  { kind: 'once', reference: 'a', content: HASH },
])('[LE2, LE21] $kind with a reference has one encoding, and needs version 3', (action) => {
  const bundleOf = (one: object) =>
    ({ network: 'trade', genesis: HASH, sender: ALICE, nonce: '', until: 1, actions: [one] }) as unknown as Bundle
  expect(decodeBundle(encodeBundle(bundleOf(action)))).toEqual({ ok: true, value: bundleOf(action) })
  for (const reference of ['', null, 'x'.repeat(LIMITS.referenceCharacters + 1)]) {
    expect(decodeBundle(encodeBundle(bundleOf({ ...action, reference }))).ok).toBe(false)
  }
  expect(needsLaterRules([action], 2)?.name).toContain('reference')
})
