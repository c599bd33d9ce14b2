/** Proves a transaction from genesis alone, with real keys, certificates and blocks, and with the answer as it is sent over HTTP. */

import { signEd25519 } from '@baton/shared/base/crypto/ed25519'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { ClusterId, Hash, Height } from '@baton/shared/base/ids'
import { finish } from '@baton/shared/base/long-work'
import { type ChainState, genesisChain } from '@baton/shared/core/chain/chain'
import { encodeHeader } from '@baton/shared/core/chain/codec/block-header'
import { encodeCertificate } from '@baton/shared/core/chain/codec/certificate'
import { decodeSigned, encodeTransaction, joinSignature } from '@baton/shared/core/chain/codec/transaction'
import { executeBlock } from '@baton/shared/core/chain/execution/execute-block'
import type { Block, CommitCertificate, SignedTransaction } from '@baton/shared/core/chain/types'
import { RecordsAndTransfers } from '@baton/shared/core/ledger/built-in/records-and-transfers'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { membersOfGenesis } from '@baton/shared/formats/genesis/schema'
import type { Mastership } from '@baton/shared/formats/statements/types'
import { NoticeBook } from '@baton/shared/trust/notice-book'
import { beforeAll, expect, test } from 'vitest'
import { stringify } from '../../../node-runtime/src/api/answer.ts'
import { renderBlock, renderTransaction } from '../../../node-runtime/src/api/render.ts'
import { verifyProof } from '../../../node-runtime/src/client/proof.ts'
import { verifyBlock, verifyBlocks } from '../../../node-runtime/src/client/proven-block.ts'
import { ChainReadings } from '../../../node-runtime/src/daemon/chain/api-thread/read-chain.ts'
import { MemoryStore } from '../../support/memory-store.ts'
import { NETWORK, OUTSIDER } from '../../support/samples/fixed-network.ts'
import { CLUSTERS, certificateOf, masterOf, signedGenesis } from '../../support/samples/signed-chain.ts'
import { buildProposal } from '../../support/unpaused.ts'
import { proveTransaction } from '../../support/whole-forms.ts'
import { storedBlocksOf } from '../daemon/stored-blocks.ts'

let genesis: Genesis
let chain: ChainState
let lastCommit: CommitCertificate | null = null
const store = new MemoryStore()
const transactions: SignedTransaction[] = []

const master = (cluster: ClusterId, epoch: number) => masterOf(genesis, cluster, epoch)

async function decide(masterships: readonly Mastership[], voters: readonly Mastership[]): Promise<void> {
  const { pair, index } = { pair: OUTSIDER, index: transactions.length }
  const action = { kind: 'put', key: `k${index}`, value: 'v' } as const
  const unsigned = encodeTransaction({ network: NETWORK, sender: pair.publicKey, nonce: `n${index}`, action })
  const signed = decodeSigned(sha256, joinSignature(unsigned, await signEd25519(pair.privateKey, unsigned)))
  if (!signed.ok) throw new Error(signed.why)
  transactions.push(signed.value)
  const application = new RecordsAndTransfers(genesis)
  const context = { hash: sha256, reader: store, application }
  const input = { proposer: CLUSTERS[0]!, time: 1_000, transactions: [signed.value], masterships, lastCommit }
  const proposal = buildProposal(chain, input, context)
  lastCommit = await certificateOf(proposal.block, voters)
  const executed = executeBlock(chain, { ...proposal, certificate: encodeCertificate(lastCommit) }, context)
  store.apply(executed.writes)
  store.commit()
  chain = executed.chain
}

beforeAll(async () => {
  genesis = await signedGenesis()
  const application = new RecordsAndTransfers(genesis)
  const origin = {
    members: membersOfGenesis(sha256, genesis),
    application,
    buckets: 16,
  }
  chain = genesisChain(sha256, origin)
  const first = await Promise.all(CLUSTERS.map((cluster) => master(cluster, 1)))
  const switched = [await master(CLUSTERS[0]!, 2), ...first.slice(1)]
  await decide(first, first.slice(0, 3))
  await decide(first, first)
  await decide(switched, switched.slice(0, 3))
  await decide(switched, switched.slice(1))
})

// biome-ignore lint/suspicious/noExplicitAny: tests change the answer freely
type Answer = any
const answerOf = (number: number): Answer => {
  const proven = proveTransaction(sha256, store, transactions[number]!.id)
  return JSON.parse(stringify(renderTransaction(proven!)))
}
const trustOf = (founding: Genesis) => new NoticeBook(founding).trust
const verify = (number: number, answer: Answer, by = genesis) =>
  verifyProof(trustOf(by), transactions[number]!.id, answer)

test('[API5, NW3] a transaction is proven by its block’s certificate, and its receipt by the next one, before and after a switch', async () => {
  for (const number of [0, 1, 2]) {
    const { id, bytes } = transactions[number]!
    const height = number + 1
    expect(await verify(number, answerOf(number))).toEqual({
      id,
      height,
      index: 0,
      block: store.block(height as never)!.hash,
      time: 1_000,
      votes: blockAnswer(height).votes,
      bytes,
      transaction: expect.objectContaining({ sender: OUTSIDER.publicKey, nonce: `n${number}` }),
      receipt: expect.objectContaining({ id, height, ok: true }),
    })
  }
  // The result of the last block is not certified yet.
  expect(await verify(3, answerOf(3))).toMatchObject({ height: 4, receipt: null })
})

test('[API5] any other evidence is rejected', async () => {
  const [answer, other] = [answerOf(1), answerOf(2)]
  const { evidence, proof } = answer
  const first = await Promise.all(CLUSTERS.map((cluster) => master(cluster, 1)))
  const block = {
    hash: sha256(Buffer.from(evidence.block.header, 'base64url')),
    header: { height: 2 },
  } as unknown as Block
  const certificate = async (
    voters: readonly Mastership[],
    change: (one: CommitCertificate) => object = () => ({}),
  ) => {
    const made = await certificateOf(block, voters)
    const encoded = encodeCertificate({ ...made, ...change(made) })
    return {
      ...answer,
      evidence: { ...evidence, block: { ...evidence.block, certificate: Buffer.from(encoded).toString('base64url') } },
    }
  }
  expect(await verify(1, await certificate(first))).toMatchObject({ height: 2 })
  const wrongVote = (one: CommitCertificate) => ({
    votes: one.votes.map((vote) => ({ ...vote, signature: new Uint8Array(64).fill(3) })),
  })
  const altered = (of: Answer) => {
    const header = encodeHeader({ ...answer.block.header, time: 7 })
    return {
      ...answer,
      evidence: { next: null, block: { ...of.block, header: Buffer.from(header).toString('base64url') } },
    }
  }
  const wrong: Readonly<Record<string, Answer>> = {
    'is none': {},
    'the transaction of another block': other,
    'no history': { ...answer, evidence: null },
    'too few votes': await certificate(first.slice(0, 2)),
    'one cluster twice': await certificate([first[0]!, first[0]!, first[1]!]),
    'invalid signatures': await certificate(first, wrongVote),
    'later masters': {
      ...answer,
      evidence: { ...evidence, block: { ...evidence.block, credentials: other.evidence.block.credentials } },
    },
    'no credentials': { ...answer, evidence: { ...evidence, block: { ...evidence.block, credentials: [] } } },
    'another block': { ...answer, evidence: { ...evidence, block: other.evidence.block } },
    'a header without votes': altered(evidence),
    'a next block that does not follow': { ...answer, evidence: { ...evidence, next: other.evidence.next } },
    'another receipt': { ...answer, receiptBytes: other.receiptBytes },
    'another place': { ...answer, proof: { ...proof, transaction: { ...proof.transaction, size: 2 } } },
    'other parts': { ...answer, proof: { ...proof, parts: other.proof.parts } },
  }
  for (const [what, changed] of Object.entries(wrong)) {
    await expect(verify(1, changed), what).rejects.toMatchObject({ code: 'PROOF_INVALID' })
  }
  const others = { ...genesis, authorityKeys: [OUTSIDER.publicKey] }
  await expect(verify(1, answer, others)).rejects.toMatchObject({ code: 'PROOF_INVALID' })
  await expect(verifyProof(trustOf(genesis), '0'.repeat(64) as Hash, answer)).rejects.toMatchObject({
    code: 'PROOF_INVALID',
  })
})

const readings = () => new ChainReadings(sha256, store, storedBlocksOf(store, chain.members), () => chain.members)
const blockAnswer = (height: number, from = readings()): Answer =>
  JSON.parse(stringify(renderBlock(finish(from.block(height as Height))!)))

test('[API5] a block is proven with its transactions, its receipts, and the nodes that signed or were missing', async () => {
  const from = readings()
  const pages = [1, 2, 3, 4].map((height) => blockAnswer(height, from))
  const { blocks, next } = await verifyBlocks(trustOf(genesis), { from: 1 }, { blocks: pages, next: null })
  expect(next).toBeNull()
  expect(blocks.map(({ height, hash }) => [height, hash])).toEqual(
    [1, 2, 3, 4].map((height) => [height, store.block(height as Height)!.hash]),
  )
  const nodes = blocks.map(({ votes }) => votes.map(({ node, signed }) => `${signed ? '' : 'not '}${node}`))
  expect(nodes).toEqual([
    ['c1-1', 'c2-1', 'c3-1', 'not c4-1'],
    ['c1-1', 'c2-1', 'c3-1', 'c4-1'],
    ['c1-2', 'c2-1', 'c3-1', 'not c4-1'],
    ['not c1-2', 'c2-1', 'c3-1', 'c4-1'],
  ])
  expect(pages.map(({ votes }) => votes)).toEqual(blocks.map(({ votes }) => votes))
  const [first, , , last] = blocks
  expect(first!.transactions).toEqual([await verify(0, answerOf(0))])
  expect(last!.transactions).toMatchObject([{ id: transactions[3]!.id, receipt: null }])
})

test('[API5] a block or page with anything else is rejected', async () => {
  const [answer, other] = [blockAnswer(1), blockAnswer(2)]
  const wrong: Readonly<Record<string, Answer>> = {
    'is none': {},
    'another block': other,
    'other transactions': { ...answer, transactions: other.transactions },
    'no transactions': { ...answer, transactions: [] },
    'other receipts': { ...answer, receipts: other.receipts },
    'no receipts': { ...answer, receipts: [] },
    'other parts': { ...answer, parts: other.parts },
    'no history': { ...answer, evidence: null },
    'a next block that does not follow': { ...answer, evidence: { ...answer.evidence, next: other.evidence.next } },
  }
  for (const [what, changed] of Object.entries(wrong)) {
    await expect(verifyBlock(trustOf(genesis), 1 as Height, changed), what).rejects.toMatchObject({
      code: 'PROOF_INVALID',
    })
  }
  const pages = [
    { blocks: [answer, blockAnswer(3)], next: null },
    { blocks: [answer], next: 3 },
    { blocks: [], next: null },
  ]
  for (const page of pages) {
    await expect(verifyBlocks(trustOf(genesis), { from: 1 }, page)).rejects.toMatchObject({ code: 'PROOF_INVALID' })
  }
})
