/** A chain with real keys and certificates behind the real API and index of a node, and a proxy before it that can lie. */

import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { KeyPair } from '@baton/shared/base/crypto/keys'
import { BatonError } from '@baton/shared/base/errors'
import type { Hash, Height } from '@baton/shared/base/ids'
import type { Application } from '@baton/shared/core/chain/application'
import { genesisChain } from '@baton/shared/core/chain/chain'
import { encodeCertificate } from '@baton/shared/core/chain/codec/certificate'
import { decodeSigned } from '@baton/shared/core/chain/codec/transaction'
import { executeBlock } from '@baton/shared/core/chain/execution/execute-block'
import { answerYielding } from '@baton/shared/core/chain/proofs/queries'
import type { OwnedAction } from '@baton/shared/core/chain/transactions/actions'
import type { CommitCertificate, SignedTransaction } from '@baton/shared/core/chain/types'
import { RecordsAndTransfers } from '@baton/shared/core/ledger/built-in/records-and-transfers'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { genesisHash, membersOfGenesis } from '@baton/shared/formats/genesis/schema'
import { afterAll, afterEach, beforeEach, vi } from 'vitest'
import { BatonClient, type BatonClientOptions } from '../../../node-runtime/src/client/baton-client.ts'
import { signActions } from '../../../node-runtime/src/client/sign.ts'
import { chainService } from '../../../node-runtime/src/daemon/chain/api-thread/chain-service.ts'
import { TransactionIndex } from '../../../node-runtime/src/daemon/chain/api-thread/transaction-index.ts'
import { MemoryStore } from '../../support/memory-store.ts'
import { fixedKeyPair } from '../../support/samples/fixed-network.ts'
import { CLUSTERS, certificateOf, masterOf, ownerOf, signedGenesis } from '../../support/samples/signed-chain.ts'
import { startedJobs } from '../../support/started-jobs.ts'
import { buildProposal } from '../../support/unpaused.ts'
import { createMemoryService } from '../api/memory-service.ts'
import { startApi } from '../api/start-api.ts'
import { storedBlocksOf, UNWATCHED } from '../daemon/stored-blocks.ts'

// biome-ignore lint/suspicious/noExplicitAny: a liar changes answers freely
export type Json = any
/** Gets the true body of an answer with status 200. Returns another, or an error. */
export type Lie = (path: string, body: Json) => Json
type Signed = readonly [KeyPair, ...OwnedAction[]]
export type ProvingNode = Awaited<ReturnType<typeof provingNode>>

export const [SELLER, BUYER, HEIR, MINTER] = (await Promise.all([110, 111, 112, 113].map(fixedKeyPair))) as [
  KeyPair,
  KeyPair,
  KeyPair,
  KeyPair,
]
export const FIRST_DATE = Date.UTC(2026, 0, 1)
const RULES = { version: 3, known: 3, named: {}, from: {} }

function opened(bytes: Uint8Array): SignedTransaction {
  const signed = decodeSigned(sha256, bytes)
  if (!signed.ok) throw new Error(signed.why)
  return signed.value
}

export async function provingNode(
  applicationOf = (genesis: Genesis): Application => new RecordsAndTransfers(genesis),
  rules: 2 | 3 = 3,
) {
  const genesis = await signedGenesis(rules)
  const application = applicationOf(genesis)
  const store = new MemoryStore()
  const context = { hash: sha256, reader: store, application }
  const signer = { network: genesis.network, genesis: genesisHash(sha256, genesis) }
  let chain = genesisChain(sha256, { members: membersOfGenesis(sha256, genesis), application, rules })
  const masterships = await Promise.all(CLUSTERS.map((cluster) => masterOf(genesis, cluster, 1)))
  let lastCommit: CommitCertificate | null = null
  let nonces = 0
  let submitting: Promise<unknown> = Promise.resolve()

  async function decideBlock(transactions: readonly SignedTransaction[]) {
    const time = FIRST_DATE + chain.tip.height * 1_000
    const input = { proposer: CLUSTERS[0]!, time, transactions, masterships, lastCommit }
    const proposal = buildProposal(chain, input, context)
    lastCommit = await certificateOf(proposal.block, masterships.slice(1))
    const executed = executeBlock(chain, { ...proposal, certificate: encodeCertificate(lastCommit) }, context)
    store.apply(executed.writes)
    store.commit()
    chain = executed.chain
    return executed.receipts
  }

  const folder = mkdtempSync(join(tmpdir(), 'baton-proving-'))
  writeFileSync(join(folder, 'genesis.json'), JSON.stringify(genesis))
  const index = new TransactionIndex({ folder, reader: store, ...UNWATCHED, log: { warn: () => {} } })
  index.start(startedJobs())
  const memory = createMemoryService()
  const readers = { areHeard: false }
  const api = await startApi(
    {
      ...memory,
      ...chainService(store, storedBlocksOf(store, chain.members), () => chain.members, index),
      readableTip: () => chain.tip.height,
      awaitBlock: async () => void (readers.areHeard && (await decideBlock([]))),
      status: () => ({ ...memory.status(), ...signer, height: chain.tip.height, rules: RULES }),
      /** In a block of its own, which an empty one certifies. */
      submit(bytes) {
        const submitted = submitting.then(async () => {
          const [receipt] = await decideBlock([opened(bytes)])
          await decideBlock([])
          return { id: receipt!.id, height: receipt!.height, index: 0, receipt: receipt! }
        })
        submitting = submitted
        return submitted
      },
      *query(path) {
        const answer = yield* answerYielding(chain, path, context)
        if (!answer.ok) throw new BatonError(answer.code, answer.why)
        return answer.value
      },
    },
    { listen: { host: '127.0.0.1', port: 0 }, report: () => {}, refused: () => {} },
  )
  const url = `127.0.0.1:${api.address.port}`

  const liar = { url: '', lie: ((_, body) => body) as Lie }
  const proxy = createServer(async ({ url: path = '', method }, response) => {
    // It drops what is submitted, and leaves the answer to the lie.
    const answer = method === 'POST' ? Response.json({}) : await fetch(`http://${url}${path}`)
    const body = await answer.json()
    const said = answer.ok ? await liar.lie(path, body) : body
    const status = said instanceof BatonError ? 400 : answer.status
    response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(said))
  }).listen(0, '127.0.0.1')
  await once(proxy, 'listening')
  liar.url = `127.0.0.1:${(proxy.address() as AddressInfo).port}`

  return {
    genesis,
    folder,
    url,
    liar,
    /** Whether a request for the next header brings that block about. */
    readers,
    /** Decides a block with these transactions, and returns their ids. */
    async decide(...all: readonly Signed[]): Promise<Hash[]> {
      const transactions = []
      for (const [pair, ...actions] of all) {
        const { bytes } = await signActions({ ...signer, pair }, actions, 1_000, `n${nonces++}`)
        transactions.push(opened(bytes))
      }
      await decideBlock(transactions)
      return transactions.map(({ id }) => id)
    },
    /** Lends a client that asks the proxy once. */
    async read<Result>(call: (client: BatonClient) => Promise<Result>, options?: Partial<BatonClientOptions>) {
      const client = new BatonClient({ urls: [liar.url], genesis, retryForMs: 0, attemptMs: 60_000, ...options })
      return call(client).finally(() => client.close())
    },
    async indexed(): Promise<void> {
      const reach = async () => ((await (await fetch(`http://${url}/v1/transactions?key=none`)).json()) as Json).indexed
      await vi.waitUntil(async () => (await reach()) === chain.tip.height, { timeout: 30_000 })
    },
    async stop(): Promise<void> {
      proxy.close()
      proxy.closeAllConnections()
      index.stop()
      await api.stop(0)
      rmSync(folder, { recursive: true })
    },
  }
}

/** For all tests of a file: a node and its client. Each test begins at the date of the last block, and without a lie. */
export async function datedNode() {
  const node = await provingNode()
  const client = new BatonClient({ urls: [node.url], genesis: node.genesis, retryForMs: 0, attemptMs: 60_000 })

  /** Each block is dated a second after the one before. */
  async function setClockToTip(laterMs = 0): Promise<void> {
    vi.setSystemTime(FIRST_DATE + ((await client.status()).height - 1) * 1_000 + laterMs)
  }

  beforeEach(async () => {
    vi.useFakeTimers({ toFake: ['Date'] })
    await setClockToTip()
  })
  afterEach(() => {
    vi.useRealTimers()
    node.liar.lie = (_, body) => body
  })
  afterAll(async () => {
    await client.close()
    await node.stop()
  })
  return { node, client, setClockToTip }
}

/** An invoice is written twice and sold. Then its buyer's key is lost, and a member replaces its owner key. The last block is empty. */
export async function sellInvoice(node: ProvingNode) {
  const [seller, buyer, heir] = [SELLER.publicKey, BUYER.publicKey, HEIR.publicKey]
  const [c1, c2] = [CLUSTERS[0]!, CLUSTERS[1]!]
  const [issuer, asset, key] = [await ownerOf(c1), 'c1/eur', 'invoice/1']
  const recovery = { parties: [`member:${c1}` as const], threshold: 1 }
  await node.decide([
    issuer,
    ...[seller, buyer, heir].map((one) => ({ kind: 'admit', member: c1, key: one, agent: false }) as const),
    { kind: 'asset', asset, limit: 10_000, decimals: 2, recovery },
    { kind: 'issue', asset, to: buyer, amount: 1_000 },
  ])
  const [first, , refused] = await node.decide(
    [SELLER, { kind: 'put', key, value: '100' }],
    [SELLER, { kind: 'put', key: 'invoice/10', value: 'other' }],
    [SELLER, { kind: 'pay', asset, to: buyer, amount: 5 }],
  )
  const sale = [
    { kind: 'pay', asset, from: buyer, to: seller, amount: 700, reference: 'sale-1' },
    { kind: 'give', key, writers: { parties: [buyer], threshold: 1 }, recovery },
  ] as const
  const [second, proposal] = await node.decide(
    [SELLER, { kind: 'put', key, value: '200' }, { kind: 'countersign', key, version: 2 }],
    [SELLER, { kind: 'propose', actions: sale, until: 1_000 as Height }],
  )
  const [approval, shared] = await node.decide(
    [BUYER, { kind: 'approve', proposal: proposal! }],
    [
      SELLER,
      { kind: 'pay', asset, to: buyer, amount: 1, reference: 'fee-1' },
      { kind: 'pay', asset, to: heir, amount: 2, reference: 'fee-2' },
    ],
  )
  const [move] = await node.decide(
    [
      issuer,
      { kind: 'freeze', key: buyer, successor: heir },
      { kind: 'move-balance', asset, from: buyer, to: heir },
      { kind: 'move-record', key, from: buyer, to: heir },
    ],
    [await ownerOf(c2), { kind: 'replace-minter', to: MINTER.publicKey }],
  )
  await node.decide()
  await node.indexed()
  return { first, refused, second, proposal, approval, shared, move } as Record<
    'first' | 'refused' | 'second' | 'proposal' | 'approval' | 'shared' | 'move',
    Hash
  >
}
