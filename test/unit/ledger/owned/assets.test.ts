import type { PlainAction } from '@baton/shared/core/chain/transactions/actions'
import { readAsset, readBalance } from '@baton/shared/core/ledger/owned/assets'
import { expect, test } from 'vitest'
import { ALICE, BOB, C1, CAROL, keyNumber, OWNER1, OWNER2, OWNER3, Scene } from './scene.ts'

const EUR = 'c1/eur'
const define = (limit: number) => ({ kind: 'asset', asset: EUR, limit }) as const
const issue = (to: typeof ALICE, amount: number) => ({ kind: 'issue', asset: EUR, to, amount }) as const
const pay = (from: typeof ALICE, to: typeof ALICE, amount: number) =>
  ({ kind: 'pay', asset: EUR, from, to, amount }) as const

function withEuros(): Scene {
  const scene = new Scene()
  expect(scene.send(OWNER1, define(100), issue(ALICE, 60)).ok).toBe(true)
  return scene
}

test('[LE16] only its member creates and issues an asset, and never above the limit', () => {
  const scene = withEuros()
  for (const other of [ALICE, OWNER2]) {
    expect(scene.send(other, issue(other, 1))).toMatchObject({ code: 'NOT_AUTHORIZED' })
    expect(scene.send(other, define(1_000))).toMatchObject({ code: 'NOT_AUTHORIZED' })
  }
  expect(scene.send(OWNER1, issue(BOB, 41))).toMatchObject({ code: 'ABOVE_LIMIT' })
  expect(scene.send(OWNER1, issue(BOB, 40)).ok).toBe(true)
  expect(readAsset(scene.view, EUR)).toEqual({ limit: 100, issued: 100 })
})

test('[LE16] a member alone lowers the limit of its asset, to what exists at least; raising it needs most members', () => {
  const scene = withEuros()
  expect(scene.send(OWNER1, define(59))).toMatchObject({ code: 'ABOVE_LIMIT' })
  expect(scene.send(OWNER1, define(60)).ok).toBe(true)
  expect(scene.send(OWNER1, define(61))).toMatchObject({ code: 'NOT_AUTHORIZED' })
  const { id } = scene.send(OWNER1, { kind: 'propose', actions: [define(500)], until: 50 as never })
  for (const owner of [OWNER2, OWNER3]) scene.send(owner, { kind: 'approve', proposal: id as never })
  expect(readAsset(scene.view, EUR)!.limit).toBe(500)
})

test('[LE16] what is redeemed no longer exists, and can be issued again', () => {
  const scene = withEuros()
  expect(scene.send(ALICE, { kind: 'redeem', asset: EUR, amount: 61 })).toMatchObject({ code: 'INSUFFICIENT_BALANCE' })
  expect(scene.send(ALICE, { kind: 'redeem', asset: EUR, amount: 60 }).ok).toBe(true)
  expect(readAsset(scene.view, EUR)).toEqual({ limit: 100, issued: 0 })
  expect(scene.send(OWNER1, issue(BOB, 100)).ok).toBe(true)
})

test('[LE16] nobody pays or redeems from an account whose key has not signed', () => {
  const scene = withEuros()
  expect(scene.send(BOB, pay(ALICE, BOB, 1))).toMatchObject({ code: 'NOT_AUTHORIZED' })
  expect(scene.send(OWNER1, { kind: 'redeem', asset: EUR, amount: 1, from: ALICE })).toMatchObject({
    code: 'NOT_AUTHORIZED',
  })
})

test('[LE17] delivery against payment: the record and the money change hands together, or not at all', () => {
  const scene = withEuros()
  scene.send(BOB, { kind: 'put', key: 'receivable/7', value: '50' })
  const actions: readonly PlainAction[] = [
    { kind: 'require', key: 'receivable/7', version: 1 },
    { kind: 'give', key: 'receivable/7', writers: { parties: [ALICE], threshold: 1 } },
    pay(ALICE, BOB, 50),
  ]
  const { id } = scene.send(BOB, { kind: 'propose', actions, until: 50 as never })
  const approve = { kind: 'approve', proposal: id as never } as const
  scene.send(ALICE, pay(ALICE, CAROL, 20))
  expect(scene.send(ALICE, approve)).toMatchObject({ ok: false, code: 'INSUFFICIENT_BALANCE' })
  expect(scene.send(ALICE, { kind: 'put', key: 'receivable/7', value: '0' }).ok).toBe(false)
  scene.send(CAROL, pay(CAROL, ALICE, 20))
  expect(scene.send(ALICE, approve)).toMatchObject({ ok: true, data: { executed: true } })
  expect([ALICE, BOB].map((key) => readBalance(scene.view, key, EUR))).toEqual([10, 50])
  expect(scene.send(ALICE, { kind: 'put', key: 'receivable/7', value: '0' }).ok).toBe(true)
})

test('[LE17] a proposal is executed until its last height; then only its removal is left', () => {
  const scene = withEuros()
  const propose = () => scene.send(BOB, { kind: 'propose', actions: [pay(ALICE, BOB, 5)], until: 10 as never }).id
  const [first, second] = [propose(), propose()]
  expect(scene.send(CAROL, { kind: 'withdraw', proposal: first as never })).toMatchObject({ code: 'NOT_AUTHORIZED' })
  expect(scene.send(BOB, { kind: 'withdraw', proposal: first as never }).ok).toBe(true)
  scene.height = 11
  expect(scene.send(ALICE, { kind: 'approve', proposal: second as never })).toMatchObject({ code: 'EXPIRED' })
  expect(scene.send(CAROL, { kind: 'withdraw', proposal: second as never }).ok).toBe(true)
  expect([...scene.state.keys()].filter((key) => key.startsWith('p/'))).toEqual([])
})

test('[LE16] units of the network are created only as far as most members have agreed, also by old programs', () => {
  const scene = new Scene()
  const mint = { kind: 'mint', to: ALICE, amount: 70 } as const
  expect(scene.sendFormat1(OWNER1, mint)).toMatchObject({ code: 'ABOVE_LIMIT' })
  const units = { kind: 'set', setting: 'units', value: 100 } as const
  expect(scene.send(OWNER1, units)).toMatchObject({ code: 'NOT_AUTHORIZED' })
  const { id } = scene.send(OWNER1, { kind: 'propose', actions: [units], until: 50 as never })
  for (const owner of [OWNER2, OWNER3]) scene.send(owner, { kind: 'approve', proposal: id as never })
  expect(scene.sendFormat1(ALICE, mint)).toMatchObject({ code: 'NOT_AUTHORIZED' })
  expect(scene.sendFormat1(OWNER1, mint).ok).toBe(true)
  expect(scene.sendFormat1(OWNER2, mint)).toMatchObject({ code: 'ABOVE_LIMIT' })
  expect(scene.sendFormat1(ALICE, { kind: 'transfer', to: BOB, amount: 30, sequence: 0 }).ok).toBe(true)
  expect(scene.send(BOB, { kind: 'pay', to: CAROL, amount: 30 }).ok).toBe(true)
})

test('[LE13] a key that replaces an owner key signs for the member, and the old one no longer does', () => {
  const scene = new Scene()
  const next = keyNumber(21)
  expect(scene.sendFormat1(OWNER1, { kind: 'replace-minter', to: next }).ok).toBe(true)
  expect(scene.send(OWNER1, define(10))).toMatchObject({ code: 'NOT_AUTHORIZED' })
  expect(scene.send(next, define(10)).ok).toBe(true)
  scene.send(OWNER2, { kind: 'admit', member: 'c2' as never, key: BOB, agent: true })
  expect(scene.send(next, { kind: 'admit', member: C1, key: BOB, agent: true })).toMatchObject({ code: 'KNOWN_AGENT' })
  expect(scene.sendFormat1(next, { kind: 'replace-minter', to: BOB })).toMatchObject({ code: 'KNOWN_AGENT' })
})
