import { readCountersigned } from '@baton/shared/core/ledger/owned/countersignatures'
import { readOwnedRecord } from '@baton/shared/core/ledger/owned/owned-records'
import { expect, test } from 'vitest'
import { ALICE, BOB, C1, C2, CAROL, OWNER1, OWNER2, OWNER3, Scene } from './scene.ts'

const put = (key: string, value: string) => ({ kind: 'put', key, value }) as const

test('[LE14] a record belongs to the key that created it: nobody else changes it or gives it away', () => {
  const scene = new Scene()
  expect(scene.send(ALICE, put('a', '1'))).toMatchObject({ ok: true, data: { version: 1 } })
  for (const other of [BOB, OWNER1]) {
    expect(scene.send(other, put('a', '2'))).toMatchObject({ ok: false, code: 'NOT_AUTHORIZED' })
    const writers = { parties: [other], threshold: 1 }
    expect(scene.send(other, { kind: 'give', key: 'a', writers })).toMatchObject({ ok: false, code: 'NOT_AUTHORIZED' })
    expect(scene.sendFormat1(other, put('a', '2'))).toMatchObject({ ok: false, code: 'NOT_AUTHORIZED' })
  }
  expect(scene.sendFormat1(ALICE, put('a', '2'))).toMatchObject({ ok: true, data: { version: 2 } })
  expect(readOwnedRecord(scene.view, 'a')).toMatchObject({ version: 2, value: '2' })
})

test('[LE14] a record that was given away keeps its value and versions, and its old writer cannot change it', () => {
  const scene = new Scene()
  scene.send(ALICE, put('a', '1'))
  const writers = { parties: [BOB], threshold: 1 }
  expect(scene.send(ALICE, { kind: 'give', key: 'a', writers }).ok).toBe(true)
  expect(readOwnedRecord(scene.view, 'a')).toMatchObject({ version: 1, value: '1', writers })
  expect(scene.send(ALICE, put('a', '2')).ok).toBe(false)
  expect(scene.send(BOB, put('a', '2'))).toMatchObject({ ok: true, data: { version: 2 } })
})

test('[LE14] a record cannot be given to a member that does not exist, which would lock it', () => {
  const scene = new Scene()
  scene.send(ALICE, put('a', '1'))
  const writers = { parties: ['member:c9' as never], threshold: 1 }
  expect(scene.send(ALICE, { kind: 'give', key: 'a', writers })).toMatchObject({ code: 'UNKNOWN_MEMBER' })
})

test('[LE14] a member writes through any of its agents, and not through its clients', () => {
  const scene = new Scene()
  const writers = { parties: ['member:c1' as const], threshold: 1 } as never
  scene.send(ALICE, put('a', '1'), { kind: 'give', key: 'a', writers })
  scene.send(
    OWNER1,
    { kind: 'admit', member: C1, key: BOB, agent: true },
    { kind: 'admit', member: C1, key: CAROL, agent: false },
  )
  expect(scene.send(BOB, put('a', '2')).ok).toBe(true)
  expect(scene.send(OWNER1, put('a', '3')).ok).toBe(true)
  for (const other of [ALICE, CAROL, OWNER2]) expect(scene.send(other, put('a', '4')).ok).toBe(false)
  scene.send(OWNER1, { kind: 'expel', member: C1, key: BOB })
  expect(scene.send(BOB, put('a', '4')).ok).toBe(false)
})

test('[LE14] with a threshold, a record changes when enough of its writers have approved', () => {
  const scene = new Scene()
  const writers = { parties: [ALICE, BOB, CAROL], threshold: 2 }
  scene.send(ALICE, put('a', '1'), { kind: 'give', key: 'a', writers })
  expect(scene.send(ALICE, put('a', '2'))).toMatchObject({ code: 'NOT_AUTHORIZED' })
  const { id } = scene.send(ALICE, { kind: 'propose', actions: [put('a', '2')], until: 50 as never })
  const approve = { kind: 'approve', proposal: id as never } as const
  expect(scene.send(ALICE, approve)).toMatchObject({ ok: true, data: { executed: false } })
  expect(scene.send(OWNER1, approve)).toMatchObject({ ok: true, data: { executed: false } })
  expect(readOwnedRecord(scene.view, 'a')!.value).toBe('1')
  expect(scene.send(CAROL, approve)).toMatchObject({ ok: true, data: { executed: true } })
  expect(readOwnedRecord(scene.view, 'a')).toMatchObject({ value: '2', writers })
  expect(scene.send(BOB, approve)).toMatchObject({ code: 'NO_PROPOSAL' })
})

test('[LE14] a key that is a writer itself does not count a second time as an agent of its member', () => {
  const scene = new Scene()
  const writers = { parties: [OWNER1, 'member:c1'], threshold: 2 } as never
  scene.send(ALICE, put('a', '1'), { kind: 'give', key: 'a', writers })
  expect(scene.send(OWNER1, put('a', '2')).ok).toBe(false)
  scene.send(OWNER1, { kind: 'admit', member: C1, key: BOB, agent: true })
  const { id } = scene.send(OWNER1, { kind: 'propose', actions: [put('a', '2')], until: 50 as never })
  expect(scene.send(BOB, { kind: 'approve', proposal: id as never })).toMatchObject({ data: { executed: true } })
})

test('[LE14] everybody may countersign the current version of a record; a new version has no signatures', () => {
  const scene = new Scene()
  scene.send(ALICE, put('a', '1'))
  const sign = (version: number) => ({ kind: 'countersign', key: 'a', version }) as const
  for (const key of [BOB, CAROL, BOB]) expect(scene.send(key, sign(1)).ok).toBe(true)
  expect(readCountersigned(scene.view, 'a')).toEqual({ version: 1, keys: [BOB, CAROL].sort() })
  scene.send(ALICE, put('a', '2'))
  expect(scene.send(BOB, sign(1))).toMatchObject({ code: 'VERSION_CONFLICT' })
  expect(scene.send(BOB, sign(2)).ok).toBe(true)
  expect(readCountersigned(scene.view, 'a')).toEqual({ version: 2, keys: [BOB] })
})

test('[LE14] only keys of a member create records in its namespace; records that exist stay with their writers', () => {
  const scene = new Scene()
  scene.send(ALICE, put('c1/old', '1'))
  const reserve = { kind: 'reserve', namespace: 'c1', member: C1 } as const
  expect(scene.send(OWNER2, reserve)).toMatchObject({ code: 'NOT_AUTHORIZED' })
  expect(scene.send(OWNER1, reserve).ok).toBe(true)
  expect(scene.send(ALICE, put('c1/new', '1'))).toMatchObject({ code: 'NOT_AUTHORIZED' })
  expect(scene.send(ALICE, put('c1/old', '2')).ok).toBe(true)
  expect(scene.send(ALICE, put('c1', '1')).ok).toBe(true)
  scene.send(OWNER1, { kind: 'admit', member: C1, key: BOB, agent: false })
  expect(scene.send(BOB, put('c1/new', '1')).ok).toBe(true)
})

test('[LE14] a member cannot reserve a namespace that is not named after it, unless most members agree', () => {
  const scene = new Scene()
  const reserve = { kind: 'reserve', namespace: 'receivable', member: C2 } as const
  expect(scene.send(OWNER2, reserve)).toMatchObject({ code: 'NOT_AUTHORIZED' })
  const { id } = scene.send(OWNER2, { kind: 'propose', actions: [reserve], until: 50 as never })
  const approve = { kind: 'approve', proposal: id as never } as const
  expect(scene.send(OWNER1, approve)).toMatchObject({ data: { executed: false } })
  expect(scene.send(OWNER3, approve)).toMatchObject({ data: { executed: true } })
  expect(scene.send(ALICE, put('receivable/1', '1')).ok).toBe(false)
})

test('[LE15] all actions of a transaction take effect, or none, and the refusal names the action', () => {
  const scene = new Scene()
  const before = new Map(scene.state)
  const conflict = { kind: 'require', key: 'b', version: 1 } as const
  const refused = scene.send(ALICE, put('a', '1'), put('b', '1'), conflict, put('c', '1'), { ...conflict, version: 2 })
  expect(refused).toMatchObject({ ok: false, code: 'VERSION_CONFLICT', why: expect.stringMatching(/^action 5: /) })
  expect([...scene.state.keys()].filter((key) => !key.startsWith('q/'))).toEqual([...before.keys()])
  expect(scene.send(ALICE, put('a', '1'), put('a', '2'))).toMatchObject({ code: 'WRITTEN_TWICE' })
})
