/** Nobody locks another out: each bounded or first-come resource, taken by those who want to. */

import { toBase64Url } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { ClusterId, Hash, Height, PublicKey } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { OwnedAction, PlainAction } from '@baton/shared/core/chain/transactions/actions'
import type { Receipt } from '@baton/shared/core/chain/types'
import { readCountersigned, readSignature } from '@baton/shared/core/ledger/owned/countersignatures'
import { readProposal } from '@baton/shared/core/ledger/owned/proposals'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { seedOr } from '../../../checks/seed.ts'
import { ALICE, BOB, C1, C2, CAROL, OWNER1, OWNER2, OWNER3, OWNERS, Scene } from './scene.ts'

const strangers = (count: number) =>
  Array.from({ length: count }, (_, n) => toBase64Url(Buffer.from(sha256(Buffer.from(`${n}`)), 'hex')) as PublicKey)
const put = (key: string, value = '') => ({ kind: 'put', key, value }) as const
const sign = (version: number) => ({ kind: 'countersign', key: 'a', version }) as const
const admit = (member: ClusterId, key: PublicKey, agent = false) => ({ kind: 'admit', member, key, agent }) as const
const propose = (...actions: PlainAction[]) => ({ kind: 'propose', actions, until: 9_000 as Height }) as const
const approve = ({ id }: Receipt) => ({ kind: 'approve', proposal: id as Hash }) as const
const NOTHING: OwnedAction = { kind: 'require', key: 'none', version: 0 }

/** Returns the number of transactions that the quota took. */
function flood(scene: Scene, key: PublicKey): number {
  let sent = 0
  while (scene.send(key, NOTHING).ok) sent++
  return sent
}

test('[LE28] strangers do not keep a key from countersigning, also those that signed under version 2', () => {
  const scene = new Scene()
  scene.send(ALICE, put('a'))
  for (const key of strangers(LIMITS.countersigners)) scene.send(key, sign(1))
  expect(scene.send(BOB, sign(1))).toMatchObject({ code: 'TOO_MANY', why: 'a has 64 signatures' })
  scene.rules = 3
  for (const key of [BOB, BOB, ...strangers(3)]) expect(scene.send(key, sign(1)).ok).toBe(true)
  const keys = [BOB, ...strangers(LIMITS.countersigners)].sort()
  expect(readCountersigned(scene.view, 'a')).toEqual({ version: 1, keys })
})

test('[LE28] a signature beyond the list counts and can be looked up, and none outlives its version', () => {
  const scene = new Scene({}, 3)
  const listed = strangers(LIMITS.countersigners * LIMITS.countersignerPages)
  scene.send(ALICE, put('a'))
  for (const key of [...listed, BOB, BOB]) scene.send(key, sign(1))
  expect(readCountersigned(scene.view, 'a')).toEqual({ version: 1, keys: listed.toSorted(), more: 1 })
  const signed = (key: PublicKey) => readSignature(scene.view, key, 'a')
  expect([listed[0]!, BOB, CAROL].map(signed)).toEqual([{ version: 1 }, { version: 1 }, null])
  scene.send(ALICE, put('a'))
  const again = listed.slice(100, 166)
  for (const key of again) scene.send(key, sign(2))
  expect(readCountersigned(scene.view, 'a')).toEqual({ version: 2, keys: again.toSorted() })
  expect([listed[0]!, BOB, again.at(-1)!].map(signed)).toEqual([null, null, { version: 2 }])
})

test('[LE28] the namespaces that are named after a member are its own before it reserves them', () => {
  const scene = new Scene()
  expect(scene.send(OWNER2, put('c1.loan/old')).ok).toBe(true)
  scene.rules = 3
  for (const key of ['c1/a', 'c1.loan/a', 'c1./a', 'c1.a.b/c/d']) {
    for (const rival of [OWNER2, ALICE])
      expect(scene.send(rival, put(key)), key).toMatchObject({ code: 'NOT_AUTHORIZED' })
    expect(scene.send(OWNER1, put(key)).ok).toBe(true)
  }
  for (const key of ['c1', 'c1.loan', 'c11/a', 'x/c1/a', '/c1', 'c1.loan/old']) {
    expect(scene.send(OWNER2, put(key)).ok, key).toBe(true)
  }
  scene.send(OWNER1, admit(C1, ALICE))
  expect(scene.send(ALICE, put('c1.loan/b')).ok).toBe(true)
  expect(scene.send(OWNER2, propose({ kind: 'reserve', namespace: 'c1.new', member: C2 }))).toMatchObject({
    code: 'RESERVED',
  })
  expect(scene.send(OWNER1, { kind: 'reserve', namespace: 'c1.new', member: C1 }).ok).toBe(true)
})

test('[LE29] a proposal is executed when the keys that it needs have approved, whoever else approves in between', async () => {
  const [agent, client, ...others] = strangers(2 + 2 * LIMITS.approvals) as [PublicKey, PublicKey, ...PublicKey[]]
  const needed = [BOB, CAROL, agent, client, OWNER2, OWNER3]
  const order = fc.shuffledSubarray(needed, { minLength: needed.length })
  await fc.assert(
    fc.property(order, fc.nat({ max: needed.length - 1 }), fc.boolean(), (keys, floodAt, areAgents) => {
      const scene = new Scene({}, 3)
      const writers = { parties: [CAROL, `member:${C1}`], threshold: 2 } as const
      scene.send(ALICE, put('a'), { kind: 'give', key: 'a', writers })
      scene.send(OWNER1, admit(C1, agent, true))
      scene.send(OWNER3, admit('c3' as ClusterId, client))
      scene.sendFormat1(OWNER1, { kind: 'mint', to: BOB, amount: 5 })
      // The first agent of a member does for all of them.
      if (areAgents) scene.send(OWNER2, ...others.map((key) => admit(C2, key, true)))
      const proposed = scene.send(
        ALICE,
        propose(put('a', 'new'), { kind: 'pay', from: BOB, to: ALICE, amount: 5 }, put('c3/a'), {
          kind: 'set',
          setting: 'units',
          value: 9,
        }),
      )
      const receipts = keys.map((key, at) => {
        if (at === floodAt) for (const other of others.slice(0, LIMITS.approvals)) scene.send(other, approve(proposed))
        if (at > floodAt) scene.send(others.at(-at)!, approve(proposed))
        expect(readProposal(scene.view, proposed.id)?.approved.length ?? 0).toBeLessThanOrEqual(LIMITS.approvals)
        return scene.send(key, approve(proposed))
      })
      expect(receipts.filter((receipt) => !receipt.ok && receipt.code === 'TOO_MANY').length).toBeLessThanOrEqual(
        areAgents ? 2 : 1,
      )
      expect(scene.view.get('c/units')).not.toBeNull()
    }),
    { numRuns: 20, seed: seedOr(29) },
  )
})

test('[LE29] a full proposal also takes the approvals of those who can sign instead of others', () => {
  const scene = new Scene({}, 3)
  scene.send(OWNER1, admit(C1, ALICE))
  const proposed = scene.send(BOB, propose({ kind: 'entrust', key: ALICE }))
  for (const key of strangers(LIMITS.approvals - 1)) scene.send(key, approve(proposed))
  const receipts = [OWNER2, OWNER3, OWNER1].map((owner) => scene.send(owner, approve(proposed)))
  expect(receipts.at(-1)).toMatchObject({ data: { executed: true } })
})

test('[LE29] a full proposal refuses a key that it does not need, and under version 2 every key', () => {
  const scene = new Scene({ units: 5 })
  scene.sendFormat1(OWNER1, { kind: 'mint', to: BOB, amount: 5 })
  const proposed = scene.send(ALICE, propose({ kind: 'pay', from: BOB, to: ALICE, amount: 5 }))
  for (const key of strangers(LIMITS.approvals - 1)) scene.send(key, approve(proposed))
  expect(scene.send(BOB, approve(proposed))).toMatchObject({ code: 'TOO_MANY', why: '64 keys have approved' })
  scene.rules = 3
  expect(scene.send(CAROL, approve(proposed))).toMatchObject({ code: 'TOO_MANY' })
  expect(scene.send(BOB, approve(proposed))).toMatchObject({ data: { executed: true } })
})

test('[LE29] an approval counts as its proposal does, so a short transaction cannot keep the nodes busy for long', () => {
  const scene = new Scene({ 'unknown-bytes': 3 * LIMITS.approvedBytes }, 3)
  const conditions = Array<PlainAction>(LIMITS.transactionActions - 1).fill(NOTHING)
  const proposed = scene.send(ALICE, propose(...conditions, put('c1/a')))
  const approvals = (count: number) => scene.send(BOB, ...Array(count).fill(approve(proposed)))
  expect(approvals(1_000)).toMatchObject({ code: 'TOO_MANY' })
  expect([10, 10, 10].map(approvals)).toMatchObject([{ ok: true }, { ok: true }, { code: 'QUOTA_EXCEEDED' }])
})

test.each(['member-bytes', 'unknown-bytes'] as const)('[LE30] one key does not use up %s for the others', (setting) => {
  const scene = new Scene({ [setting]: 40_000 }, 3)
  if (setting === 'member-bytes') scene.send(OWNER1, admit(C1, ALICE), admit(C1, BOB))
  const sent = flood(scene, ALICE)
  expect(sent * scene.bytes).toBeGreaterThan(35_000)
  expect(scene.send(ALICE, NOTHING)).toMatchObject({ code: 'QUOTA_EXCEEDED' })
  expect(flood(scene, BOB)).toBe(Math.floor(LIMITS.quotaKeyLeastBytes / scene.bytes))
  scene.time += 86_400_000
  expect(flood(scene, ALICE)).toBeGreaterThanOrEqual(sent)
})

test('[LE30] all clients together send no more than the quota; then agents still expel, and after them the owner', () => {
  const scene = new Scene({ 'member-bytes': 40_000, 'unknown-keys': 0 }, 3)
  const clients = strangers(10)
  scene.send(OWNER1, admit(C1, BOB, true), ...clients.map((key) => admit(C1, key)))
  expect(clients.reduce((sum, key) => sum + flood(scene, key), 1) * scene.bytes).toBe(40_000)
  expect(scene.send(BOB, { kind: 'expel', member: C1, key: clients[0]! }).ok).toBe(true)
  scene.bytes = LIMITS.transactionBytes
  expect(flood(scene, BOB)).toBeLessThan(LIMITS.quotaReserveBytes / scene.bytes)
  expect(scene.send(OWNER1, { kind: 'expel', member: C1, key: BOB }, put('rules/4/c1', '900')).ok).toBe(true)
  expect(flood(scene, OWNER1)).toBeLessThan(LIMITS.quotaReserveBytes / scene.bytes)
})

test('[LE30] members who have set their quota to 0 can raise it again', () => {
  const scene = new Scene({ 'member-bytes': 0 }, 3)
  const proposed = scene.send(OWNER1, propose({ kind: 'set', setting: 'member-bytes', value: 1e6 }))
  expect(OWNERS.map((owner) => scene.send(owner, approve(proposed))).at(-1)).toMatchObject({ data: { executed: true } })
})

test('[LE30] a rival that admits a key and then uses up its own quota does not stop that key', () => {
  const scene = new Scene({ 'member-bytes': 4_000 }, 3)
  scene.send(OWNER1, admit(C1, ALICE), admit(C1, BOB))
  scene.send(OWNER2, admit(C2, BOB))
  for (let sent = 0; sent < 4_000; sent += scene.bytes) scene.send(OWNER1, NOTHING)
  expect([ALICE, BOB].map((key) => scene.send(key, NOTHING).ok)).toEqual([true, true])
})

test('[LE18] a key that a rival has made its agent first can leave the rival and join its own member at once', () => {
  const scene = new Scene({}, 3)
  scene.send(OWNER2, admit(C2, ALICE, true))
  expect(scene.send(OWNER1, admit(C1, ALICE, true))).toMatchObject({ code: 'KNOWN_AGENT' })
  const proposed = scene.send(ALICE, propose({ kind: 'expel', member: C2, key: ALICE }, admit(C1, ALICE, true)))
  expect(scene.send(OWNER1, approve(proposed))).toMatchObject({ data: { executed: true } })
})

test('[LE13] a proposal cannot replace an owner key: the new key would have no vote, and an agent could expel it', () => {
  const replace = propose({ kind: 'replace-minter', to: ALICE })
  expect(new Scene({}, 3).send(OWNER1, replace)).toMatchObject({ code: 'NOT_PROPOSABLE' })
})

const mint = (scene: Scene, owner: PublicKey, amount: number) =>
  scene.sendFormat1(owner, { kind: 'mint', to: BOB, amount })

test('[LE31] in a new network each member can mint, and none can mint the units of the others, also with a new key', () => {
  const scene = new Scene({}, 3)
  expect([100, 10 ** 12 - 100].map((amount) => mint(scene, OWNER1, amount).ok)).toEqual([true, true])
  scene.send(OWNER1, { kind: 'replace-minter', to: ALICE })
  expect(mint(scene, ALICE, 1)).toMatchObject({ code: 'ABOVE_LIMIT' })
  expect([OWNER2, OWNER3].map((owner) => mint(scene, owner, 10 ** 12).ok)).toEqual([true, true])
})

test('[LE31] one member can mint all units that the members have agreed on, unless they also limit each member', () => {
  expect(mint(new Scene({ units: 10 ** 15 }, 3), OWNER1, 10 ** 15).ok).toBe(true)
  const scene = new Scene({ units: 15, 'member-units': 10 }, 3)
  expect([11, 10].map((amount) => mint(scene, OWNER1, amount).ok)).toEqual([false, true])
  expect([6, 5].map((amount) => mint(scene, OWNER2, amount).ok)).toEqual([false, true])
})

test('[LE31] a network that began with version 2 gets no units by its vote for version 3', () => {
  const scene = new Scene()
  scene.rules = 3
  expect(mint(scene, OWNER1, 1)).toMatchObject({ code: 'ABOVE_LIMIT' })
})
