import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { UnixMs } from '@baton/shared/base/ids'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { genesisHash, membersOfGenesis } from '@baton/shared/formats/genesis/schema'
import { proposalSignBytes, voteSignBytes } from '@baton/shared/formats/votes/codec'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { verifyChain } from '@baton/shared/trust/certificate-chain'
import { verifyGrant } from '@baton/shared/trust/credential'
import { NoticeBook } from '@baton/shared/trust/notice-book'
import { verifyNotice } from '@baton/shared/trust/notices'
import { verifyOperatorToken } from '@baton/shared/trust/operator-token'
import { claimInput, reshapeInput } from '@baton/shared/trust/signed-requests'
import { signStatement } from '@baton/shared/trust/statements'
import { expect, test } from 'vitest'
import { AUTHORITY, GENESIS, NODE, OWNER_C1, PAYLOADS } from '../../support/samples/fixed-network.ts'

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
