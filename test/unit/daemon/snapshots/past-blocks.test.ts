/** Earlier and damaged blocks come from a peer: real databases, keys, certificates and frames. */

import { cpSync, mkdtempSync, rmSync, statfsSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height, NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { finish } from '@baton/shared/base/long-work'
import type { Application } from '@baton/shared/core/chain/application'
import { type ChainState, genesisChain } from '@baton/shared/core/chain/chain'
import { buildBlock } from '@baton/shared/core/chain/codec/block'
import { encodeCertificate } from '@baton/shared/core/chain/codec/certificate'
import { decodeSigned, transactionId } from '@baton/shared/core/chain/codec/transaction'
import { executeBlock } from '@baton/shared/core/chain/execution/execute-block'
import type { RulesVersion } from '@baton/shared/core/chain/execution/rules-votes'
import { firstBlock, writeHistoryPlace } from '@baton/shared/core/chain/state/first-block'
import { checkStoredBlock, damagedHeightIn } from '@baton/shared/core/chain/state/stored-block'
import type { CommitCertificate } from '@baton/shared/core/chain/types'
import { RecordsAndTransfers } from '@baton/shared/core/ledger/built-in/records-and-transfers'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { genesisHash, membersOfGenesis } from '@baton/shared/formats/genesis/schema'
import type { StatePage, WantState } from '@baton/shared/formats/peer-messages'
import { NoticeBook } from '@baton/shared/trust/notice-book'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { scanBlocks } from '../../../../node-runtime/src/daemon/chain/api-thread/block-scan.ts'
import { BlockRepair } from '../../../../node-runtime/src/daemon/chain/snapshots/block-repair.ts'
import { HistoryFetcher } from '../../../../node-runtime/src/daemon/chain/snapshots/history-fetcher.ts'
import { fetchKeptBlocks } from '../../../../node-runtime/src/daemon/chain/snapshots/kept-blocks.ts'
import { NO_ROOM } from '../../../../node-runtime/src/daemon/chain/snapshots/past-blocks.ts'
import { ServedBlocks } from '../../../../node-runtime/src/daemon/chain/snapshots/served-blocks.ts'
import { StateQuestions } from '../../../../node-runtime/src/daemon/chain/snapshots/state-questions.ts'
import { StateServer } from '../../../../node-runtime/src/daemon/chain/snapshots/state-server.ts'
import { Credentials } from '../../../../node-runtime/src/daemon/chain/verification/credentials.ts'
import { DiskRoomWatch } from '../../../../node-runtime/src/daemon/host/disk-room.ts'
import type { Node } from '../../../../node-runtime/src/daemon/node.ts'
import type { Work } from '../../../../node-runtime/src/daemon/status/background-work.ts'
import { openSqliteStore, type SqliteStore } from '../../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { Jobs } from '../../../../node-runtime/src/platform/jobs.ts'
import { useLimits } from '../../../support/limits.ts'
import { OUTSIDER } from '../../../support/samples/fixed-network.ts'
import { CLUSTERS, certificateOf, masterOf, signedGenesis } from '../../../support/samples/signed-chain.ts'
import { startJobs, testNode } from '../../../support/test-node.ts'
import { buildProposal } from '../../../support/unpaused.ts'
import { answerQuery, encodePeer, encodeSigned } from '../../../support/whole-forms.ts'
import { dropSome } from '../../retention/long-chain.ts'
import { storedBlocksOf } from '../stored-blocks.ts'

const PEER = 'c1-1' as NodeId
const SLOWLY = { timeout: 30_000 }
const folder = mkdtempSync(join(tmpdir(), 'baton-past-'))
let genesis: Genesis
let small: Awaited<ReturnType<typeof storedChain>>
let folders = 0

type Put = readonly [key: string, value: string]

/** A closed database with these blocks. Each transaction writes one record. A proposer that lies takes them all, even those that were executed. */
async function storedChain(
  blocks: readonly (readonly Put[])[],
  application: Application,
  { rules = 3 as RulesVersion, lies = false } = {},
) {
  const path = join(folder, String(folders++))
  const store = openSqliteStore({ folder: path })
  const head = { network: genesis.network, genesis: genesisHash(sha256, genesis) }
  const context = { hash: sha256, reader: store, application }
  const masterships = await Promise.all(CLUSTERS.map((cluster) => masterOf(genesis, cluster, 1)))
  let chain: ChainState = genesisChain(sha256, {
    members: membersOfGenesis(sha256, genesis),
    application,
    rules,
  })
  let lastCommit: CommitCertificate | null = null
  for (const puts of blocks) {
    const transactions = puts.map(([key, value]) => {
      const bundle = { ...head, sender: OUTSIDER.publicKey, nonce: 'n', until: 900 as Height }
      const signed = decodeSigned(
        sha256,
        encodeSigned({ ...bundle, actions: [{ kind: 'put', key, value }] }, new Uint8Array(64)),
      )
      if (!signed.ok) throw new Error(signed.why)
      return signed.value
    })
    let proposal = buildProposal(
      chain,
      { proposer: CLUSTERS[0]!, time: 1, transactions, masterships, lastCommit },
      context,
    )
    if (lies) {
      const block = buildBlock(sha256, { ...proposal.block, transactions: transactions.map(({ bytes }) => bytes) })
      proposal = { ...proposal, block, transactions }
    }
    lastCommit = await certificateOf(proposal.block, masterships)
    const executed = executeBlock(chain, { ...proposal, certificate: encodeCertificate(lastCommit) }, context)
    store.apply(executed.writes)
    chain = executed.chain
  }
  store.commit()
  store.close()
  return { path, chain, application }
}

/** Opens a copy, after a change to its file. */
function copyOf({ path }: { readonly path: string }, change: (database: DatabaseSync) => void = () => {}): SqliteStore {
  const copy = join(folder, String(folders++))
  cpSync(path, copy, { recursive: true })
  const database = new DatabaseSync(join(copy, 'node.db'))
  change(database)
  database.close()
  const store = openSqliteStore({ folder: copy })
  onTestFinished(() => store.close())
  return store
}

/** A node whose one peer has this store. Its jobs run. */
function linkedWith(donor: SqliteStore, store: SqliteStore, given: object = {}) {
  const link = { isUp: true, asked: [] as WantState['page'][], note: vi.fn() }
  const giving = testNode({
    store: donor,
    send(_: NodeId, message: StatePage) {
      expect(encodePeer(message).length).toBeLessThanOrEqual(LIMITS.peerFrameBytes)
      void node.deliver(PEER, message)
    },
  })
  const server = new StateServer(giving, () => {})
  const node: Node = testNode({
    config: { history: {} },
    store,
    state: () => ({ chain: { members: membersOfGenesis(sha256, genesis) } }),
    notices: { trust: new NoticeBook(genesis).trust },
    credentials: new Credentials(genesis),
    driver: { commitExecuted: () => store.commitWithoutSync() },
    work: { note: (_: Work, why: string | null) => link.note(why) },
    links: () => ({ open: () => [{ node: PEER, protocol: 7 }] }),
    send(_: NodeId, message: WantState) {
      link.asked.push(message.page)
      if (link.isUp) void giving.deliver('own' as NodeId, message)
      return link.isUp
    },
    ...given,
  })
  const questions = new StateQuestions(node)
  onTestFinished(() => void [questions.stop(), server.stop()])
  startJobs(node)
  return { link, node, questions }
}

/** Fetches the blocks before `end` into a copy that lacks them. */
function fetching(chain: typeof small, end: number, disk: Pick<DiskRoomWatch, 'fits'> = { fits: () => true }) {
  const store = copyOf(chain, (database) => {
    database.exec(
      `DELETE FROM blocks WHERE height < ${end - 2}; UPDATE transactions SET receipt = x'' WHERE height < ${end}`,
    )
  })
  store.apply([writeHistoryPlace({ next: 1 as Height, changed: 0 as Height, end: end as Height })])
  const { link, node, questions } = linkedWith(copyOf(chain), store)
  new HistoryFetcher(node, questions, disk)
  return { store, link }
}

function repairing(store: SqliteStore, donor = copyOf(small)) {
  const { link, node, questions } = linkedWith(donor, store)
  const repair = new BlockRepair(node, questions)
  const alert = () => node.alerts.reasons()[0]?.why ?? null
  return { link, repair, alert, blocks: storedBlocksOf(store, membersOfGenesis(sha256, genesis), repair.failed) }
}

/** Changes one bit, so many bytes before the end of the value. */
const flip = (table: string, column: string, where: string, fromEnd: number) => (database: DatabaseSync) => {
  const value = database.prepare(`SELECT ${column} AS value FROM ${table} WHERE ${where}`).get()!.value as Uint8Array
  value[value.length - fromEnd]! ^= 1
  database.prepare(`UPDATE ${table} SET ${column} = ? WHERE ${where}`).run(value)
}
const run = (statement: string) => (database: DatabaseSync) => database.exec(statement)

beforeAll(async () => {
  genesis = await signedGenesis(3)
  const versions = [1, 2, 3, 4, 5].map((version): Put[] => [['invoice', `version ${version}`]])
  small = await storedChain(versions, new RecordsAndTransfers(genesis))
})
afterAll(() => rmSync(folder, { recursive: true }))

test('[HI5, LE20] history passes blocks of the largest size, and receipts that exceed a frame', async () => {
  const data = 'r'.repeat(LIMITS.receiptBytes - 100)
  const application = Object.assign(new RecordsAndTransfers(genesis), {
    execute: () => ({ ok: true, writes: [], data }),
  })
  const full = (name: string) =>
    Array.from(
      { length: LIMITS.blockBytes / LIMITS.recordValueBytes },
      (_, n): Put => [`${name}${n}`, 'v'.repeat(LIMITS.recordValueBytes)],
    )
  const large = await storedChain([[], full('a'), full('b'), [], [], []], application as Application)
  const { store, link } = fetching(large, 6)
  await expect.poll(() => firstBlock(store), SLOWLY).toBe(1)
  const { block, receipts } = finish(checkStoredBlock(sha256, store, 2 as Height))
  expect(block.bytes.length).toBeGreaterThan(LIMITS.blockBytes - LIMITS.transactionBytes)
  expect(receipts.length * receipts[0]!.length).toBeGreaterThan(LIMITS.peerFrameBytes)
  expect(link.asked).toContain('piece')
}, 60_000)

test('[LM7] a node stores no earlier blocks while its disk has no room for them, and says so', SLOWLY, async () => {
  let fits = false
  const { store, link } = fetching(small, 4, { fits: () => fits })
  await expect.poll(() => link.note.mock.lastCall, SLOWLY).toEqual([NO_ROOM])
  const [asked, noted] = [link.asked.length, link.note.mock.calls.length]
  await vi.waitUntil(() => link.note.mock.calls.length > noted, SLOWLY)
  expect([store.block(1 as Height), link.asked.length]).toEqual([null, asked])
  fits = true
  await expect.poll(() => firstBlock(store), SLOWLY).toBe(1)
  expect(link.note).toHaveBeenLastCalledWith(null)
})

test(
  '[LM7] on a real disk that is short, earlier blocks wait only while they would leave too little',
  SLOWLY,
  async () => {
    const { bavail, bsize } = statfsSync(folder)
    const short = { diskFreePart: 1, diskFreeBytes: 1e15, diskFloorPart: 1, diskReservePart: 1e-9 }
    useLimits({ ...short, diskFloorBytes: 0.75 * bavail * bsize })
    const disk = new DiskRoomWatch(testNode({ config: { dataFolder: folder }, store: copyOf(small) }), () => undefined)
    disk.look()
    const { store, link } = fetching(small, 4, disk)
    await expect.poll(() => link.note.mock.lastCall, SLOWLY).toEqual([NO_ROOM])
    expect([disk.isFull, store.block(1 as Height)]).toEqual([false, null])
    useLimits({ ...short, diskFloorBytes: 0 })
    await expect.poll(() => firstBlock(store), SLOWLY).toBe(1)
    expect(disk.isShort).toBe(true)
  },
)

test('[LM7] a node does not blame its disk for blocks that no peer gives', SLOWLY, async () => {
  const { link } = fetching(small, 4, { fits: () => false })
  link.isUp = false
  await expect.poll(() => link.note.mock.lastCall, SLOWLY).toEqual([expect.stringContaining(PEER)])
  expect(link.note).not.toHaveBeenCalledWith(NO_ROOM)
})

test('[HI1, HI2] history says why it cannot go on, and asks the peer that has failed again', async () => {
  const { store, link } = fetching(small, 4)
  link.isUp = false
  await expect.poll(() => link.note.mock.lastCall, SLOWLY).toEqual([`${PEER}: the link with it is lost`])
  link.isUp = true
  await expect.poll(() => firstBlock(store), SLOWLY).toBe(1)
  expect(link.note).toHaveBeenLastCalledWith(null)
})

test.each([
  ['a transaction', flip('blocks', 'bytes', 'height = 3', 70)],
  ['a signature of its certificate', flip('blocks', 'certificate', 'height = 3', 10)],
  ['a receipt', flip('transactions', 'receipt', 'height = 3', 1)],
  ['the id of a transaction', flip('transactions', 'id', 'height = 3', 1)],
  ['the place of a transaction', run('UPDATE transactions SET height = 2 WHERE height = 3')],
  ['its roots', flip('state', 'value', "key = 'sys/roots/3'", 40)],
  ['its hash', run('UPDATE blocks SET hash = result WHERE height = 3')],
  ['its result', run('UPDATE blocks SET result = hash WHERE height = 3')],
  ['its whole row', run('DELETE FROM blocks WHERE height = 3')],
])('[HI3] a block with damage in %s is not returned, and is replaced', async (_, damage) => {
  const { alert, blocks } = repairing(copyOf(small, damage))
  expect(() => finish(blocks.whole(3 as Height))).toThrow('the stored block 3 is damaged')
  expect(alert()).toMatch(/^stored blocks are damaged: 3\./)
  await expect.poll(() => alert(), SLOWLY).toBeNull()
  expect(finish(blocks.whole(3 as Height))).toEqual(finish(checkStoredBlock(sha256, copyOf(small), 3 as Height)))
})

test.each([0, 1])(
  '[HI3] no changed bit of a block or its certificate reaches a peer that lags (request %i)',
  async (request) => {
    const store = copyOf(small)
    const rows = [2, 3, 4].map((height) => store.block(height as Height)!)
    const [found, send] = [new Set<unknown>(), vi.fn()]
    const node = testNode({
      store: { ...store, block: (height: number) => rows[height - 2] ?? null },
      state: () => ({ chain: small.chain }),
      send,
    })
    const served = new ServedBlocks(node, (error) => found.add(damagedHeightIn(error)))
    function sent(): Promise<number> {
      const blocks = rows.map(({ bytes, certificate }) => ({ block: bytes, certificate }))
      return new Promise((resolve) => {
        send.mockImplementation((_, message) => resolve(message.blocks.length))
        served.send(PEER, { t: 'blocks', request, height: 5 as Height, blocks })
      })
    }
    expect(await sent()).toBe(3)
    for (const bytes of [rows[1]!.bytes, rows[1]!.certificate]) {
      for (let at = 0; at < bytes.length; at += request === 0 ? 3 : 97) {
        found.clear()
        bytes[at]! ^= 1
        expect([await sent(), ...found], `byte ${at} of ${bytes.length}`).toEqual([1, 3])
        bytes[at]! ^= 1
      }
    }
  },
)

test('[HI3] no changed bit in a block or its receipt changes the history of a record', () => {
  const store = copyOf(small)
  const { chain, application } = small
  const history = (reader: SqliteStore) => answerQuery(chain, 'history/invoice', { hash: sha256, reader, application })
  const whole = history(store)
  const stored = store.block(3 as Height)!
  const { block, receipts } = finish(checkStoredBlock(sha256, store, 3 as Height))
  const [bytes, receipt] = [stored.bytes, receipts[0]!]
  const reader: SqliteStore = {
    ...store,
    block: (height) => (height === 3 ? stored : store.block(height)),
    transaction(id) {
      const found = store.transaction(id)
      return found?.height === 3 ? { ...found, receipt } : found
    },
  }
  let refused = 0
  for (const changed of [bytes.subarray(-block.transactions[0]!.length), receipt]) {
    for (const at of changed.keys()) {
      changed[at]! ^= 1
      let answer = whole
      try {
        answer = history(reader)
      } catch (error) {
        expect(error).toMatchObject({ code: 'STORAGE_DAMAGED', details: { height: 3 } })
        refused++
      }
      expect(answer).toEqual(whole)
      changed[at]! ^= 1
    }
  }
  expect(refused).toBeGreaterThan(receipt.length)
})

test('[HI1, HI3] the scan finds damage that nobody reads; a peer with the same damage does not give it, and the repair says so', async () => {
  const damage = flip('blocks', 'bytes', 'height = 3', 70)
  const store = copyOf(small, damage)
  const { repair, blocks, link } = repairing(store, copyOf(small, damage))
  const jobs = new Jobs()
  scanBlocks({ reader: store, blocks, note: () => {}, restMs: 1 }, jobs)
  jobs.start()
  await expect.poll(() => link.note.mock.lastCall, SLOWLY).toEqual([`block 3: ${PEER}: it does not give block 3`])
  jobs.stop()
  expect(repair.damaged).toEqual([3])
})

/** LE4: block 4 executes a transaction, which that block or block 8 repeats. */
const REPEATED: Put = ['invoice', 'paid']
const PLACES = { 'the same block': 4, 'a later block': 8 } as const
type Place = keyof typeof PLACES

function repeating(place: Place, rules: RulesVersion = 3) {
  const blocks = Array.from({ length: 14 }, (_, at): Put[] => [['other', `${at + 1}`]])
  blocks[3]!.push(REPEATED)
  blocks[PLACES[place] - 1]!.push(['between', 'them'], REPEATED)
  return storedChain(blocks, new RecordsAndTransfers(genesis), { rules, lies: true })
}

/** A copy that has dropped the blocks before `first`. */
function droppedBefore(first: number, stored: typeof small): SqliteStore {
  const store = copyOf(stored)
  while (dropSome(store, stored.chain, { excessBytes: 1e9, needed: first }) > 0);
  store.flush()
  expect(firstBlock(store)).toBe(first)
  return store
}

/** With `expired`, the state at the tip no longer has the id of the repeated transaction. */
const useIds = (ids: 'kept' | 'expired') =>
  useLimits({ blocksKept: 2, ...(ids === 'expired' && { transactionHeights: 5 }) })

function expectFirstReceipt(store: SqliteStore, stored: typeof small): void {
  const whole = copyOf(stored)
  const checked = (reader: SqliteStore) => [4, 8].map((at) => finish(checkStoredBlock(sha256, reader, at as Height)))
  const id = transactionId(sha256, checked(whole)[0]!.block.transactions[1]!)
  expect(store.transaction(id)).toMatchObject({ height: 4, index: 1 })
  expect(checked(store)).toEqual(checked(whole))
}

test.for([
  ['the same block', 1],
  ['the same block', 3],
  ['a later block', 1],
  ['a later block', 3],
] as const)(
  '[LE4, HI3] a repair keeps the first receipt of a transaction that %s repeats (rules %i)',
  async ([place, rules]) => {
    const stored = await repeating(place, rules)
    const store = copyOf(stored, run(`UPDATE blocks SET result = hash WHERE height = ${PLACES[place]}`))
    const { repair, link } = repairing(store, copyOf(stored))
    repair.found(PLACES[place] as Height, 'damaged')
    await expect.poll(() => link.note.mock.lastCall, SLOWLY).toEqual([null])
    expectFirstReceipt(store, stored)
  },
)

test.for([
  [1, 4, 8],
  [1, 8, 4],
  [3, 4, 8],
  [3, 8, 4],
] as const)(
  '[LE4, HI3] the lost row of a repeated transaction returns as the first (rules %i, blocks %i and %i)',
  async ([rules, ...heights]) => {
    const stored = await repeating('a later block', rules)
    const store = copyOf(stored, run('DELETE FROM transactions WHERE height = 4 AND position = 1'))
    const { repair } = repairing(store, copyOf(stored))
    for (const height of heights) repair.found(height as Height, 'damaged')
    await expect.poll(() => repair.damaged, SLOWLY).toEqual([])
    expectFirstReceipt(store, stored)
  },
)

test.for(['the same block', 'a later block'] as const)(
  '[LE4, LE20] history keeps the first receipt of a transaction that %s repeats (rules 1)',
  async (place) => {
    const stored = await repeating(place, 1)
    const { store } = fetching(stored, 12)
    await expect.poll(() => firstBlock(store), SLOWLY).toBe(1)
    expectFirstReceipt(store, stored)
  },
)

const LACKING = [
  ['the same block', 'kept'],
  ['the same block', 'expired'],
  ['a later block', 'kept'],
  ['a later block', 'expired'],
] as const

test.for(LACKING)(
  '[LE4, LE20] history keeps the first receipt of a transaction that %s of the page repeats (id %s)',
  async ([place, ids]) => {
    useIds(ids)
    const stored = await repeating(place)
    const store = droppedBefore(12, stored)
    const { node, questions } = linkedWith(copyOf(stored), store)
    new HistoryFetcher(node, questions, { fits: () => true })
    await expect.poll(() => firstBlock(store), SLOWLY).toBe(1)
    expectFirstReceipt(store, stored)
  },
)

test('[LE4, LE20] history brings the first receipt of an expired id whose repeat was repaired before', async () => {
  useIds('expired')
  const stored = await repeating('a later block')
  const store = droppedBefore(7, stored)
  const { node, questions } = linkedWith(copyOf(stored), store)
  const repair = new BlockRepair(node, questions)
  repair.found(8 as Height, 'damaged')
  await expect.poll(() => repair.damaged, SLOWLY).toEqual([])
  new HistoryFetcher(node, questions, { fits: () => true })
  await expect.poll(() => firstBlock(store), SLOWLY).toBe(1)
  expectFirstReceipt(store, stored)
})

test.for([
  ...LACKING.map(([place, ids]) => [place, ids, [3]] as const),
  ['a later block', 'kept', [7, 3]],
  ['a later block', 'expired', [7, 3]],
] as const)(
  '[LE4, RT9] a fetch backwards keeps the first receipt of a transaction that %s repeats (id %s, steps to %j)',
  async ([place, ids, steps]) => {
    useIds(ids)
    const stored = await repeating(place)
    const store = droppedBefore(12, stored)
    const config = { retention: { keepMs: null, keepBytes: 1e12 } }
    const { node, questions } = linkedWith(copyOf(stored), store, { config, state: () => stored })
    const firstOf = () => (steps.find((first) => first < firstBlock(store)) ?? 3) - 2
    fetchKeptBlocks(node, questions, { firstOf, lacksKeptBlocks: false }, { fits: () => true })
    await expect.poll(() => firstBlock(store), SLOWLY).toBe(3)
    expectFirstReceipt(store, stored)
  },
)
