import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Hash, NodeId, UnixMs } from '@baton/shared/base/ids'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { genesisHash, membersOfGenesis } from '@baton/shared/formats/genesis/schema'
import { proposalSignBytes, voteSignBytes } from '@baton/shared/formats/votes/codec'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { verifyChain } from '@baton/shared/trust/certificate-chain'
import { verifyGrant } from '@baton/shared/trust/credential'
import { assembleGrant, verifyVote } from '@baton/shared/trust/majority-grant'
import { NoticeBook } from '@baton/shared/trust/notice-book'
import { verifyNotice } from '@baton/shared/trust/notices'
import { verifyOperatorToken } from '@baton/shared/trust/operator-token'
import { claimInput, reshapeInput } from '@baton/shared/trust/signed-requests'
import { signStatement } from '@baton/shared/trust/statements'
import { expect, test } from 'vitest'
import { checkStatement } from '../../../node-runtime/src/daemon/chain/verification/statement-checks.ts'
import {
  AUTHORITY,
  C1A,
  C1B,
  DELEGATE,
  GENESIS,
  NODE,
  OUTSIDER,
  OWNER_C1,
  PAYLOADS,
} from '../../support/samples/fixed-network.ts'

const REAL: Genesis = { ...GENESIS, rules: 4 }
const REHEARSAL: Genesis = { ...REAL, createdAt: '2030-01-01T00:00:00Z' }
const FROM = { channel: 'test', request: 1 }
const keyOf = () => NODE.publicKey

type Verify = (trust: Trust, jws: never) => Promise<{ readonly ok: boolean }>
const KINDS = [
  ['revocation', OWNER_C1, verifyNotice],
  ['policy', OWNER_C1, verifyNotice],
  [
    'operatorToken',
    OWNER_C1,
    (trust, jws) => verifyOperatorToken(trust, null, jws, PAYLOADS.operatorToken.issuedAt as UnixMs),
  ],
  ['certificate', OWNER_C1, verifyChain],
  ['grant', AUTHORITY, verifyGrant],
  ['claim', NODE, (trust, jws) => claimInput(trust, jws, FROM, keyOf)],
  ['reshape', NODE, (trust, jws) => reshapeInput(trust, jws, FROM, keyOf)],
  [
    'resignation',
    NODE,
    (trust, statement) =>
      checkStatement(trust, { kind: 'statement', type: 'resignation', statement, keys: [NODE.publicKey] }),
  ],
] as const satisfies readonly (readonly [string, unknown, Verify])[]

test.each(KINDS)('[ID10] a %s of a rehearsal does not count in the real network', async (kind, signer, verify) => {
  async function counts(signedFor: Genesis | null, network: Genesis): Promise<boolean> {
    const named = signedFor && genesisHash(sha256, signedFor)
    const jws = (await signStatement(kind, PAYLOADS[kind], signer.privateKey, named)) as never
    const { ok } = await verify(network, jws)
    expect((await verify(new NoticeBook(network).trust, jws)).ok).toBe(ok)
    return ok
  }
  expect([await counts(REAL, REAL), await counts(REHEARSAL, REAL)]).toEqual([true, false])
  expect([await counts(GENESIS, GENESIS), await counts(REHEARSAL, GENESIS)]).toEqual([true, false])
  // As released programs sign.
  expect([await counts(null, GENESIS), await counts(null, REAL)]).toEqual([true, kind === 'certificate'])
})

const ARBITERS = [
  [C1A, NODE],
  [C1B, OUTSIDER],
  ['c1-c' as NodeId, DELEGATE],
] as const
const OWN_ARBITER = {
  ...REAL,
  clusters: REAL.clusters.with(0, {
    ...REAL.clusters[0]!,
    arbiter: { kind: 'majority', members: ARBITERS.map(([node, { publicKey }]) => ({ node, key: publicKey })) },
  }),
} as Genesis

async function votesFor(named: Hash | null) {
  const signed = ARBITERS.map(async ([node, { privateKey }]) => {
    return [node, await signStatement('grantVote', PAYLOADS.grantVote, privateKey, named)] as const
  })
  return new Map(await Promise.all(signed))
}

test.each<[string, Genesis, (trust: Trust, named: Hash | null) => Promise<{ readonly ok: boolean }>]>([
  [
    'the vote of an arbiter node',
    OWN_ARBITER,
    async (trust, named) => verifyVote(trust, C1A, (await votesFor(named)).get(C1A)!),
  ],
  [
    'the grant of arbiter nodes',
    OWN_ARBITER,
    async (trust, named) => verifyGrant(trust, assembleGrant(await votesFor(named))),
  ],
  [
    'a join token in a certificate',
    REAL,
    async (trust, named) => {
      const token = await signStatement('joinToken', PAYLOADS.joinToken, OWNER_C1.privateKey, named)
      return verifyChain(
        trust,
        await signStatement('certificate', { ...PAYLOADS.certificate, token }, DELEGATE.privateKey),
      )
    },
  ],
  [
    'a recorded rotation of an owner key',
    REAL,
    async (trust, named) => {
      const rotation = await signStatement('ownerRotation', PAYLOADS.ownerRotation, OWNER_C1.privateKey, named)
      const recorded = { ...PAYLOADS.recordedRotation, rotation }
      return verifyNotice(trust, await signStatement('recordedRotation', recorded, AUTHORITY.privateKey))
    },
  ],
])('[ID10] %s counts only if it names this genesis', async (_, genesis, verify) => {
  const named = [genesisHash(sha256, genesis), genesisHash(sha256, REHEARSAL), null]
  const results = await Promise.all(named.map((one) => verify(new NoticeBook(genesis).trust, one)))
  expect(results.map(({ ok }) => ok)).toEqual([true, false, false])
})

test('[ID10] votes and proposals name the genesis only in a network that is founded with version 4', () => {
  const act = { cluster: 'c1', generation: 0, epoch: 1, height: 1, round: 0, block: 'ab'.repeat(32) }
  const earlier: Genesis[] = [GENESIS, { ...GENESIS, rules: 3 }]
  for (const bytesOf of [voteSignBytes, proposalSignBytes]) {
    const said = { ...act, type: 'precommit', validRound: -1 } as never
    const texts = (all: readonly Genesis[]) =>
      new Set(all.map((one) => bytesOf(membersOfGenesis(sha256, one), said).join()))
    expect([texts(earlier).size, texts([GENESIS, REAL, REHEARSAL]).size]).toEqual([1, 3])
  }
})
