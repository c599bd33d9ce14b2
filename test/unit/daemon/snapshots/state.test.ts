/** One node takes the state of another one (LE20): real databases, keys and certificates; the link between them is a function that can alter pages. */

import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { decodeCanonical, encodeCanonical } from '@baton/shared/base/codec/cbor'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height, NodeId, PublicKey } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { type ChainState, genesisChain } from '@baton/shared/core/chain/chain'
import { encodeCertificate } from '@baton/shared/core/chain/codec/certificate'
import { decodeSigned } from '@baton/shared/core/chain/codec/transaction'
import { executeBlock } from '@baton/shared/core/chain/execution/execute-block'
import { loadChain } from '@baton/shared/core/chain/state/stored-chain'
import type { OwnedAction } from '@baton/shared/core/chain/transactions/actions'
import type { CommitCertificate, SignedTransaction } from '@baton/shared/core/chain/types'
import { RecordsAndTransfers } from '@baton/shared/core/ledger/built-in/records-and-transfers'
import { readReference } from '@baton/shared/core/ledger/owned/references'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { membersOfGenesis } from '@baton/shared/formats/genesis/schema'
import { NoticeBook } from '@baton/shared/trust/notice-book'
import * as fc from 'fast-check'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { openSqliteStore, type SqliteStore } from '../../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { adoptStateFile } from '../../../../node-runtime/src/daemon/store/state-file.ts'
import { seedOr } from '../../../checks/seed.ts'
import { OUTSIDER } from '../../../support/samples/fixed-network.ts'
import { CLUSTERS, certificateOf, masterOf, signedGenesis } from '../../../support/samples/signed-chain.ts'
import { buildProposal } from '../../../support/unpaused.ts'
import { encodeSigned } from '../../../support/whole-forms.ts'
import { type Alter, type Donor, fetchHistory, linkedTo, takeState } from './donor.ts'

const BLOCKS = 12
/** The first height with version 3 of the ledger rules. */
const VERSION_3 = 6
const folder = mkdtempSync(join(tmpdir(), 'baton-state-'))
let genesis: Genesis
let donor: SqliteStore
let chain: ChainState
let transactions: readonly SignedTransaction[]
let runs = 0

const application = () => new RecordsAndTransfers(genesis)
const origin = () => ({
  members: membersOfGenesis(sha256, genesis),
  application: application(),
  rules: genesis.rules,
})

beforeAll(async () => {
  genesis = await signedGenesis(2)
  donor = openSqliteStore({ folder: join(folder, 'donor') })
  chain = genesisChain(sha256, origin())
  const masters = await Promise.all(CLUSTERS.map((cluster) => masterOf(genesis, cluster, 1)))
  let lastCommit: CommitCertificate | null = null
  const context = { hash: sha256, reader: donor, application: application() }
  const sent: SignedTransaction[] = []
  for (let number = 0; number < BLOCKS; number++) {
    const head = { network: genesis.network, genesis: chain.genesis, nonce: `${number}` }
    const actions = [1, 2, 3].map((key) => ({ kind: 'put', key: `k${number}/${key}`, value: 'ü'.repeat(key) }) as const)
    const sign = (sender: PublicKey, ...its: readonly OwnedAction[]) => {
      const bytes = encodeSigned({ ...head, sender, until: 900 as Height, actions: its }, new Uint8Array(64))
      const signed = decodeSigned(sha256, bytes)
      if (!signed.ok) throw new Error(signed.why)
      return signed.value
    }
    const once = { kind: 'once', reference: `${number}`, content: chain.genesis } as const
    sent.push(sign(OUTSIDER.publicKey, ...actions, ...(number + 1 >= VERSION_3 ? [once] : [])))
    const votes = (number === 0 ? genesis.clusters : []).map(({ cluster, ownerKeys }) =>
      sign(ownerKeys[0]!, { kind: 'put', key: `rules/3/${cluster}`, value: `${VERSION_3}` }),
    )
    const input = {
      proposer: CLUSTERS[0]!,
      time: 1,
      transactions: [sent.at(-1)!, ...votes],
      masterships: masters,
      lastCommit,
    }
    const proposal = buildProposal(chain, input, context)
    lastCommit = await certificateOf(proposal.block, masters)
    const executed = executeBlock(chain, { ...proposal, certificate: encodeCertificate(lastCommit) }, context)
    // The last block is executed, but not in the tables yet: the one before it is the newest that can be taken.
    if (number === BLOCKS - 1) donor.flush()
    donor.apply(executed.writes)
    chain = executed.chain
  }
  transactions = sent
})
afterAll(() => {
  donor.close()
  rmSync(folder, { recursive: true })
})

const fromDonor = (): Donor => ({
  folder: join(folder, 'donor'),
  store: donor,
  chain,
  origin: origin(),
  trust: new NoticeBook(genesis).trust,
  changes: [],
})
const take = (alter?: Alter) => takeState(fromDonor(), join(folder, `own-${runs++}`), alter)

function decode(page: Uint8Array): unknown {
  const decoded = decodeCanonical(page)
  return decoded.ok ? decoded.value : null
}

test('[LE20] the state is taken whole, with the ids of earlier transactions but without their results; then the earlier blocks follow', async () => {
  const { own, outcome, missed } = await take()
  expect([outcome, missed]).toEqual(['taken', 1])
  adoptStateFile(own)
  const store = openSqliteStore({ folder: own })
  try {
    const taken = loadChain(sha256, origin(), store)
    expect(taken.tip.height).toBe(BLOCKS - 1)
    expect(taken.tip.result).toBe(donor.block((BLOCKS - 1) as Height)!.result)
    expect(store.stateValue('r/k3/2')).toEqual(donor.stateValue('r/k3/2'))
    expect(taken.votes.from.get(3)).toBe(VERSION_3)
    expect(readReference({ get: (key) => store.stateValue(key) }, OUTSIDER.publicKey, '7')).toMatchObject({ height: 8 })
    const { id } = transactions[3]!
    expect(store.transaction(id)).toMatchObject({ height: 4, receipt: new Uint8Array(0) })
    expect(store.block(4 as Height)).toBeNull()
    await fetchHistory(fromDonor(), store)
    expect(store.transaction(id)).toEqual(donor.transaction(id))
    for (const height of [1, 4, BLOCKS - 1] as Height[]) expect(store.block(height)).toEqual(donor.block(height))
  } finally {
    store.close()
  }
})

test('[LE20] a page with one changed byte is refused, whichever it is', async () => {
  await fc.assert(
    fc.property(
      fc.constantFrom('head', 'hashes', 'leaves', 'entries'),
      fc.nat(),
      fc.integer({ min: 1, max: 255 }),
      async (kind, at, by) => {
        const { outcome } = await take((page, of) => {
          if (of.t !== 'wantState' || of.page !== kind || page.page.length < 8) return page
          const changed = page.page.slice()
          changed[at % changed.length]! ^= by
          return { ...page, page: changed }
        })
        expect(outcome).toMatch(/cannot be copied/)
      },
    ),
    { numRuns: 20, seed: seedOr(20) },
  )
})

test('[LE20] a peer that leaves out entries, sends one twice instead, or has none of this height any more, gives no state', async () => {
  const empty = await take((page, of) =>
    of.t === 'wantState' && of.page === 'entries' ? { ...page, page: new Uint8Array(0) } : page,
  )
  expect(empty.outcome).toMatch(/does not have this state any more/)
  const twice = await take((page, of) => {
    if (of.t !== 'wantState' || of.page !== 'entries' || page.page.length < 100) return page
    const [rows] = decode(page.page) as [[string, Uint8Array][]]
    return { ...page, page: encodeCanonical([[rows[0], ...rows.slice(0, -1)]]) }
  })
  expect(twice.outcome).toMatch(/out of order/)
  const short = await take((page, of) =>
    of.t === 'wantState' && of.page === 'entries' ? { ...page, page: Uint8Array.of(0x81, 0x80) } : page,
  )
  expect(short.outcome).toMatch(/has sent 0 of \d+ entries/)
})

test('[RT7] a view whose blocks are dropped ends, so that the peer can get a newer one', async () => {
  const store = Object.create(donor, { block: { value: () => null } })
  const { questions, stop } = linkedTo({ ...fromDonor(), store }, undefined, {})
  onTestFinished(stop)
  expect(await questions.ask('c1-1' as NodeId, 'head', 0 as Height)).toHaveLength(0)
  await expect.poll(() => readdirSync(join(folder, 'donor/served-states'))).toEqual([])
})

test('[LE55] a peer that finds a view too old and asks again does not keep it open, and so gets a newer one', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  onTestFinished(() => void vi.useRealTimers())
  const { questions, stop } = linkedTo(fromDonor(), undefined, {})
  onTestFinished(stop)
  const views = new Set<string>()
  for (let asked = 0; asked < 4; asked++) {
    expect(await questions.ask('c1-1' as NodeId, 'head', 0 as Height)).not.toHaveLength(0)
    for (const file of readdirSync(join(folder, 'donor/served-states'))) if (file.endsWith('.db')) views.add(file)
    vi.advanceTimersByTime(LIMITS.stateIdleMs / 3)
  }
  expect(views.size).toBe(2)
})
