import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Jws } from '@baton/shared/base/ids'
import { decodeChangeProof } from '@baton/shared/core/chain/proofs/change-proof'
import { lastChangeOf, whyOtherHistory } from '@baton/shared/core/membership/history'
import { stoppingContinuations } from '@baton/shared/core/membership/known-members'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { listUpTo } from '@baton/shared/formats/members/member-list'
import { peekChangeNotice } from '@baton/shared/trust/change-notice'
import { NoticeBook } from '@baton/shared/trust/notice-book'
import { verifyHeader } from '@baton/shared/trust/verify-header'
import { expect, test } from 'vitest'
import { firstUnproven } from '../../../node-runtime/src/client/ask-changes.ts'
import { LAN } from '../../support/samples/fixed-network.ts'
import { C1, C2, C3, C4, ejection, FIFTH, FOUR } from '../../support/samples/four-members.ts'
import { clusterNamed, ProvenChanges } from '../../support/samples/proven-changes.ts'

const ADMISSION = { kind: 'admit', member: FIFTH } as const

/** Returns why some were refused. */
async function take(book: NoticeBook, ...lines: readonly Jws[]): Promise<readonly string[]> {
  const { verified, refused } = await book.verifyAll(lines, null)
  for (const { notice } of verified) book.add(notice)
  return refused.map(({ refusal }) => refusal.why)
}

/** Changes are in the blocks 10, 21, 32 and so on. */
async function knowing(genesis: Genesis, make: (chain: ProvenChanges) => Promise<unknown>) {
  const [chain, book] = [new ProvenChanges(genesis), new NoticeBook(genesis)]
  await make(chain)
  expect(await take(book, ...chain.lines)).toEqual([])
  return { chain, book, old: [...chain.lines] }
}

const ALONE = { ...FOUR, clusters: FOUR.clusters.slice(0, 1) }
const grown = () => knowing(ALONE, async (one) => one.join(await clusterNamed('c2', LAN)))
const twoChanges = () => knowing(FOUR, (chain) => chain.next(ADMISSION).then(() => chain.next(ejection(C4))))

test('[RC5] a continuation voids the later changes, whatever the order in which the proofs arrive', async () => {
  const { chain, book, old } = await twoChanges()
  const continuation = await chain.continueFrom(15)
  const other = await chain.next(ejection(C3))
  expect(await take(book, other, continuation)).toEqual([])
  const fresh = new NoticeBook(FOUR)
  expect(await take(fresh, ...old, other, continuation)).toEqual([])
  for (const one of [book, fresh]) {
    expect(await take(one, ...old, continuation)).toEqual([])
    expect([one.members, one.changes(), one.continuations()]).toEqual([chain.members, chain.lines, [continuation]])
  }
  expect(book.trust.continuations).toMatchObject([
    { height: 15, signers: [C1, C2, C3, C4].map((cluster) => ({ cluster })) },
  ])
})

test('[RC5] a block that is given up proves nothing any more, and one that is kept still does', async () => {
  const { chain, book, old } = await twoChanges()
  const { members } = book
  await take(book, await chain.continueFrom(15))
  const verdicts = old.map((line) => {
    const read = peekChangeNotice(line)
    const proof = read.ok ? decodeChangeProof(read.value.proof) : read
    return proof.ok ? verifyHeader(sha256, members, book.trust, proof.value.announcement) : proof
  })
  expect(await Promise.all(verdicts)).toMatchObject([
    { ok: true },
    {
      code: 'PROOF_INVALID',
      why: expect.stringMatching(/block 22 is rolled back: c1, c2, c3, c4 continued the chain from block 15/),
    },
  ])
})

test('[RC5] the change in the block that is kept needs its proof from the chain that continues', async () => {
  const { chain, book } = await knowing(FOUR, (one) => one.next(ADMISSION))
  const again = new ProvenChanges(FOUR)
  await again.continueFrom(0)
  expect(await take(book, await chain.continueFrom(10))).toEqual([])
  expect(book.changes()).toEqual([])
  expect(await take(book, await again.next(ADMISSION))).toEqual([])
  expect(book.members).toEqual(chain.members)
})

test('[RC5] a second continuation from an earlier block gives up the first', async () => {
  const { chain, book } = await twoChanges()
  const [first, second] = [await chain.continueFrom(15), await chain.continueFrom(5)]
  for (const line of [first, second, first]) expect(await take(book, line)).toEqual([])
  expect([book.continuations(), book.changes()]).toEqual([[second], []])
})

test.each([
  ['without a quorum', { by: [C1, C2] }, '2 votes count'],
  ['that one member has signed', { named: [C1] }, 'too few members have signed it'],
  ['with a forged grant', { keys: { authority: 'owner c1' } }, 'a credential is not valid'],
])('[RC5] a continuation %s voids nothing', async (_what, deciding, why) => {
  const { chain, book, old } = await twoChanges()
  expect(await take(book, await chain.continueFrom(5, deciding))).toEqual([expect.stringContaining(why)])
  expect([book.changes(), book.continuations()]).toEqual([old, []])
})

test('[RC5] the only founder cannot give up what it has decided with a later member', async () => {
  const { chain, book, old } = await grown()
  const refused = await take(book, await chain.continueFrom(5))
  expect(refused).toEqual([expect.stringContaining('1 of the voters after change 3 have signed it, and 2 must')])
  expect(book.changes()).toEqual(old)
})

test('[RC5] a chain contradicts a change that it lacks at that height, or has in another form or block', async () => {
  const { members } = (await twoChanges()).chain
  const last = lastChangeOf(members)!
  const shorter = listUpTo(members, 15)
  expect([whyOtherHistory(members, 30, last), whyOtherHistory(shorter, 20, last)]).toEqual([null, null])
  expect(whyOtherHistory(shorter, 21, last)).toContain('has no such change')
  for (const other of [{ height: 25 }, { hash: members.genesis }]) {
    expect(whyOtherHistory(members, 21, { ...last, ...other })).toContain('has another change 2, in block 21')
  }
})

test('[RC5] a continuation of the only founder stops no node once others vote', async () => {
  const [early, { book }] = [new NoticeBook(ALONE), await grown()]
  const line = await new ProvenChanges(ALONE).continueFrom(0, { epoch: 1 })
  for (const one of [early, book]) expect(await take(one, line)).toEqual([])
  expect([early, book].map(({ known }) => stoppingContinuations(known).length)).toEqual([1, 0])
})

test('[RC5] the voters of trusted changes judge a continuation from another source', async () => {
  const [{ chain, old }, book] = [await grown(), new NoticeBook(ALONE)]
  expect(await book.believe(old, [await chain.continueFrom(5)], null)).toEqual(old)
  expect([book.changes(), book.continuations()]).toEqual([old, []])
})

test('[RC5] a given change counts as proven by its content, or if it is given up', async () => {
  const { chain, book, old } = await twoChanges()
  const other = await new ProvenChanges(FOUR).next(ejection(C3))
  expect([old, [other]].map((given) => firstUnproven(given, book.trust))).toEqual([null, 1])
  await take(book, await chain.continueFrom(5))
  expect([book.trust, { members: book.members }].map((trust) => firstUnproven(old, trust))).toEqual([null, 1])
})
