import { randomUUID } from 'node:crypto'
import { appendFileSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { KeyPair } from '@baton/shared/base/crypto/keys'
import type { Jws, UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { NumberedPolicy } from '@baton/shared/formats/genesis/cluster-policy'
import { firstPolicy } from '@baton/shared/formats/genesis/cluster-policy'
import type { Revocation } from '@baton/shared/formats/statements/types'
import { datedId } from '@baton/shared/trust/dated-id'
import { NoticePlaces } from '@baton/shared/trust/notice-room'
import { policyHash, rivalsOf } from '@baton/shared/trust/policy-changes'
import { signStatement } from '@baton/shared/trust/statements'
import { expect, onTestFinished, test } from 'vitest'
import { storedNotices } from '../../../node-runtime/src/setup/config/stored-notices.ts'
import { keepNotices } from '../../../node-runtime/src/setup/identity/known-notices.ts'
import { NodeNotices } from '../../../node-runtime/src/setup/identity/node-notices.ts'
import { useLimits } from '../../support/limits.ts'
import {
  AUTHORITY,
  C1,
  C2,
  DELEGATE,
  GENESIS,
  NODE,
  OUTSIDER,
  OWNER_C1,
  OWNER_C2,
  PAYLOADS,
} from '../../support/samples/fixed-network.ts'

const revocationOf = (change: Partial<Revocation> = {}, by: KeyPair = OWNER_C1) =>
  signStatement('revocation', { ...PAYLOADS.revocation, ...change }, by.privateKey)
const CERTIFICATE = { cluster: C1, key: NODE.publicKey }

function opened(folder = newFolder()) {
  const taken: string[] = []
  const notices = new NodeNotices({
    genesis: GENESIS,
    dataFolder: folder,
    onTaken: ({ payload }) => void taken.push('id' in payload ? payload.id : 'keys'),
  })
  return { folder, notices, taken }
}

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'baton-notices-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

test('[ID8] a revocation takes effect when it is on disk, and survives a restart', async () => {
  const { folder, notices, taken } = opened()
  const revocation = await revocationOf()
  expect(notices.revocations.of(CERTIFICATE)).toBeNull()
  expect((await notices.take([revocation, revocation])).fresh).toEqual([revocation])
  expect((await notices.take([revocation])).fresh).toEqual([])
  expect(taken).toEqual(['revocation-1'])
  expect(opened(folder).notices.revocations.of(CERTIFICATE)).toMatchObject({ reason: 'the host was stolen' })
  expect(opened(folder).notices.all()).toEqual([revocation])
})

test('[ID8] a line cut off by a crash affects no other line', async () => {
  const { folder, notices } = opened()
  const [first, second] = [await revocationOf(), await revocationOf({ id: 'revocation-2' })]
  await notices.take([first])
  appendFileSync(join(folder, 'notices.jws'), second.slice(0, 100))
  const again = opened(folder).notices
  expect(again.all()).toEqual([first])
  await again.take([second])
  expect(opened(folder).notices.all()).toEqual([first, second])
})

test('[ID4, ID8] only the owner can revoke: not another owner, not the authority, not the node itself', async () => {
  const { folder, notices } = opened()
  for (const by of [OWNER_C2, AUTHORITY, NODE]) {
    expect((await notices.take([await revocationOf({}, by)])).fresh).toEqual([])
  }
  expect(() => readFileSync(join(folder, 'notices.jws'))).toThrow('ENOENT')
  // An owner may revoke in its own cluster, but nowhere else.
  await notices.take([await revocationOf({ cluster: C2 }, OWNER_C2)])
  expect(notices.revocations.of(CERTIFICATE)).toBeNull()
})

test('[ID3, ID8] a revoked token revokes the nodes that it certified, and no others', async () => {
  const { notices } = opened()
  const token = await signStatement('joinToken', PAYLOADS.joinToken, OWNER_C1.privateKey)
  await notices.take([await revocationOf({ subject: { kind: 'token', token: PAYLOADS.joinToken.id } })])
  expect(notices.revocations.of({ ...CERTIFICATE, key: DELEGATE.publicKey, token })).not.toBeNull()
  expect(notices.revocations.of(CERTIFICATE)).toBeNull()
})

test('[ID8, LM3] the number of stored notices is limited, and one owner cannot take the places of another', async () => {
  const { folder, notices } = opened()
  const kept = LIMITS.notices / 2 / GENESIS.clusters.length
  const many = await Promise.all(
    Array.from({ length: LIMITS.notices + 3 }, (_, at) => revocationOf({ id: `revocation-${at}` })),
  )
  expect((await notices.take(many)).fresh).toHaveLength(LIMITS.notices / 2 + kept)
  const others = await Promise.all(
    many.slice(0, kept + 1).map((_, at) => revocationOf({ cluster: C2, id: `revocation-${at}` }, OWNER_C2)),
  )
  expect((await opened(folder).notices.take([...many, ...others])).fresh).toEqual(others.slice(0, kept))
})

test('[ID1, ID8] an owner’s new key survives a restart, and notices signed with the old key are accepted only within its window', async () => {
  const { folder, notices } = opened()
  const { network, cluster, until } = PAYLOADS.ownerRotation
  const signed = await signStatement('ownerRotation', PAYLOADS.ownerRotation, OWNER_C1.privateKey)
  const rotation = await signStatement('recordedRotation', { network, cluster, rotation: signed }, AUTHORITY.privateKey)
  const [old, anew] = [await revocationOf(), await revocationOf({ id: 'revocation-2' }, OUTSIDER)]
  expect((await notices.take([anew])).fresh).toEqual([])
  // Also when they arrive in the wrong order.
  expect((await notices.take([anew, rotation])).fresh).toEqual([rotation, anew])
  expect((await notices.take([old], until)).fresh).toEqual([])
  expect((await notices.take([old], (until - 1) as UnixMs)).fresh).toEqual([old])
  const again = opened(folder).notices
  expect(again.all()).toEqual([rotation, anew, old])
  expect(again.aboutKeys()).toEqual([rotation])
  expect(again.trust.ownerKeyEnds).toEqual([{ cluster, key: OWNER_C1.publicKey, at: until }])
})

const FIRST = firstPolicy(GENESIS.clusters[0]!.policy)

async function policyAfter(before: NumberedPolicy, settleTimeMs: number) {
  const place = { sequence: before.sequence + 1, previous: policyHash(before) }
  const change = { ...PAYLOADS.policy, ...place, policy: { ...before.policy, settleTimeMs } }
  return { change, statement: await signStatement('policy', change, OWNER_C1.privateKey) }
}

test('[PO1] a policy enters only on top of the one in force, and one that has entered elsewhere is taken all the same', async () => {
  const { notices } = opened()
  const handIn = async ({ statement }: { readonly statement: Jws }) =>
    (await notices.take([statement], null, true)).refused[0]?.refusal.code ?? 'taken'
  const [one, other] = [await policyAfter(FIRST, 2_000), await policyAfter(FIRST, 1_000)]
  const outcomes = await Promise.all([one, other].map(handIn))
  expect(outcomes.toSorted()).toEqual(['STALE_VERSION', 'taken'])
  const [won, lost] = outcomes[0] === 'taken' ? [one, other] : [other, one]
  expect(await handIn(won)).toBe('taken')
  expect(await handIn(await policyAfter(lost.change, 3_000))).toBe('STALE_VERSION')
  expect(await handIn(await policyAfter(won.change, 3_000))).toBe('taken')
  expect(await handIn(lost)).toBe('STALE_VERSION')

  expect(rivalsOf(notices.trust, won.change)).toEqual([])
  expect((await notices.take([lost.statement])).fresh).toEqual([lost.statement])
  expect(rivalsOf(notices.trust, won.change)).toEqual([lost.change])
})

const EXPIRY = 1_000_000 as UnixMs
const tokenId = (expiresAt: number) => datedId(randomUUID(), expiresAt)
const tokenRevoked = (operator: string, cluster = C1, by = OWNER_C1) =>
  revocationOf({ cluster, subject: { kind: 'operator', operator } }, by)
const policyNumber = (sequence: number, frees?: UnixMs) =>
  signStatement('policy', { ...PAYLOADS.policy, sequence, ...(frees && { frees }) }, OWNER_C1.privateKey)
const policies = (from: number, count: number) =>
  Promise.all(Array.from({ length: count }, (_, at) => policyNumber(from + at)))

test('[ID8] an owner frees the places of its replaced policies and expired tokens, and no others', async () => {
  useLimits({ notices: 24 })
  const { folder, notices } = opened()
  const [expired, valid, undated] = [tokenId(EXPIRY), tokenId(EXPIRY + 1), randomUUID()]
  const lasting = [
    await tokenRevoked(valid),
    await tokenRevoked(undated),
    await revocationOf(),
    await revocationOf({ subject: { kind: 'token', token: expired } }),
    await tokenRevoked(expired, C2, OWNER_C2),
  ]
  const obsolete = [await tokenRevoked(expired), ...(await policies(1, 24))]
  expect(await notices.take([...lasting, ...obsolete])).toMatchObject({ isFull: true })
  const [freeing, later] = [await policyNumber(25, EXPIRY), await revocationOf({ id: 'later' })]
  expect((await notices.take([later])).fresh).toEqual([])
  expect((await notices.take([freeing, later])).fresh).toEqual([freeing, later])
  // A peer that has not heard of it yet sends them again.
  expect(await notices.take(obsolete)).toEqual({ fresh: [], changes: 0, refused: [] })
  expect(storedNotices(folder)).toEqual([...lasting, freeing, later])

  const { revocations, trust } = opened(folder).notices
  const isRevoked = (id: string, cluster = C1) => revocations.ofOperator({ cluster, id }) !== null
  expect([expired, valid, undated].map((id) => isRevoked(id))).toEqual([true, true, true])
  expect([isRevoked(tokenId(EXPIRY + 1)), isRevoked(tokenId(EXPIRY), C2)]).toEqual([false, false])
  expect([revocations.of(CERTIFICATE) !== null, trust.policyChanges?.get(C1)?.sequence]).toEqual([true, 25])
})

test('[ID8, PO1] a new node and one that was away with a full list get all that counts, however many policies there were', async () => {
  useLimits({ notices: 24 })
  const [{ notices }, away] = [opened(), opened().notices]
  await away.take(await policies(1, 24))
  for (let first = 1; first < 40; first += 10) {
    const round = [...(await policies(first, 9)), await policyNumber(first + 9, EXPIRY)]
    expect(await notices.take([...round, await revocationOf({ id: `${first}` })])).not.toHaveProperty('isFull')
  }
  expect(notices.all()).toHaveLength(8)
  for (const other of [away, opened().notices]) {
    // The control plane sends them in several frames.
    for (const line of notices.all()) await other.take([line])
    expect(other.all()).toEqual(notices.all())
  }
})

test('[ID8, PO1] a policy frees no token that is still valid, enters without a gap, and cannot use up the numbers', async () => {
  const { notices } = opened()
  const refusal = async (line: Jws, now: number, isHandedIn = false) =>
    (await notices.take([line], now as UnixMs, isHandedIn)).refused[0]?.refusal.why
  expect(await refusal(await policyNumber(1, EXPIRY), EXPIRY - 1)).toMatch(/have not expired yet/)
  expect(await refusal(await policyNumber(2, EXPIRY), EXPIRY, true)).toMatch(/another change came first/)
  expect(await refusal(await policyNumber(LIMITS.notices + 2, EXPIRY), EXPIRY)).toMatch(/the next one is 1/)
  expect(await refusal(await policyNumber(1, EXPIRY), EXPIRY, true)).toBeUndefined()
})

test('[ID8] a store that has freed places and taken a revocation differs from one that has missed both', () => {
  const places = new NoticePlaces()
  const add = (sequence: number, frees?: UnixMs) =>
    places.add(`${sequence}` as Jws, { kind: 'policy', payload: { ...PAYLOADS.policy, sequence, frees } })
  for (const sequence of [1, 2]) add(sequence)
  expect(places.tally).toBe(2)
  add(3, EXPIRY)
  places.add('revocation' as Jws, { kind: 'revocation', payload: PAYLOADS.revocation })
  expect([places.held.size, places.tally > 2]).toEqual([2, true])
})

test('[ID8] a command that brings a node notices does not replace its file, which would change the owner', async () => {
  const { folder, notices } = opened()
  await notices.take(await policies(1, 2))
  const inode = () => statSync(join(folder, 'notices.jws')).ino
  const [before, freeing] = [inode(), await policyNumber(3, EXPIRY)]
  await keepNotices(GENESIS, folder, [freeing])
  expect([inode(), opened(folder).notices.all()]).toEqual([before, [freeing]])
})
