import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { finish } from '@baton/shared/base/long-work'
import { writeHistoryPlace } from '@baton/shared/core/chain/state/first-block'
import { damagedHeightIn } from '@baton/shared/core/chain/state/stored-block'
import type { SignedTransaction } from '@baton/shared/core/chain/types'
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import type { FoundPlaces, Place, Search } from '../../../node-runtime/src/api/node-service.ts'
import { TransactionIndex } from '../../../node-runtime/src/daemon/chain/api-thread/transaction-index.ts'
import type { DiskRoom } from '../../../node-runtime/src/daemon/host/disk-room.ts'
import { useLimits } from '../../support/limits.ts'
import { startedJobs } from '../../support/started-jobs.ts'
import { ALICE, BOB, bundle, CAROL, Ledger, mint, OWNER, put, signed, transfer } from '../ledger/ledger-network.ts'

let folder: string
let ledger: Ledger
let room: DiskRoom | null
let isInSyncSet: boolean
const [warn, note, failed] = [vi.fn(), vi.fn(), vi.fn()]
const running: TransactionIndex[] = []
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'baton-index-'))
  ledger = new Ledger()
  room = null
  isInSyncSet = false
  vi.clearAllMocks()
})
afterEach(() => {
  for (const index of running.splice(0)) index.stop()
  rmSync(folder, { recursive: true })
})

function open(
  chain = ledger,
  options: { readonly pagesMax?: number; readonly onDemand?: true } = {},
): TransactionIndex {
  const ports = {
    folder,
    reader: chain.store,
    hash: sha256,
    log: { warn },
    note,
    failed,
    load: async () => ({ isBusy: false, room, isInSyncSet }),
    onDemand: false,
  }
  const index = new TransactionIndex({ ...ports, ...options })
  running.push(index)
  index.start(startedJobs())
  return index
}

/** Waits until the index has the whole chain. */
async function whole(index: TransactionIndex, chain = ledger): Promise<TransactionIndex> {
  await expect.poll(() => reach(index)).toBe(chain.store.tip())
  return index
}

function reach(index: TransactionIndex): Height | null {
  try {
    return finish(index.find({ key: '' }, null, 1)).indexed
  } catch {
    return null
  }
}

/** All results, page by page. */
function found(index: TransactionIndex, search: Search, limit = 3): readonly string[] {
  const places: Place[] = []
  let before: Place | null = null
  do {
    const page: FoundPlaces = finish(index.find(search, before, limit))
    places.push(...page.places)
    before = page.next
  } while (before !== null)
  return places.map(({ height, index }) => `${height}.${index}`)
}

const many = (count: number, key: string) =>
  Array.from({ length: count }, (_, n) => signed(ALICE, put(`${key}${n}`, 'v')))

test('[API15] transactions are found by sender, account and the beginning of a key, newest first', async () => {
  ledger.run(signed(OWNER, mint(ALICE, 100)), signed(ALICE, put('a/1', 'v')), signed(ALICE, transfer(BOB, 10, 0)))
  ledger.run(signed(BOB, put('a/2', 'v')), signed(BOB, put('b', 'v')), signed(BOB, transfer(ALICE, 5, 0)))
  const index = await whole(open())
  expect(found(index, { sender: ALICE })).toEqual(['1.2', '1.1'])
  expect(found(index, { account: ALICE })).toEqual(['2.2', '1.2', '1.0'])
  expect(found(index, { account: CAROL })).toEqual([])
  expect(found(index, { key: 'a/' })).toEqual(['2.0', '1.1'])
  expect(found(index, { key: '' })).toEqual(['2.1', '2.0', '1.1'])
})

test('[API15] a follower begins its index with its first search, and keeps it from then on', async () => {
  ledger.run(signed(ALICE, put('a/1', 'v')))
  const index = open(ledger, { onDemand: true })
  await sleep(20)
  expect(readdirSync(folder)).toEqual([])
  expect(found(await whole(index), { key: 'a/' })).toEqual(['1.0'])
  index.stop()
  ledger.run(signed(ALICE, put('a/2', 'v')))
  note.mockClear()
  open(ledger, { onDemand: true })
  await expect.poll(() => note.mock.calls.length, { timeout: 10_000 }).toBeGreaterThan(0)
})

test('[API15] a master or standby begins its index unasked', async () => {
  isInSyncSet = true
  open(ledger, { onDemand: true })
  await expect.poll(() => readdirSync(folder)).toContain('index.db')
})

test('[API15] an index that was begun on demand answers BUSY, not a part of the matches, until it has reached the tip, also after a restart', async () => {
  ledger.run(...many(3, 'a/'))
  room = { free: 0, size: 1e12 }
  const index = open(ledger, { onDemand: true })
  await expect.poll(() => reach(index) ?? readdirSync(folder)).toContain('index.db')
  expect(() => found(index, { key: 'a/' })).toThrow(/its index has reached height 0 so far/)
  index.stop()
  note.mockClear()
  const restarted = open(ledger, { onDemand: true })
  await expect.poll(() => note.mock.calls.length).toBeGreaterThan(0)
  expect(() => found(restarted, { key: 'a/' })).toThrow(/its index has reached height 0 so far/)
})

test('[API15] an index that has once reached the tip answers after a restart, also when the disk is too full for it to grow', async () => {
  ledger.run(signed(ALICE, put('a/1', 'v')))
  ;(await whole(open(ledger, { onDemand: true }))).stop()
  ledger.run(signed(ALICE, put('a/2', 'v')))
  room = { free: 0, size: 1e12 }
  const restarted = open(ledger, { onDemand: true })
  await expect.poll(() => reach(restarted)).toBe(1)
  expect(found(restarted, { key: 'a/' })).toEqual(['1.0'])
})

/** The node has the blocks from this height on. */
function beginAt(end: number): void {
  ledger.store.apply([writeHistoryPlace({ next: 1 as Height, changed: 0 as Height, end: end as Height })])
}

test('[HI4] the index begins with the first block that the node has, says so, and fills when the earlier ones arrive', async () => {
  for (const key of ['a/1', 'a/2', 'a/3']) ledger.run(signed(ALICE, put(key, 'v')))
  beginAt(2)
  const index = await whole(open())
  const page = finish(index.find({ key: 'a/' }, null, 10))
  expect(page).toMatchObject({ places: [{ height: 3 }, { height: 2 }], next: { height: 2, index: 0 }, first: 2 })
  expect(() => finish(index.find({ key: 'a/' }, page.next, 10))).toThrow(/lacks the blocks before 2/)
  expect(() => finish(index.find({ key: 'a/1' }, null, 10))).toThrow(/lacks the blocks before 2/)
  beginAt(1)
  await expect.poll(() => finish(index.find({ key: 'a/' }, null, 10)).first).toBe(1)
  expect(found(index, { key: 'a/' })).toEqual(['3.0', '2.0', '1.0'])
  index.stop()
  expect(readdirSync(folder)).toEqual(['index.db'])
  expect(found(await whole(open()), { key: 'a/' })).toEqual(['3.0', '2.0', '1.0'])
})

test('[HI4, LM7] the index of earlier blocks does not make a node full: it waits and says so, while new blocks are found', async () => {
  for (const key of ['a/1', 'a/2']) ledger.run(signed(ALICE, put(key, 'v')))
  room = { free: 2 * LIMITS.diskFloorBytes - 1, size: 1e12 }
  beginAt(2)
  const index = await whole(open())
  beginAt(1)
  note.mockClear()
  useLimits({ indexCommitMs: 0 })
  ledger.run(signed(ALICE, put('a/3', 'v')))
  await whole(index)
  await expect.poll(() => note.mock.lastCall).toEqual([expect.stringContaining('for the earlier blocks')])
  expect(note).not.toHaveBeenCalledWith(null)
  expect(finish(index.find({ key: 'a/' }, null, 10))).toMatchObject({ places: { length: 2 }, first: 2 })
  room = { ...room, free: room.free + 1 }
  await expect.poll(() => finish(index.find({ key: 'a/' }, null, 10)).first).toBe(1)
  await expect.poll(() => note.mock.lastCall).toEqual([null])
})

test.each([2, 4])(
  '[HI4] an index of three blocks goes on after the node has taken the state before block %i',
  async (first) => {
    for (const key of ['a/1', 'a/2', 'a/3']) ledger.run(signed(ALICE, put(key, 'v')))
    ;(await whole(open())).stop()
    ledger.run(signed(ALICE, put('a/4', 'v')))
    beginAt(first)
    vi.useFakeTimers()
    const index = open()
    await vi.advanceTimersByTimeAsync(2 * LIMITS.indexRetryMs).finally(() => vi.useRealTimers())
    const page = finish(index.find({ key: 'a/' }, null, 10))
    expect(page).toMatchObject({ first, next: { height: first, index: 0 }, indexed: 4 })
    expect(page.places).toHaveLength(5 - first)
  },
)

test('[HI1, HI3] the index stops before a damaged block, and says so', async () => {
  for (const key of ['a/1', 'a/2']) ledger.run(signed(ALICE, put(key, 'v')))
  const { bytes } = ledger.store.block(2 as Height)!
  bytes[bytes.length - 1]! ^= 1
  open()
  await expect.poll(() => note.mock.lastCall?.[0]).toMatch(/block 2 is damaged/)
  expect(damagedHeightIn(failed.mock.lastCall![0])).toBe(2)
})

test('[API15] bundles are found by each record and account that they name', async () => {
  ledger = new Ledger(undefined, undefined, 2)
  ledger.run(
    bundle(ALICE, [
      { kind: 'put', key: 'a/1', value: '' },
      { kind: 'pay', to: BOB, amount: 1, from: CAROL },
      { kind: 'put', key: 'a/2', value: '' },
    ]),
  )
  const index = await whole(open())
  for (const search of [{ sender: ALICE }, { key: 'a/1' }, { key: 'a/2' }, { account: BOB }, { account: CAROL }]) {
    expect(found(index, search), JSON.stringify(search)).toEqual(['1.0'])
  }
})

test('[API15] a transaction that writes several records is found once', async () => {
  ledger = new Ledger(undefined, undefined, 2)
  const write = (key: string) => ({ kind: 'put', key, value: 'v' }) as const
  ledger.run(bundle(ALICE, ['a/1', 'a/2', 'a/3', 'b'].map(write)), bundle(BOB, ['a/4', 'a/5'].map(write)))
  const index = await whole(open())
  expect(found(index, { key: 'a/' }, 1)).toEqual(['1.1', '1.0'])
  expect(found(index, { key: '' })).toEqual(['1.1', '1.0'])
})

test('[API15] a key is compared by its bytes: no character is a wildcard, and no letter equals another', async () => {
  const keys = [
    '100%',
    '1000',
    'a_b',
    'aXb',
    'a*b',
    'A_b',
    '应收/甲',
    '应收/乙',
    'e\u0301',
    '\u00e9',
    '\u{1f600}x',
    '\uffff',
    "a'b",
    'a\0b',
  ]
  ledger.run(...keys.map((key) => signed(ALICE, put(key, 'v'))))
  const index = await whole(open())
  const keysOf = (key: string) => found(index, { key }).map((place) => keys[Number(place.split('.')[1])])
  for (const key of keys) expect(keysOf(key), key).toEqual([key])
  expect(keysOf('应收/')).toEqual(['应收/乙', '应收/甲'])
  expect(keysOf('a')).toEqual(['a\0b', "a'b", 'a*b', 'aXb', 'a_b'])
  expect(keysOf('%')).toEqual([])
})

test('[API15] pages have every transaction once, also while the chain grows and over several parts of the index', async () => {
  const blocks = Math.ceil(LIMITS.indexPart / 1_000)
  for (let n = 0; n < blocks; n++) ledger.run(...many(1_000, `k/${n}/`))
  const index = await whole(open())
  const places: Place[] = []
  let before: Place | null = null
  do {
    const page: FoundPlaces = finish(index.find({ key: 'k/' }, before, 700))
    places.push(...page.places)
    before = page.next
    ledger.run(signed(ALICE, put('k/new', 'v')))
    await expect.poll(() => reach(index)).toBeGreaterThan(blocks)
  } while (before !== null)
  const expected = Array.from(
    { length: blocks * 1_000 },
    (_, n) => `${blocks - Math.floor(n / 1_000)}.${999 - (n % 1_000)}`,
  )
  expect(places.map(({ height, index: at }) => `${height}.${at}`)).toEqual(expected)
  expect(found(index, { key: 'k/0/7' }, 50)).toHaveLength(111)
  expect(found(index, { sender: BOB })).toEqual([])
})

test('[API15] the index continues after a restart, and is made anew when it was deleted, damaged or made from another chain', async () => {
  ledger.run(...many(3, 'a'))
  ;(await whole(open())).stop()
  ledger.run(...many(3, 'b'))
  const expected = ['2.2', '2.1', '2.0', '1.2', '1.1', '1.0']
  const again = await whole(open())
  expect(found(again, { sender: ALICE })).toEqual(expected)
  again.stop()

  for (const file of readdirSync(folder)) rmSync(join(folder, file))
  const anew = await whole(open())
  expect(found(anew, { sender: ALICE })).toEqual(expected)
  anew.stop()

  writeFileSync(join(folder, 'index.db'), 'not a database, but long enough to look like a damaged one'.repeat(100))
  const repaired = await whole(open())
  expect(found(repaired, { sender: ALICE })).toEqual(expected)
  repaired.stop()
  expect(warn).not.toHaveBeenCalled()

  const other = new Ledger()
  other.run(...many(1, 'x'))
  other.run(...many(1, 'y'))
  const foreign = open(other)
  await expect.poll(() => warn.mock.calls.length).toBe(1)
  foreign.stop()
  expect(found(await whole(open(other), other), { sender: ALICE })).toEqual(['2.0', '1.0'])
})

test('[API15] an index that is ahead of the chain finds nothing until the chain has its last block', async () => {
  const transactions: readonly SignedTransaction[] = many(2, 'a')
  ledger.run(transactions[0]!)
  ledger.run(transactions[1]!)
  ;(await whole(open())).stop()
  const behind = new Ledger()
  behind.run(transactions[0]!)
  const index = open(behind)
  await expect.poll(() => reach(index)).toBe(0)
  expect(found(index, { sender: ALICE })).toEqual([])
  behind.run(transactions[1]!)
  await whole(index, behind)
  expect(found(index, { sender: ALICE })).toEqual(['2.0', '1.0'])
  expect(warn).not.toHaveBeenCalled()
})

test('[API15] the index leaves the last free space of a disk to the node', async () => {
  room = { free: LIMITS.indexFreeBytes - 1, size: 1e12 }
  ledger.run(...many(1, 'a'))
  const index = open()
  await expect.poll(() => reach(index)).toBe(0)
  expect(found(index, { sender: ALICE })).toEqual([])
  expect(note).toHaveBeenLastCalledWith('its disk has too little free space')
})

test('[API15] on a full disk, what is in the index can still be found, and it continues when there is space', async () => {
  ledger.run(...many(3, 'first'))
  ;(await whole(open())).stop()
  ledger.run(...many(1_000, 'more'))
  const index = open(ledger, { pagesMax: 8 })
  await expect.poll(() => warn.mock.calls.length).toBe(1)
  expect(warn.mock.calls[0]![1]).toMatch(/^the index of transactions continues later: no space left/)
  expect(note.mock.calls).toEqual([[expect.stringMatching(/^no space left/)]])
  expect(reach(index)).toBe(1)
  expect(found(index, { sender: ALICE })).toEqual(['1.2', '1.1', '1.0'])
  index.stop()
  expect(found(await whole(open()), { sender: ALICE }, 100)).toHaveLength(1_003)
})

test('[API15] the index goes on when dropped blocks have made room in the database of a full node', async () => {
  room = { free: LIMITS.indexFreeBytes / 2, size: 1e12, reusable: LIMITS.indexFreeBytes }
  ledger.run(...many(1, 'a'))
  expect(found(await whole(open()), { sender: ALICE })).toEqual(['1.0'])
  running.pop()!.stop()
  room = { ...room, free: 1_000 }
  open()
  await expect.poll(() => note.mock.lastCall).toEqual(['its disk has too little free space'])
})

test.each([
  ['is made anew if its rows of dropped blocks free enough', 9, 1, 0],
  ['stays if few of its blocks are dropped', 2, 1, 10],
  ['stays if a new one would have no room either', 9, 1e6, 10],
])('[API15] an index without room %s', async (_, first, lacking, height) => {
  for (let block = 0; block < 10; block++) ledger.run(...many(1, `${block}/`))
  ;(await whole(open())).stop()
  beginAt(first)
  room = { free: LIMITS.indexFreeBytes - lacking, size: 1e12 }
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const index = open()
  await vi.advanceTimersByTimeAsync(2 * LIMITS.indexRetryMs)
  expect([reach(index) ?? 0, warn.mock.calls.length]).toEqual([height, Number(height === 0)])
  room = null
  await vi.advanceTimersByTimeAsync(2 * LIMITS.indexRetryMs)
  expect(reach(index)).toBe(10)
})
