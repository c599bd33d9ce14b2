/** Readers that know only genesis, on a chain that c5 joins and c2 leaves, and on which c3 gets a new owner key. */

import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Hash, Height, Jws } from '@baton/shared/base/ids'
import { decodeCertificate, encodeCertificate } from '@baton/shared/core/chain/codec/certificate'
import { decodeChangeProof, encodeChangeProof } from '@baton/shared/core/chain/proofs/change-proof'
import { decidedHeader } from '@baton/shared/core/chain/proofs/decided-header'
import { answerYielding } from '@baton/shared/core/chain/proofs/queries'
import { loadChain } from '@baton/shared/core/chain/state/stored-chain'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { changeNotice } from '@baton/shared/trust/change-notice'
import { followChanges, verifyHeader } from '@baton/shared/trust/verify-header'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { verifyProofFile } from '../../../node-runtime/src/client/anchor.ts'
import { BatonClient, type BatonClientOptions } from '../../../node-runtime/src/client/baton-client.ts'
import { trustWith } from '../../../node-runtime/src/client/proof-file.ts'
import { chainService } from '../../../node-runtime/src/daemon/chain/api-thread/chain-service.ts'
import { verifyTransactions } from '../../../node-runtime/src/daemon/chain/verification/transaction-signatures.ts'
import { ed25519Verifier } from '../../../node-runtime/src/daemon/chain/verifier/verifier.ts'
import { openSqliteStore } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { adoptStateFile } from '../../../node-runtime/src/daemon/store/state-file.ts'
import { verifyFolder } from '../../../node-runtime/src/operator/backup/verify-folder.ts'
import { readDatabase } from '../../../node-runtime/src/trial/local-network/checker/read-database.ts'
import { OPAQUE_JWS, OUTSIDER } from '../../support/samples/fixed-network.ts'
import { ownerOf, signedGenesis } from '../../support/samples/signed-chain.ts'
import { createMemoryService } from '../api/memory-service.ts'
import { startApi } from '../api/start-api.ts'
import { runBaton } from '../cli/run-baton.ts'
import { type Donor, fetchHistory, takeState } from '../daemon/snapshots/donor.ts'
import { storedBlocksOf } from '../daemon/stored-blocks.ts'
import { C1, C2, C3, C4, C5, NEW_OWNER, SignedConsortium } from './signed-consortium.ts'

const SLOWLY = { timeout: 60_000 }
const root = mkdtempSync(join(tmpdir(), 'baton-members-'))
const fresh = () => mkdtempSync(join(root, 'n'))
const folder = fresh()
let genesis: Genesis
let network: SignedConsortium
let written: Hash[]

beforeAll(async () => {
  genesis = await signedGenesis(3)
  network = new SignedConsortium(genesis, folder)
  written = [await network.put('before')]
  await network.join()
  written.push(await network.put('between'))
  await network.change({ kind: 'remove', cluster: C2, reason: 'ejected' })
  await network.replaceOwner(C3)
  written.push(await network.put('after'))
  await network.decide()
  await network.decide()
  network.store.commit()
}, SLOWLY.timeout)
afterAll(() => {
  network.store.close()
  rmSync(root, { recursive: true })
})

function another(): SignedConsortium & { readonly folder: string } {
  const own = fresh()
  const made = new SignedConsortium(genesis, own)
  onTestFinished(() => made.store.close())
  return Object.assign(made, { folder: own })
}

async function clientOf({ store, chain, origin, context }: SignedConsortium, options?: Partial<BatonClientOptions>) {
  const memory = createMemoryService()
  const api = await startApi(
    {
      ...memory,
      ...chainService(store, storedBlocksOf(store, chain.members), () => chain.members, null),
      readableTip: () => chain.tip.height,
      masters: () => ({
        network: origin.members.network,
        masters: [],
        nodes: [],
        changes: chain.members.changes.length,
      }),
      *query(path) {
        const answer = yield* answerYielding(chain, path, context)
        if (!answer.ok) throw new Error(answer.why)
        return answer.value
      },
    },
    { listen: { host: '127.0.0.1', port: 0 }, report: () => {}, refused: () => {} },
  )
  const urls = [`127.0.0.1:${api.address.port}`]
  const client = new BatonClient({ urls, genesis, retryForMs: 0, attemptMs: 60_000, ...options })
  onTestFinished(() => client.close().then(() => api.stop(0)))
  return client
}

const trustOf = async (notices: readonly Jws[]) => (await trustWith(genesis, notices)).trust

test('[MB3] a transaction with one wrong signature of an owner is not validly signed', async () => {
  const action = await network.signing({ kind: 'remove', cluster: C4, reason: 'ejected' })
  const [first, second] = action.signatures
  const forged = { ...action, signatures: [first!, { key: second!.key, signature: first!.signature }] }
  const moved = { ...action, change: { ...action.change, what: { ...action.change.what, cluster: C1 } } }
  const all = await Promise.all([forged, action, moved].map((one) => network.transaction(OUTSIDER, one)))
  expect(await verifyTransactions(sha256, ed25519Verifier(), all)).toEqual([false, true, false])
})

test('[MB6] a proof is refused with another height, another change, another header, or out of its order', async () => {
  const trust = await trustOf(network.notices)
  const follow = (proofs: readonly Uint8Array[]) => followChanges(sha256, network.origin.members, proofs, () => trust)
  expect(await follow(network.proofs)).toMatchObject({ members: network.chain.members, refusal: null })
  const [before, read] = [network.proofs.slice(0, 3), decodeChangeProof(network.proofs[3]!)]
  if (!read.ok) throw new Error(read.why)
  const { executed, announcement } = read.value
  const abandoned = { ...executed.change, what: { kind: 'remove', cluster: C4, reason: 'ejected' } as const }
  const headerAt = (height: number) => decidedHeader(sha256, network.store, height as Height)!
  const forgeries = [
    { executed: { ...executed, height: (executed.height + 1) as Height }, announcement },
    { executed: { ...executed, change: abandoned }, announcement },
    { executed: { ...executed, signers: [] }, announcement },
    { executed: { ...executed, change: abandoned }, announcement: headerAt(executed.height) },
    { executed, announcement: { ...announcement, certificate: headerAt(executed.height).certificate } },
  ].map(encodeChangeProof)
  for (const forged of [...forgeries, network.proofs[4]!, Uint8Array.of(1)]) {
    const { members, refusal } = await follow([...before, forged])
    expect([members.changes.length, refusal?.code]).toEqual([3, 'PROOF_INVALID'])
  }
})

test('[MB6] a useless credential that a faulty peer has added to the certificate does not spoil a proof', async () => {
  const read = decodeChangeProof(network.proofs[0]!)
  const certificate = read.ok ? decodeCertificate(read.value.announcement.certificate) : read
  if (!read.ok || !certificate.ok) throw new Error('the proof cannot be read')
  const credentials = [{ grant: OPAQUE_JWS, certificate: OPAQUE_JWS }]
  const announcement = {
    ...read.value.announcement,
    certificate: encodeCertificate({ ...certificate.value, credentials }),
  }
  const trust = await trustOf([changeNotice(encodeChangeProof({ ...read.value, announcement }))])
  expect(trust.members.changes).toHaveLength(1)
})

test('[MB4] a reader that knows only genesis accepts the headers of the founders, except announcements', async () => {
  const trust = await trustOf([])
  const accepted: number[] = []
  for (let height = 1; height <= network.chain.tip.height; height++) {
    const header = decidedHeader(sha256, network.store, height as Height)!
    if ((await verifyHeader(sha256, trust.members, trust, header)).ok) accepted.push(height)
  }
  expect(accepted).toEqual([1, 2, 4, 6])
})

test('[MB6] a client proves blocks, transactions and state from before, between and after', SLOWLY, async () => {
  const client = await clientOf(network)
  const proven = await Promise.all(written.toReversed().map((id) => client.provenTransaction(id)))
  expect(proven.map(({ votes }) => votes.map(({ cluster }) => cluster))).toEqual([
    [C1, C3, C4, C5],
    [C1, C2, C3, C4, C5],
    [C1, C2, C3, C4],
  ])
  const { blocks } = await client.provenBlocks({ from: 1 })
  expect(blocks).toHaveLength(network.chain.tip.height)
  const owners = [await ownerOf(C2), await ownerOf(C3), NEW_OWNER, await ownerOf(C5)]
  const answers = await Promise.all(owners.map(({ publicKey }) => client.provenQuery(`key/${publicKey}`)))
  expect(answers.map(({ value }) => value)).toEqual([
    [],
    [],
    [{ member: C3, agent: true }],
    [{ member: C5, agent: true }],
  ])
  expect((await client.provenMembers()).sets).toEqual(network.chain.members.sets)
  expect(await client.members()).toMatchObject({ set: { number: 7 }, open: [], keys: { [NEW_OWNER.publicKey]: C3 } })
  const saved = await (await clientOf(network)).proof({ query: 'record/between' })
  expect((await verifyProofFile(saved.text, { genesis })).shows).toMatchObject({ value: { value: 'between' } })
})

test(
  '[MB6] a client that is given what an earlier one has learned refuses a block of a former set',
  SLOWLY,
  async () => {
    const fork = another()
    for (let height = 1; height <= 9; height++) await fork.put(`false/${height}`)
    expect((await (await clientOf(fork)).provenBlock(8)).height).toBe(8)
    const { notices } = await (await clientOf(network)).provenMembers()
    await expect((await clientOf(fork, { notices })).provenBlock(8)).rejects.toMatchObject({ code: 'PROOF_INVALID' })
    const { text } = await (await clientOf(fork)).proof({ block: 8 })
    await expect(verifyProofFile(text, { genesis, notices })).rejects.toMatchObject({ code: 'PROOF_INVALID' })
    const files = { proof: text, genesis: JSON.stringify(genesis), changes: notices.join('\n') }
    for (const [name, content] of Object.entries(files)) writeFileSync(join(root, name), content)
    const command = ['verify', join(root, 'proof'), '--genesis', join(root, 'genesis')]
    expect(await runBaton(command)).toMatchObject({ status: 0 })
    expect((await runBaton([...command, '--owner-changes', join(root, 'changes')])).stderr).toContain('PROOF_INVALID')
    const incomplete = await clientOf(fork, { notices: notices.slice(1) })
    await expect(incomplete.provenBlock(8)).rejects.toMatchObject({ code: 'BAD_REQUEST' })
  },
)

async function donorOf(of: SignedConsortium, at: string, changes = of.notices): Promise<Donor> {
  const { store, chain, origin } = of
  return { folder: at, store, chain, origin, trust: await trustOf(of.notices), changes }
}

const verify = (at: string) => verifyFolder(at, { genesis, at: undefined, progress: () => {} })

test.each([
  ['its block', 0],
  ['its announcement', 1],
  ['the first block of the new set', 2],
])(
  '[MB6, LE20] a node takes the state of %s, fetches the earlier blocks, and its folder verifies',
  SLOWLY,
  async (_, later) => {
    const source = another()
    await source.join()
    await source.change({ kind: 'remove', cluster: C2, reason: 'ejected' })
    for (let block = 0; block < later; block++) await source.put(`later/${block}`)
    const donor = await donorOf(source, source.folder)
    const { own, outcome } = await takeState(donor, fresh())
    expect(outcome).toBe('taken')
    adoptStateFile(own)
    expect(await verify(own)).toMatchObject({ height: 7 + later, lacks: { from: 1 } })
    const store = openSqliteStore({ folder: own })
    try {
      const { members, nextTokens } = loadChain(sha256, source.origin, store)
      expect(members).toEqual(source.chain.members)
      expect(nextTokens.hash).toBe(source.chain.tokens.hash)
      await fetchHistory(donor, store)
      for (let height = 1 as Height; height <= 7 + later; height++) {
        expect(decidedHeader(sha256, store, height)).toEqual(decidedHeader(sha256, source.store, height))
      }
      store.commit()
    } finally {
      store.close()
    }
    expect(await verify(own)).toMatchObject({ blocks: 7 + later, lacks: null })
  },
)

test('[MB6, LE20] a node takes no state whose changes it cannot prove', SLOWLY, async () => {
  const source = another()
  await source.join()
  await source.put('a')
  const donor = await donorOf(source, source.folder, source.notices.slice(0, 2))
  expect((await takeState(donor, fresh())).outcome).toMatch(/no proof of change 3/)
  expect((await takeState({ ...donor, trust: await trustOf([]) }, fresh())).outcome).toMatch(/not proven/)
})

test('[MB6, BK3] a folder verifies across the changes, but not with a damaged or missing proof', SLOWLY, async () => {
  expect(await verify(folder)).toMatchObject({ blocks: network.chain.tip.height })
  expect(readDatabase('c1-1', folder).changes.map(({ kind }) => kind)).toContain('admit')
  const own = fresh()
  const source = new SignedConsortium(genesis, own)
  await source.join()
  source.store.commit()
  source.store.close()
  for (const statement of [
    "DELETE FROM state WHERE key = 'sys/proven-change/3'",
    "UPDATE state SET value = (SELECT value FROM state WHERE key = 'sys/proven-change/1') WHERE key = 'sys/proven-change/2'",
    "INSERT INTO state SELECT 'sys/proven-change/9', value FROM state WHERE key = 'sys/proven-change/1'",
  ]) {
    const copy = fresh()
    cpSync(own, copy, { recursive: true })
    const database = new DatabaseSync(join(copy, 'node.db'))
    database.exec(statement)
    database.close()
    await expect(verify(copy), statement).rejects.toMatchObject({ code: 'STORAGE_DAMAGED' })
  }
})
