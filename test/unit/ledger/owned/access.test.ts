import type { SettingName } from '@baton/shared/formats/genesis/setting-names'
import { expect, test } from 'vitest'
import { ALICE, BOB, C1, C2, CAROL, OWNER1, OWNER2, OWNERS, Scene } from './scene.ts'

const put = (key: string) => ({ kind: 'put', key, value: '' }) as const

/** All members agree. */
function set(scene: Scene, setting: SettingName, value: number): void {
  const [first, ...others] = OWNERS
  const actions = [{ kind: 'set', setting, value }] as const
  const { id } = scene.send(first!, { kind: 'propose', actions, until: 1_000 as never })
  const last = others.map((owner) => scene.send(owner, { kind: 'approve', proposal: id as never })).at(-1)
  expect(last).toMatchObject({ data: { executed: true } })
}

test('[LE18] in a closed network only keys that a member has admitted can write', () => {
  const scene = new Scene()
  expect(scene.send(ALICE, put('a')).ok).toBe(true)
  set(scene, 'unknown-keys', 0)
  expect(scene.send(ALICE, put('b'))).toMatchObject({ code: 'UNKNOWN_KEY' })
  expect(scene.sendFormat1(ALICE, put('b'))).toMatchObject({ code: 'UNKNOWN_KEY' })
  scene.send(OWNER1, { kind: 'admit', member: C1, key: ALICE, agent: false })
  expect(scene.send(ALICE, put('b')).ok).toBe(true)
  scene.send(OWNER1, { kind: 'expel', member: C1, key: ALICE })
  expect(scene.send(ALICE, put('c'))).toMatchObject({ code: 'UNKNOWN_KEY' })
  expect(scene.send(OWNER2, put('c')).ok).toBe(true)
})

test('[LE18] genesis can close a network from the beginning, and members open it later', () => {
  const scene = new Scene({ 'unknown-keys': 0, 'format-1': 0 })
  expect(scene.send(ALICE, put('a'))).toMatchObject({ code: 'UNKNOWN_KEY' })
  expect(scene.sendFormat1(OWNER1, put('a'))).toMatchObject({ code: 'FORMAT_REFUSED' })
  set(scene, 'unknown-keys', 1)
  expect(scene.send(ALICE, put('a')).ok).toBe(true)
})

test('[LE18] the clients of a member use up only its own quota, and each day begins anew', () => {
  const scene = new Scene()
  set(scene, 'member-bytes', 2_500)
  scene.send(OWNER1, { kind: 'admit', member: C1, key: ALICE, agent: false })
  scene.send(OWNER2, { kind: 'admit', member: C2, key: BOB, agent: false })
  scene.bytes = 1_000
  expect([1, 2, 3].map((n) => scene.send(ALICE, put(`a${n}`)).ok)).toEqual([true, true, false])
  expect(scene.send(ALICE, put('b'))).toMatchObject({ code: 'QUOTA_EXCEEDED' })
  expect(scene.send(BOB, put('c')).ok).toBe(true)
  expect(scene.send(CAROL, put('d')).ok).toBe(true)
  scene.time += 86_400_000
  expect(scene.send(ALICE, put('b')).ok).toBe(true)
})

test('[LE18] a transaction that fails counts too, because it is in the block', () => {
  const scene = new Scene()
  set(scene, 'unknown-bytes', 1_000)
  scene.bytes = 600
  expect(scene.send(ALICE, { kind: 'require', key: 'a', version: 1 })).toMatchObject({ code: 'VERSION_CONFLICT' })
  expect(scene.send(BOB, put('a'))).toMatchObject({ code: 'QUOTA_EXCEEDED' })
})

test('[LE18] a network can refuse transactions of format 1, which count in every network of the same name', () => {
  const scene = new Scene()
  set(scene, 'format-1', 0)
  expect(scene.sendFormat1(ALICE, put('a'))).toMatchObject({ code: 'FORMAT_REFUSED' })
  expect(scene.send(ALICE, put('a')).ok).toBe(true)
})
