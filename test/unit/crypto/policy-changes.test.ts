import type { KeyPair } from '@baton/shared/base/crypto/keys'
import type { Jws, UnixMs } from '@baton/shared/base/ids'
import type { ClusterPolicy } from '@baton/shared/formats/genesis/genesis'
import { NoticeBook } from '@baton/shared/trust/notice-book'
import { verifyNotice } from '@baton/shared/trust/notices'
import { withOwnerKeys } from '@baton/shared/trust/owner-keys'
import { policiesOf, policyProblem } from '@baton/shared/trust/policy-changes'
import { signStatement } from '@baton/shared/trust/statements'
import { expect, test } from 'vitest'
import { isSaidBy, signedAnew } from '../../../node-runtime/src/setup/identity/owner-rotation.ts'
import { signWith } from '../../../node-runtime/src/setup/identity/signing-key.ts'
import { C1, C2, GENESIS, OUTSIDER, OWNER_C1, OWNER_C2, PAYLOADS } from '../../support/samples/fixed-network.ts'

const { policy: SAMPLE } = PAYLOADS.policy

function signed(sequence: number, values: Partial<ClusterPolicy> = {}, later = 0, by: KeyPair = OWNER_C1) {
  const issuedAt = (PAYLOADS.policy.issuedAt + later) as UnixMs
  return signStatement(
    'policy',
    { ...PAYLOADS.policy, sequence, issuedAt, policy: { ...SAMPLE, ...values } },
    by.privateKey,
  )
}

async function policiesAfter(...batches: readonly (readonly Jws[])[]) {
  const book = new NoticeBook(GENESIS)
  for (const batch of batches) {
    const { verified, refused } = await book.verifyAll(batch, null)
    expect(refused).toEqual([])
    for (const { notice } of verified) book.add(notice)
  }
  return policiesOf(book.trust)
}

test('[PO1] everybody with the same notices has the same policy, in whatever order they came', async () => {
  const [first, earlier, later, twin] = await Promise.all([
    signed(1, {}, 99),
    signed(2, { syncReplicas: 5 }),
    signed(2, { syncReplicas: 3 }, 1),
    signed(2, { syncReplicas: 4 }, 1),
  ])
  for (const batches of [
    [[twin, later, earlier, first]],
    [[first], [twin], [later], [earlier]],
    [[first, earlier], [later], [twin], [first]],
  ]) {
    const policies = await policiesAfter(...batches)
    expect(policies.get(C1)).toMatchObject({ sequence: 2, policy: { syncReplicas: 4 } })
    expect(policies.get(C2)).toMatchObject({ sequence: 0 })
  }
})

test('[PO1] no number can be left out, and only the owner of the cluster signs', async () => {
  expect(await verifyNotice(GENESIS, await signed(2))).toMatchObject({
    why: 'it is policy 2 of c1, but the next one is 1',
  })
  expect(await verifyNotice(GENESIS, await signed(1, {}, 0, OWNER_C2))).toMatchObject({ code: 'STATEMENT_INVALID' })
})

test('[PO1] a rotation of the owner key signs the policies again, so a node that comes after the window can verify them', async () => {
  const { ownerRotation } = PAYLOADS
  const trust = withOwnerKeys(GENESIS, [ownerRotation])
  const old = await signed(1)
  expect(await verifyNotice(trust, old, ownerRotation.until)).toMatchObject({ code: 'STATEMENT_INVALID' })
  expect(isSaidBy(C1, old)).toBe(true)
  const anew = await signedAnew(old, (message) => signWith(OUTSIDER, message))
  expect(await verifyNotice(trust, anew, ownerRotation.until)).toMatchObject({
    value: { kind: 'policy', payload: { sequence: 1, issuedAt: PAYLOADS.policy.issuedAt } },
  })
})

test.each([
  [{ masterTtlMs: 20_001, startupGraceMs: 50_000 }, 'masterTtlMs (20001) must be from 1000 to 20000'],
  [{ recoverAfterMs: 4_999 }, 'recoverAfterMs (4999) must be from 5000'],
  [{ heartbeatMs: 9 }, 'heartbeatMs (9) must be from 10'],
  [{ heartbeatMs: 1_000 }, 'must be more than 3 × heartbeatMs'],
  [{ syncReplicas: 0 }, 'needs at least 1 standby'],
])('[PO2] a policy with %j is invalid', async (values, why) => {
  expect(await verifyNotice(GENESIS, await signed(1, values))).toMatchObject({ why: expect.stringContaining(why) })
})

test('[PO2] a value with which the cluster was admitted may stay', () => {
  const first = { ...SAMPLE, recoverAfterMs: 900 }
  expect(policyProblem({ ...first, syncReplicas: 1 }, first)).toBeNull()
})
