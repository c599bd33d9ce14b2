import type { KeyPair } from '@baton/shared/base/crypto/keys'
import type { ClusterId, Epoch, Generation, UnixMs } from '@baton/shared/base/ids'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import type { AuthorityKeys, Grant } from '@baton/shared/formats/statements/types'
import { type Trust, trustAfter } from '@baton/shared/trust/authority-keys'
import { verifyChain } from '@baton/shared/trust/certificate-chain'
import { verifyGrant } from '@baton/shared/trust/credential'
import { signStatement } from '@baton/shared/trust/statements'
import { expect, test } from 'vitest'
import { AUTHORITY, C1, fixedKeyPair, GENESIS, NODE, OWNER_C1, PAYLOADS } from '../../support/samples/fixed-network.ts'

const NEXT = await fixedKeyPair(77)
const CLUSTERS = ['c1', 'c2', 'c3', 'c4'] as unknown as readonly ClusterId[]
/** Four clusters, so three must agree. */
const FOUR: Genesis = {
  ...GENESIS,
  clusters: await Promise.all(
    CLUSTERS.map(async (cluster, at) => ({
      ...GENESIS.clusters[0]!,
      cluster,
      ownerKeys: at === 0 ? [OWNER_C1.publicKey] : [(await fixedKeyPair(80 + at)).publicKey],
    })),
  ),
}
const BOTH: Pick<AuthorityKeys, 'sequence' | 'keys' | 'retired'> = {
  sequence: 1,
  keys: [AUTHORITY.publicKey, NEXT.publicKey],
  retired: [],
}
const ONLY_NEXT: typeof BOTH = {
  sequence: 2,
  keys: [NEXT.publicKey],
  retired: [{ key: AUTHORITY.publicKey, upTo: [{ cluster: C1, generation: 0 as Generation, epoch: 3 as Epoch }] }],
}

const saidBy = (change: typeof BOTH, ...clusters: readonly ClusterId[]): readonly AuthorityKeys[] =>
  clusters.map((cluster) => ({ network: GENESIS.network, cluster, ...change }))
const [c1, c2, c3, c4] = CLUSTERS as [ClusterId, ClusterId, ClusterId, ClusterId]
const grantOf = (by: KeyPair, change: Partial<Grant> = {}) =>
  signStatement('grant', { ...PAYLOADS.grant, ...change }, by.privateKey)
const accepts = async (trust: Trust, by: KeyPair, epoch = 3) =>
  (await verifyGrant(trust, await grantOf(by, { epoch: epoch as Epoch }))).ok

test('[ID1] the owners of more than two thirds of the clusters name the next key; two of four cannot', async () => {
  expect(await accepts(trustAfter(FOUR, saidBy(BOTH, c1, c2)), NEXT)).toBe(false)
  expect(await accepts(trustAfter(FOUR, saidBy(BOTH, c1, c1, c1, c2)), NEXT)).toBe(false)
  expect(await accepts(trustAfter(FOUR, saidBy(BOTH, c1, c2, c4)), NEXT)).toBe(true)
})

test('[ID1] owners that sign different changes do not agree', async () => {
  const other = { ...BOTH, keys: [AUTHORITY.publicKey, NODE.publicKey] }
  expect(await accepts(trustAfter(FOUR, [...saidBy(BOTH, c1, c2), ...saidBy(other, c3, c4)]), NEXT)).toBe(false)
})

test('[ID1] between the first and the second change, the old and the new key are both valid, in whatever order the changes arrive', async () => {
  const window = trustAfter(FOUR, saidBy(BOTH, c1, c2, c3))
  expect([await accepts(window, AUTHORITY, 9), await accepts(window, NEXT, 9)]).toEqual([true, true])
  const after = trustAfter(FOUR, [...saidBy(ONLY_NEXT, c1, c2, c3), ...saidBy(BOTH, c1, c2, c3)])
  expect([await accepts(after, AUTHORITY, 9), await accepts(after, NEXT, 9)]).toEqual([false, true])
})

test('[ID1, ID4] earlier grants of a retired key stay valid forever, and a thief of the key can make no further ones', async () => {
  const trust = trustAfter(FOUR, [...saidBy(BOTH, c1, c2, c3), ...saidBy(ONLY_NEXT, c1, c2, c3)])
  expect([await accepts(trust, AUTHORITY, 3), await accepts(trust, AUTHORITY, 4)]).toEqual([true, false])
  const elsewhere = await grantOf(AUTHORITY, { cluster: c2, epoch: 1 as Epoch })
  expect(await verifyGrant(trust, elsewhere)).toMatchObject({ ok: false, code: 'STATEMENT_INVALID' })
  const backdated = await grantOf(AUTHORITY, { epoch: 4 as Epoch, issuedAt: 1 as UnixMs })
  expect((await verifyGrant(trust, backdated)).ok).toBe(false)
})

test("[ID1] a change that omits a valid key, or names an owner's key, is ignored", async () => {
  const forgets = { ...BOTH, keys: [NEXT.publicKey] }
  expect(await accepts(trustAfter(FOUR, saidBy(forgets, c1, c2, c3)), NEXT)).toBe(false)
  const owns = { ...BOTH, keys: [AUTHORITY.publicKey, OWNER_C1.publicKey] }
  expect(await accepts(trustAfter(FOUR, saidBy(owns, c1, c2, c3)), OWNER_C1)).toBe(false)
})

test('[ID1, ID8] renewals countersigned by a retired key stay valid', async () => {
  const trust = trustAfter(FOUR, [...saidBy(BOTH, c1, c2, c3), ...saidBy(ONLY_NEXT, c1, c2, c3)])
  const about = {
    ...PAYLOADS.renewal,
    certificate: await signStatement(
      'certificate',
      { ...PAYLOADS.certificate, renewUntil: 4e12 as UnixMs },
      OWNER_C1.privateKey,
    ),
  }
  const renewal = await signStatement('renewal', about, NODE.privateKey)
  const jws = await signStatement(
    'renewedCertificate',
    { ...PAYLOADS.renewedCertificate, renewal },
    AUTHORITY.privateKey,
  )
  expect(await verifyChain(trust, jws)).toMatchObject({ ok: true })
})
