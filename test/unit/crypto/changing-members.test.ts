import type { ClusterId, Jws, UnixMs } from '@baton/shared/base/ids'
import { whyFormer } from '@baton/shared/core/membership/standing'
import { newestSet } from '@baton/shared/formats/members/member-list'
import type { OwnerRotation } from '@baton/shared/formats/statements/types'
import { certificateExpired, verifyCertificate } from '@baton/shared/trust/certificate-chain'
import { verifyGrant } from '@baton/shared/trust/credential'
import { NoticeBook } from '@baton/shared/trust/notice-book'
import { verifyOperatorToken } from '@baton/shared/trust/operator-token'
import { presentOwnerKeys, recordingProblem, rotationsOf } from '@baton/shared/trust/owner-keys'
import { describe, expect, test } from 'vitest'
import { LAN, PAYLOADS } from '../../support/samples/fixed-network.ts'
import { C1, C2, C3, C4, C5, ejection, FIFTH, FOUR, signedBy } from '../../support/samples/four-members.ts'
import { clusterNamed, keyOf, ProvenChanges } from '../../support/samples/proven-changes.ts'

const NOW = PAYLOADS.certificate.issuedAt
const publicKey = async (name: string) => (await keyOf(name)).publicKey

/** Takes lines from an untrusted sender, and returns why some were refused. */
async function take(book: NoticeBook, lines: readonly Jws[], now: UnixMs | null = NOW): Promise<readonly string[]> {
  const { verified, refused } = await book.verifyAll(lines, now)
  for (const { notice } of verified) book.add(notice)
  return refused.map(({ refusal }) => refusal.why)
}

async function bookOf(lines: readonly Jws[]): Promise<NoticeBook> {
  const book = new NoticeBook(FOUR)
  expect(await take(book, lines)).toEqual([])
  return book
}

async function rotation(cluster: ClusterId, sequence: number, from: string, to: string) {
  const keys = { from: await publicKey(from), to: await publicKey(to) }
  const payload = { ...PAYLOADS.ownerRotation, cluster, sequence, ...keys, issuedAt: NOW, until: NOW + 9_000 }
  const signed = await signedBy(from, 'ownerRotation', payload)
  const line = await signedBy('authority', 'recordedRotation', { cluster, rotation: signed })
  return { payload: payload as OwnerRotation, line }
}

describe('changes of the members', () => {
  test('[MB42] proofs and notices that need each other verify in any order', async () => {
    const chain = new ProvenChanges(FOUR)
    await chain.join(FIFTH)
    const { line } = await rotation(C5, 1, 'owner c5', 'next c5')
    await chain.next(ejection(C1), { keys: { 'owner c5': 'next c5' } })
    const book = await bookOf([...chain.lines, line].reverse())
    expect(newestSet(book.members).voters).toEqual([C2, C3, C4, C5])
    expect(await take(new NoticeBook(FOUR), chain.lines)).toEqual([expect.stringContaining('change 4 of the members')])
  })

  test('[MB42, ID4] nobody is admitted by half of the voters, by the newcomer, or by the authority', async () => {
    const chain = new ProvenChanges(FOUR)
    const byAuthority = Object.fromEntries([C1, C2, C3, C4].map((cluster) => [`owner ${cluster}`, 'authority']))
    const book = new NoticeBook(FOUR)
    for (const deciding of [{ by: [C1, C2] }, { by: [C1, C2, C5] }, { keys: byAuthority }]) {
      const { line } = await chain.draft({ kind: 'admit', member: FIFTH }, deciding)
      expect(await take(book, [line], null)).toEqual([expect.stringContaining('is not proven')])
    }
    expect(await take(book, ['baton-change:v1:AAAA' as Jws])).toEqual([expect.stringContaining('cannot be read')])
    expect(book.trust.clusters).toHaveLength(4)
  })

  test('[MB42] another proof of a known change is neither taken nor refused', async () => {
    const chain = new ProvenChanges(FOUR)
    const { line } = await chain.draft(ejection(C4), { by: [C1, C2, C3] })
    const book = await bookOf([await chain.next(ejection(C4))])
    expect(await book.verifyAll([line], NOW)).toEqual({ verified: [], refused: [] })
  })

  test('[MB43] the keys of a former member prove its grants, and sign no new notice and no operator', async () => {
    const chain = new ProvenChanges(FOUR)
    const revocation = (id: string) => signedBy('owner c4', 'revocation', { cluster: C4, id })
    const book = await bookOf([await chain.next(ejection(C4)), await revocation('before')])
    expect(whyFormer(book.trust, C4)).toBe('c4 was ejected from the network by change 1, in block 10')
    expect((await verifyCertificate(book.trust, await signedBy('owner c4', 'certificate', { cluster: C4 }))).ok).toBe(
      true,
    )
    expect((await verifyGrant(book.trust, await signedBy('authority', 'grant', { cluster: C4 }))).ok).toBe(true)
    expect(await take(book, [await revocation('after')])).toEqual([whyFormer(book.trust, C4)])
    const token = await signedBy('owner c4', 'operatorToken', { cluster: C4 })
    expect(await verifyOperatorToken(book.trust, null, token, NOW)).toMatchObject({ code: 'FORMER_MEMBER' })
  })
})

describe('the keys of the authority', async () => {
  const [old, next] = [await publicKey('authority'), await publicKey('next authority')]
  const upTo = [C1, C2, C3, C4, C5].map((cluster) => ({ cluster, generation: 0, epoch: 1 }))
  const retiring = (owners: readonly ClusterId[], members?: number) =>
    Promise.all(
      owners.map((cluster) =>
        signedBy(`owner ${cluster}`, 'authorityKeys', {
          cluster,
          keys: [next],
          retired: [{ key: old, upTo }],
          members,
        }),
      ),
    )

  test('[MB44] a retired key stays retired when a fifth member joins, and when those that retired it leave', async () => {
    const chain = new ProvenChanges(FOUR)
    const signatures = await retiring([C1, C2, C3])
    const book = await bookOf(signatures)
    await take(book, await chain.join(FIFTH))
    expect([newestSet(book.members).voters.length, book.trust.authorityKeys]).toEqual([5, [next]])
    await take(book, [await chain.next(ejection(C1)), await chain.next(ejection(C2))])
    expect([newestSet(book.members).voters.length, book.trust.authorityKeys]).toEqual([3, [next]])
    expect((await bookOf([...chain.lines, ...signatures])).trust.authorityKeys).toEqual([next])
  })

  test('[MB44] a newcomer cannot undo a change by bringing the new key as its own', async () => {
    const member = { ...FIFTH, ownerKeys: [next] }
    const admission = await new ProvenChanges(FOUR).next({ kind: 'admit', member })
    expect((await bookOf([...(await retiring([C1, C2, C3])), admission])).trust.authorityKeys).toEqual([next])
  })

  test('[MB44] five voters need four signatures, three of the first four are not enough, and a departure adds none', async () => {
    const chain = new ProvenChanges(FOUR)
    const book = await bookOf(await chain.join(FIFTH))
    expect(await take(book, await retiring([C1, C2, C3]))).toEqual(
      Array(3).fill(expect.stringContaining('propose it again')),
    )
    expect(await take(book, await retiring([C1, C2, C5], 3))).toEqual([])
    expect(book.trust.authorityKeys).toEqual([old])
    const complete = await bookOf([...chain.lines, ...(await retiring([C1, C2, C3, C5], 3))])
    expect(complete.trust.authorityKeys).toEqual([next])
    await take(book, [await chain.next(ejection(C4))])
    expect(book.trust.authorityKeys).toEqual([old])
  })

  test('[MB44] an observer has no say, and does not outdate a proposal', async () => {
    const book = await bookOf([await new ProvenChanges(FOUR).next({ kind: 'admit', member: FIFTH })])
    expect(await take(book, await retiring([C5], 1))).toEqual([expect.stringContaining('c5 is not known to vote')])
    expect(await take(book, await retiring([C1, C2, C3]))).toEqual([])
    expect(book.trust.authorityKeys).toEqual([next])
  })
})

describe('a lost owner key', () => {
  const END = (NOW + 5_000) as UnixMs

  /** The first key of c1 was rotated, and then the other members have replaced both. */
  async function replaced() {
    const chain = new ProvenChanges(FOUR)
    const first = await rotation(C1, 1, 'owner c1', 'lost c1')
    await chain.next({ kind: 'claim-owner', cluster: C1, key: await publicKey('new c1'), windowMs: 5_000 })
    await chain.next({ kind: 'replace-owner', cluster: C1 }, { time: NOW })
    return { chain, first, book: await bookOf([first.line, ...chain.lines]) }
  }

  test('[MB45] the new key admits nodes at once, and all earlier keys only until the end of the window', async () => {
    const { book } = await replaced()
    const expired = async (signer: string, at: number) => {
      const verified = await verifyCertificate(
        book.trust,
        await signedBy(signer, 'certificate', { cluster: C1, expiresAt: 2 * END }),
      )
      return verified.ok ? certificateExpired(verified.value, at as UnixMs) : verified.why
    }
    const signers = ['owner c1', 'lost c1', 'new c1']
    expect(await Promise.all(signers.map((signer) => expired(signer, END - 1)))).toEqual([false, false, false])
    expect(await Promise.all(signers.map((signer) => expired(signer, END)))).toEqual([true, true, false])
    const notices = await Promise.all(signers.map((signer) => signedBy(signer, 'revocation', { cluster: C1 })))
    expect(await take(book, notices, END)).toEqual(Array(2).fill(expect.stringContaining('was replaced')))
  })

  test('[MB45] the lost key cannot be rotated any more, the new key can, and an earlier rotation still verifies', async () => {
    const { chain, first, book } = await replaced()
    const ofThief = await rotation(C1, 2, 'lost c1', 'thief')
    expect(recordingProblem(book.trust, ofThief.payload)).toContain('the other members have replaced')
    // Recorded by a control plane that had not heard of the change.
    const late = await bookOf([first.line, ...chain.lines, ofThief.line])
    expect(presentOwnerKeys(late.trust, C1)).toEqual([await publicKey('new c1')])
    const second = await rotation(C1, rotationsOf(book.trust, C1) + 1, 'new c1', 'later c1')
    expect([recordingProblem(book.trust, second.payload), await take(book, [second.line])]).toEqual([null, []])
    expect(presentOwnerKeys(book.trust, C1)).toEqual([await publicKey('later c1')])
    expect(await take(await bookOf(chain.lines), [first.line])).toEqual([])
  })

  test('[MB45] a newcomer cannot undo a rotation by bringing its key', async () => {
    const { line } = await rotation(C1, 1, 'owner c1', 'owner c6')
    const admission = await new ProvenChanges(FOUR).next({ kind: 'admit', member: await clusterNamed('c6', LAN) })
    const book = await bookOf([line, admission])
    expect(presentOwnerKeys(book.trust, C1)).toEqual([await publicKey('owner c6')])
  })
})
