import { toBase64Url, toUtf8 } from '@baton/shared/base/crypto/bytes'
import type { Jws, NodeId } from '@baton/shared/base/ids'
import { parseGenesis } from '@baton/shared/formats/genesis/schema'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { peekGrant, verifyCredential, verifyGrant } from '@baton/shared/trust/credential'
import { assembleGrant, signersProblem, verifyVote } from '@baton/shared/trust/majority-grant'
import { signStatement } from '@baton/shared/trust/statements'
import { describe, expect, test } from 'vitest'
import { expectGolden } from '../../support/golden.ts'
import {
  ARBITER_KEYS,
  C1C,
  C1D,
  C1E,
  OF_FIVE,
  signedBy,
  trustWith,
  voteOf,
} from '../../support/samples/arbiter-nodes.ts'
import {
  AUTHORITY,
  C1,
  C1A,
  C1B,
  C2,
  C2A,
  GENESIS,
  NODE,
  OUTSIDER,
  OWNER_C1,
  PAYLOADS,
} from '../../support/samples/fixed-network.ts'

const INVALID = { ok: false, code: 'STATEMENT_INVALID' }
const THREE = [C1A, C1C, C1E]
const X = 'c1-x' as NodeId

/** The text of `signedBy(THREE)` with these signatures instead of its own. */
async function withSignatures(signatures: readonly (readonly [NodeId, Jws])[]): Promise<string> {
  const text = await signedBy(THREE)
  const parts = signatures.map(([node, vote]) => [node, vote.split('.')[2]])
  return `${text.slice(0, text.lastIndexOf('.'))}.${toBase64Url(toUtf8(JSON.stringify(parts)))}`
}

describe('a grant of a majority', () => {
  test('[MJ1, NW1] three of five signatures under one ballot make a grant, and together with the certificate a mastership', async () => {
    const { ballot: _, ...grant } = PAYLOADS.grantVote
    const text = await signedBy(THREE)
    expect(await verifyGrant(OF_FIVE, text)).toEqual({ ok: true, value: grant })
    expect(peekGrant(text)).toEqual({ ok: true, value: grant })
    const certificate = await signStatement('certificate', PAYLOADS.certificate, OWNER_C1.privateKey)
    expect(await verifyCredential(OF_FIVE, { grant: text, certificate })).toMatchObject({
      ok: true,
      value: { cluster: C1, epoch: 3, node: C1A, key: NODE.publicKey },
    })
  })

  test('[MJ1] its bytes match the stored ones, in whatever order the votes came', async () => {
    const text = await signedBy(THREE)
    expectGolden('majority-grant', { grant: text, vote: await voteOf(C1C) })
    expect(await signedBy([...THREE].reverse())).toBe(text)
  })

  test('[MJ1, RG13] a vote for a recovering grant leaves out the mark, so that nodes of 0.6.0 sign the same bytes', async () => {
    const { lastClean } = PAYLOADS.record
    expect(await voteOf(C1C, { recovering: true, lastClean: lastClean! })).toBe(await voteOf(C1C, { recovering: true }))
  })

  test('[MJ1] any majority is valid, and so are all five; each of these texts is different', async () => {
    const texts = await Promise.all([THREE, [C1B, C1C, C1D], [C1A, C1B, C1C, C1D, C1E]].map((who) => signedBy(who)))
    for (const text of texts) expect(await verifyGrant(OF_FIVE, text)).toMatchObject({ ok: true })
    expect(new Set(texts).size).toBe(3)
  })

  test.each<[string, () => Promise<string>]>([
    ['with two of five signatures', () => signedBy([C1A, C1B])],
    ['with none', () => withSignatures([])],
    [
      'with two signatures of one node',
      async () => {
        const twice = [C1A, C1A, C1B] as const
        return withSignatures(await Promise.all(twice.map(async (node) => [node, await voteOf(node)] as const)))
      },
    ],
    [
      'with a signer that is not an arbiter node',
      async () => {
        const votes = await Promise.all([C1A, C1B].map(async (node) => [node, await voteOf(node)] as const))
        return withSignatures([...votes, [X, await voteOf(X, {}, OUTSIDER)]])
      },
    ],
    [
      'with the key of another node under a name',
      async () => {
        const votes = await Promise.all([C1A, C1B].map(async (node) => [node, await voteOf(node)] as const))
        return withSignatures([...votes, [C1C, await voteOf(C1B)]])
      },
    ],
    [
      'with one signature under another ballot',
      async () => {
        const votes = await Promise.all([C1A, C1C].map(async (node) => [node, await voteOf(node)] as const))
        return withSignatures([...votes, [C1E, await voteOf(C1E, { ballot: { counter: 13, node: C1A } })]])
      },
    ],
    [
      'with one signature for another grant',
      async () => {
        const votes = await Promise.all([C1A, C1C].map(async (node) => [node, await voteOf(node)] as const))
        return withSignatures([...votes, [C1E, await voteOf(C1E, { nonce: 'other' })]])
      },
    ],
    ['signed by the authority in the form of a vote', () => voteOf(C1A, {}, AUTHORITY)],
    ['that is a single vote', () => voteOf(C1A)],
    ['of another cluster, signed by these nodes', () => signedBy(THREE, { cluster: C2, node: C2A })],
    ['of another network', () => signedBy(THREE, { network: 'other' as never })],
    ['of a cluster that is not in genesis', () => signedBy(THREE, { cluster: 'c9' as never })],
  ])('[MJ1, NW1] refuses a grant %s', async (_, grant) => {
    expect(await verifyGrant(OF_FIVE, await grant())).toMatchObject(INVALID)
  })

  test('[MJ1, NW1] the authority cannot grant where arbiter nodes decide, and arbiter nodes cannot where the authority decides', async () => {
    const ofAuthority = await signStatement('grant', PAYLOADS.grant, AUTHORITY.privateKey)
    expect(await verifyGrant(GENESIS, ofAuthority)).toMatchObject({ ok: true })
    expect(await verifyGrant(OF_FIVE, ofAuthority)).toMatchObject(INVALID)
    const ofArbiterNodes = await signedBy(THREE)
    expect(await verifyGrant(GENESIS, ofArbiterNodes)).toMatchObject(INVALID)
    // This also holds for a retired key of the authority.
    const retired = [{ key: AUTHORITY.publicKey, upTo: [{ cluster: C1, generation: 0 as never, epoch: 9 as never }] }]
    expect(await verifyGrant({ ...OF_FIVE, authorityKeys: [], retired }, ofAuthority)).toMatchObject(INVALID)
  })

  test('[MJ1] a list of two nodes, and one that names a host twice, has no majority', async () => {
    const of = (trust: typeof OF_FIVE, who: readonly NodeId[]) => signedBy(who).then((text) => verifyGrant(trust, text))
    expect(await of(trustWith([C1A, C1B]), [C1A, C1B])).toMatchObject(INVALID)
    expect(await of(trustWith([C1A, C1B, C1B]), [C1A, C1B])).toMatchObject(INVALID)
    expect(await of(trustWith([C1A, C1B, C1C, C1C]), [C1A, C1B, C1C])).toMatchObject(INVALID)
    const oneKey = trustWith([C1A, C1B, C1C], (node) => ARBITER_KEYS.get(node === C1C ? C1B : node)!)
    expect(await of(oneKey, [C1A, C1B])).toMatchObject(INVALID)
    expect(await of(trustWith([C1A, C1B, C1C]), [C1A, C1B])).toMatchObject({ ok: true })
  })

  test('[MJ1] a set of signatures has exactly one text', async () => {
    const text = await signedBy(THREE)
    const [header, payload, part] = text.split('.') as [string, string, string]
    const signatures = JSON.parse(Buffer.from(part, 'base64url').toString()) as [string, string][]
    const spelled = (value: unknown, space?: number) =>
      `${header}.${payload}.${toBase64Url(toUtf8(JSON.stringify(value, null, space)))}`
    expect(spelled(signatures)).toBe(text)
    const others = [
      spelled([...signatures].reverse()),
      spelled(signatures, 1),
      spelled(signatures.map(([node, signature]) => [node, signature, 0])),
      spelled({ ...signatures }),
      `${header}.${payload}.${toBase64Url(toUtf8('nonsense'))}`,
      `${text}A`,
    ]
    for (const other of others) expect(await verifyGrant(OF_FIVE, other), other).toMatchObject(INVALID)
  })

  test('[MJ1] any changed character is refused', async () => {
    const text = await signedBy(THREE)
    for (let at = 0; at < text.length; at += 7) {
      const changed = text.slice(0, at) + (text[at] === 'A' ? 'B' : 'A') + text.slice(at + 1)
      expect(await verifyGrant(OF_FIVE, changed), `at ${at}`).toMatchObject({ ok: false })
    }
  })

  test('[MJ1] votes with different content are never combined', async () => {
    const votes = new Map([
      [C1A, await voteOf(C1A)],
      [C1B, await voteOf(C1B, { ballot: { counter: 13, node: C1B } })],
    ])
    expect(() => assembleGrant(votes)).toThrow('different ballots')
  })

  test('[MJ1] a vote counts only for its own node', async () => {
    expect(await verifyVote(OF_FIVE, C1C, await voteOf(C1C))).toEqual({ ok: true, value: PAYLOADS.grantVote })
    expect(await verifyVote(OF_FIVE, C1D, await voteOf(C1C))).toMatchObject(INVALID)
    expect(await verifyVote(OF_FIVE, X, await voteOf(C1C))).toMatchObject(INVALID)
    expect(await verifyVote(GENESIS, C1C, await voteOf(C1C))).toMatchObject(INVALID)
  })

  test('[MJ1] a majority is more than half, also with an even number of nodes', () => {
    const four = [C1A, C1B, C1C, C1D]
    expect(signersProblem(four, [C1A, C1B])).toBe('only 2 of 4 arbiter nodes have signed, which is not a majority')
    expect(signersProblem(four, [C1A, C1B, C1C])).toBeNull()
  })

  test('[MJ1] genesis needs at least three arbiter nodes, each with its own key, including the founder', () => {
    const read = (trust: Trust) => parseGenesis(JSON.stringify(trust))
    expect(read(OF_FIVE)).toMatchObject({ ok: true })
    expect(read(trustWith([C1A, C1B]))).toMatchObject({ ok: false, code: 'GENESIS_INVALID' })
    expect(read(trustWith([C1B, C1C, C1D]))).toMatchObject({
      ok: false,
      why: expect.stringContaining('its founder c1-a'),
    })
    expect(read(trustWith([C1A, C1B, C1B]))).toMatchObject({ ok: false })
    const oneKey = trustWith([C1A, C1B, C1C], () => ARBITER_KEYS.get(C1A)!)
    expect(read(oneKey)).toMatchObject({ ok: false, why: expect.stringContaining('occurs twice') })
    const ofOwner = trustWith([C1A, C1B, C1C], (node) => (node === C1C ? OWNER_C1 : ARBITER_KEYS.get(node)!))
    expect(read(ofOwner)).toMatchObject({ ok: false, why: expect.stringContaining('occurs twice') })
  })
})
