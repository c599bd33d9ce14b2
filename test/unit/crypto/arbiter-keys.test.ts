import type { KeyPair } from '@baton/shared/base/crypto/keys'
import type { Jws, NodeId, UnixMs } from '@baton/shared/base/ids'
import type { ArbiterKey } from '@baton/shared/formats/statements/types'
import { keysOfArbiterNode, presentKey, withArbiterKeys } from '@baton/shared/trust/arbiter-keys'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { assembleGrant, verifyMajorityGrant, verifyVote } from '@baton/shared/trust/majority-grant'
import { NoticeBook } from '@baton/shared/trust/notice-book'
import { verifyNotice } from '@baton/shared/trust/notices'
import { withOwnerKeys } from '@baton/shared/trust/owner-keys'
import { signStatement } from '@baton/shared/trust/statements'
import { expect, test } from 'vitest'
import { ARBITER_KEYS, C1C, trustWith, voteOf } from '../../support/samples/arbiter-nodes.ts'
import {
  C1,
  C1A,
  C1B,
  C2,
  fixedKeyPair,
  NODE,
  OWNER_C1,
  OWNER_C2,
  PAYLOADS,
} from '../../support/samples/fixed-network.ts'

const [SECOND, THIRD, OTHER] = [await fixedKeyPair(81), await fixedKeyPair(82), await fixedKeyPair(83)]
const OF_THREE = trustWith([C1A, C1B, C1C])
const FIRST_CHANGE: ArbiterKey = { ...PAYLOADS.memberKey, from: NODE.publicKey, to: SECOND.publicKey }
const SECOND_CHANGE: ArbiterKey = { ...FIRST_CHANGE, sequence: 2, from: SECOND.publicKey, to: THIRD.publicKey }

const saidBy = (by: KeyPair, change: ArbiterKey) => signStatement('memberKey', change, by.privateKey)

function counts(trust: Trust, pair: KeyPair, node: NodeId = C1A): boolean {
  return presentKey(trust, C1, node) === pair.publicKey
}

/** A grant signed by these nodes, each with the given key. */
async function grantBy(votes: readonly (readonly [NodeId, KeyPair])[]): Promise<string> {
  const signed = await Promise.all(votes.map(async ([node, by]) => [node, await voteOf(node, {}, by)] as const))
  return assembleGrant(new Map(signed))
}

test('[MJ1] the owner gives an arbiter node a new key, and the old key is no longer accepted', async () => {
  const book = new NoticeBook(OF_THREE)
  const { verified, refused } = await book.verifyAll([await saidBy(OWNER_C1, FIRST_CHANGE)], null)
  expect(refused).toEqual([])
  expect(counts(book.trust, NODE)).toBe(true)
  for (const { notice } of verified) book.add(notice)
  expect([counts(book.trust, NODE), counts(book.trust, SECOND), counts(book.trust, SECOND, C1B)]).toEqual([
    false,
    true,
    false,
  ])
  expect(keysOfArbiterNode(book.trust, C1, C1A)).toEqual([NODE.publicKey, SECOND.publicKey])
  expect(keysOfArbiterNode(book.trust, C1, C1B)).toEqual([ARBITER_KEYS.get(C1B)!.publicKey])
  expect(keysOfArbiterNode(book.trust, C2, C1A)).toEqual([])
})

test('[MJ1] a vote needs the current key, and a grant signed with the old key stays proven', async () => {
  const trust = withArbiterKeys(OF_THREE, [FIRST_CHANGE])
  expect(await verifyVote(trust, C1A, await voteOf(C1A, {}, NODE))).toMatchObject({ ok: false })
  expect(await verifyVote(trust, C1A, await voteOf(C1A, {}, SECOND))).toMatchObject({ ok: true })
  const keyB = ARBITER_KEYS.get(C1B)!
  for (const by of [NODE, SECOND]) {
    const grant = await grantBy([
      [C1A, by],
      [C1B, keyB],
    ])
    expect(await verifyMajorityGrant(trust, grant)).toMatchObject({ ok: true })
  }
  // Two keys of one name count as one node, and a key belongs to only one node.
  for (const [node, by] of [
    [C1A, OTHER],
    [C1C, SECOND],
  ] as const) {
    const grant = await grantBy([
      [node, by],
      [C1B, keyB],
    ])
    expect(await verifyMajorityGrant(trust, grant)).toMatchObject({ ok: false, code: 'STATEMENT_INVALID' })
  }
  const before = await grantBy([
    [C1A, SECOND],
    [C1B, keyB],
  ])
  expect(await verifyMajorityGrant(OF_THREE, before)).toMatchObject({ ok: false, code: 'STATEMENT_INVALID' })
})

test.each<[string, Partial<ArbiterKey>, RegExp]>([
  ['of a node that is not in genesis', { node: 'c1-x' as NodeId }, /c1-x is not an arbiter node of c1/],
  ['of a cluster with an authority', { cluster: C2 }, /not an arbiter node of c2/],
  ['with the wrong number', { sequence: 2 }, /change 2 of the key of c1-a, but the next one must be 1/],
  ['from a key that is not the current one', { from: OTHER.publicKey }, /the present key of c1-a is/],
  ['to the key of another node', { to: ARBITER_KEYS.get(C1B)!.publicKey }, /is or was the key of an arbiter node/],
  ['to the same key', { to: NODE.publicKey }, /is or was the key of an arbiter node/],
])('[MJ1] a change is refused: %s', async (_, change, why) => {
  const owner = change.cluster === C2 ? OWNER_C2 : OWNER_C1
  const refused = await verifyNotice(OF_THREE, await saidBy(owner, { ...FIRST_CHANGE, ...change }))
  expect(refused).toMatchObject({ ok: false, code: 'STATEMENT_INVALID', why: expect.stringMatching(why) })
})

test("[MJ1, ID1] only the cluster's owner can change the key of an arbiter node, and only with a valid owner key", async () => {
  for (const by of [OWNER_C2, NODE, SECOND]) {
    const refused = await verifyNotice(OF_THREE, await saidBy(by, FIRST_CHANGE))
    expect(refused).toMatchObject({ ok: false, code: 'STATEMENT_INVALID' })
  }
  const until = (FIRST_CHANGE.issuedAt + 1_000) as UnixMs
  const trust = withOwnerKeys(OF_THREE, [{ ...PAYLOADS.ownerRotation, to: OTHER.publicKey, until }])
  const statement = await saidBy(OWNER_C1, FIRST_CHANGE)
  expect(await verifyNotice(trust, statement, (until - 1) as UnixMs)).toMatchObject({ ok: true })
  expect(await verifyNotice(trust, statement, until)).toMatchObject({ ok: false, code: 'STATEMENT_INVALID' })
})

test('[MJ1] changes apply by their numbers, in whatever order they arrive; an old key cannot return, and no key is used twice', async () => {
  const statements = [await saidBy(OWNER_C1, SECOND_CHANGE), await saidBy(OWNER_C1, FIRST_CHANGE)]
  const book = new NoticeBook(OF_THREE)
  const { verified } = await book.verifyAll(statements, null)
  expect(verified).toHaveLength(2)
  for (const { notice } of verified.toReversed()) book.add(notice)
  expect(keysOfArbiterNode(book.trust, C1, C1A)).toEqual([NODE, SECOND, THIRD].map(({ publicKey }) => publicKey))
  const back: ArbiterKey = { ...FIRST_CHANGE, sequence: 3, from: THIRD.publicKey, to: NODE.publicKey }
  expect(await verifyNotice(book.trust, await saidBy(OWNER_C1, back))).toMatchObject({ ok: false })
  const again = { ...back, node: C1B, sequence: 1, from: ARBITER_KEYS.get(C1B)!.publicKey, to: SECOND.publicKey }
  expect(await verifyNotice(book.trust, await saidBy(OWNER_C1, again))).toMatchObject({ ok: false })
})

test('[MJ1] of two keys with the same number, the first one received stays, and a repeat changes nothing', async () => {
  const [first, second]: [Jws, Jws] = [
    await saidBy(OWNER_C1, FIRST_CHANGE),
    await saidBy(OWNER_C1, { ...FIRST_CHANGE, to: OTHER.publicKey }),
  ]
  const book = new NoticeBook(OF_THREE)
  const { verified, refused } = await book.verifyAll([first, second], null)
  expect([verified.length, refused.length]).toEqual([1, 1])
  for (const { notice } of verified) book.add(notice)
  expect(await verifyNotice(book.trust, second)).toMatchObject({
    ok: false,
    why: expect.stringContaining('next one must be 2'),
  })
  // Signed again by an owner whose key was replaced, with a different reason for the same key.
  const anew = { ...FIRST_CHANGE, reason: 'said again' }
  expect(await verifyNotice(book.trust, await saidBy(OWNER_C1, anew))).toMatchObject({ ok: true })
  book.add({ kind: 'memberKey', payload: anew })
  expect(keysOfArbiterNode(book.trust, C1, C1A)).toHaveLength(2)
})
