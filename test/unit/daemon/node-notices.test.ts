import { appendFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { KeyPair } from '@baton/shared/base/crypto/keys'
import type { Jws, UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { NumberedPolicy } from '@baton/shared/formats/genesis/cluster-policy'
import { firstPolicy } from '@baton/shared/formats/genesis/cluster-policy'
import type { Revocation } from '@baton/shared/formats/statements/types'
import { policyHash, rivalsOf } from '@baton/shared/trust/policy-changes'
import { signStatement } from '@baton/shared/trust/statements'
import { expect, onTestFinished, test } from 'vitest'
import { NodeNotices } from '../../../node-runtime/src/setup/identity/node-notices.ts'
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
