import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { checkLastStateHead, stateHead } from '@baton/shared/core/chain/state/state-pages'
import { NoticeBook } from '@baton/shared/trust/notice-book'
import { expect, onTestFinished, test } from 'vitest'
import { openHeader } from '../../../node-runtime/src/api/open-header.ts'
import { CLUSTERS, signedGenesis } from '../../support/samples/signed-chain.ts'
import { SignedConsortium } from '../members/signed-consortium.ts'
import { freshFolder } from '../retention/long-chain.ts'

test('[LE55] no node takes the state of the last block from two members while two others have another result', async () => {
  const genesis = await signedGenesis(4)
  const network = new SignedConsortium(genesis, freshFolder())
  onTestFinished(() => network.store.close())
  for (const key of ['a', 'b', 'c']) await network.put(key)
  const { tip, genesisResult, members } = network.chain
  const head = stateHead(sha256, network.store, genesisResult, tip.height)!
  const proof = await openHeader(new NoticeBook(genesis).trust, head.proof)
  const checked = (differing: number) => {
    const said = CLUSTERS.map(
      (one, at) => [one, { block: tip.hash, result: at < differing ? sha256() : tip.result }] as const,
    )
    return checkLastStateHead(sha256, head, proof, members, new Map(said))
  }
  expect([checked(1), checked(2)]).toMatchObject([{ ok: true }, { why: expect.stringContaining('different results') }])
}, 60_000)
