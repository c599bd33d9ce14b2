/** The parts of the daemon that carry a retention out. */
import { mkdirSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { finish } from '@baton/shared/base/long-work'
import { readArchived, writeArchived } from '@baton/shared/core/chain/retention/copies'
import { droppedBlocks } from '@baton/shared/core/chain/retention/dropping'
import { firstBlock } from '@baton/shared/core/chain/state/first-block'
import { newestSet } from '@baton/shared/formats/members/member-list'
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { trustWith } from '../../../node-runtime/src/client/proof-file.ts'
import { numberOf } from '../../../node-runtime/src/daemon/chain/api-thread/index-terms.ts'
import { TransactionIndex } from '../../../node-runtime/src/daemon/chain/api-thread/transaction-index.ts'
import { watchArchiveGaps } from '../../../node-runtime/src/daemon/chain/archive/archive-gaps.ts'
import { requireOwnArchive } from '../../../node-runtime/src/daemon/chain/archive/identity.ts'
import { Copies } from '../../../node-runtime/src/daemon/chain/retention/copies.ts'
import { Dropper, type DropperPorts } from '../../../node-runtime/src/daemon/chain/retention/dropper.ts'
import { fetchKeptBlocks } from '../../../node-runtime/src/daemon/chain/snapshots/kept-blocks.ts'
import { NO_ROOM } from '../../../node-runtime/src/daemon/chain/snapshots/past-blocks.ts'
import type { Node } from '../../../node-runtime/src/daemon/node.ts'
import { openIndexFile } from '../../../node-runtime/src/daemon/store/index-file.ts'
import { openSqliteStore } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { StoredFolder } from '../../../node-runtime/src/daemon/store/stored-folder.ts'
import { takeBackup } from '../../../node-runtime/src/operator/backup/take-backup.ts'
import { useLimits } from '../../support/limits.ts'
import { signedGenesis } from '../../support/samples/signed-chain.ts'
import { startedJobs } from '../../support/started-jobs.ts'
import { startJobs, testNode } from '../../support/test-node.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'
import { linkedTo } from '../daemon/snapshots/donor.ts'
import { SignedConsortium } from '../members/signed-consortium.ts'
import { archiveAll, filesIn, portsOf } from './archived.ts'
import { afterKill, changingChain, dropSome, freshFolder } from './long-chain.ts'

const SLOWLY = { timeout: 60_000 }
const ROOMY = { fits: () => true }

beforeEach(() => useLimits({ blocksKept: 2, indexPart: 4 }))

/** 20 blocks of one transaction. */
async function records(): Promise<SignedConsortium> {
  const network = new SignedConsortium(await signedGenesis(4), freshFolder())
  onTestFinished(() => network.store.close())
  for (let block = 1; block <= 20; block++) await network.put(`record/${block}`)
  network.store.flush()
  return network
}

/** Its database is always too large. */
function dropIn(
  { store, chain }: SignedConsortium,
  archive: object | null,
  ports: Partial<DropperPorts>,
  clock = {},
): Node {
  const node = testNode({
    store,
    clock,
    config: { archive },
    state: () => ({ chain }),
    driver: { commitExecuted() {} },
  })
  const copies = { hasHeard: true, firstWithoutCopy: Number.POSITIVE_INFINITY, lastCopy: null }
  const usual = { copies, room: () => null, isDiskShort: () => false, neededByPeers: () => Number.POSITIVE_INFINITY }
  new Dropper(node, { keepMs: null, keepBytes: 1 }, { ...usual, ...ports })
  startJobs(node)
  return node
}

test('[AR1, RT7] a node drops no block that its archive lacks, or that a peer needs', SLOWLY, async () => {
  const network = await records()
  const { store } = network
  const archived = (to: number) => store.apply([writeArchived('here', { from: 1 as Height, to: to as Height })])
  archived(5)
  const node = dropIn(network, { folder: 'here' }, { neededByPeers: () => 11 }, { now: () => 0 })
  node.carried.archiveCheckedAt = 0
  await vi.waitUntil(() => firstBlock(store) > 1, SLOWLY)
  expect(firstBlock(store)).toBe(6)
  archived(19)
  store.flush()
  await vi.waitUntil(() => firstBlock(store) > 6, SLOWLY)
  expect(firstBlock(store)).toBe(11)
})

/** Of a node that has one peer, and has run for long enough to have heard it. */
function copiesOf(store: object, config: object, drops: boolean) {
  const time = { now: 0 }
  const node = testNode({
    store,
    clock: { now: () => time.now },
    config: { node: 'c1-n1', cluster: 'c1', archive: null, history: { lastCopy: 'warn' }, ...config },
    state: () => ({ chain: { members: { sets: [{ voters: ['c1', 'c2'] }] } } }),
    links: () => ({ open: () => [{ node: 'c2-n1', cluster: 'c2' }] }),
  })
  const copies = new Copies(node)
  time.now = 5_000
  const keeping = { t: 'keeping', first: 1 as Height, drops, lasts: !drops, archived: null } as const
  const tell = (height: number) => node.deliver('c2-n1' as never, { ...keeping, height: height as Height })
  return { node, copies, time, tell }
}

test(
  '[RT6] a node drops up to the last block of a keeper that is behind, says so, and warns if it stands',
  SLOWLY,
  async () => {
    const network = await records()
    const { store } = network
    const { node, copies, time, tell } = copiesOf(store, { retention: {} }, false)
    await tell(7)
    const note = vi.spyOn(dropIn(network, null, { copies }).work, 'note')
    await expect
      .poll(() => note.mock.lastCall, SLOWLY)
      .toEqual(['retention', expect.stringMatching(/reached block 8 yet/)])
    expect([firstBlock(store), node.alerts.reasons()]).toEqual([8, []])
    time.now += 5_000
    expect(node.alerts.reasons()).toMatchObject([{ code: 'last-copy' }])
    await tell(20)
    expect(node.alerts.reasons()).toEqual([])
  },
)

test('[RT7] a node that has begun without blocks guards them once it has caught up', async () => {
  let tip = 0
  const store = { tip: () => tip, stateValue: () => null }
  const { copies, tell } = copiesOf(store, { retention: null, fetchHistory: false }, true)
  const mayAt = async (own: number, ofPeer: number) => {
    tip = own
    await tell(ofPeer)
    return copies.mayGiveUpBlocks
  }
  expect([await mayAt(5, 9_000), await mayAt(9_000, 9_001), await mayAt(9_000, 90_000)]).toEqual([true, false, false])
})

test('[RT9] the only node with the kept blocks cannot stop while another node of its cluster fetches them', async () => {
  const { store } = await records()
  const { node, copies, time } = copiesOf(store, { retention: {}, cluster: 'c2' }, true)
  const obstacleAt = async (first: number, laterMs: number) => {
    time.now += laterMs
    const keeping = { t: 'keeping', height: 20 as Height, drops: true, lasts: false, archived: null } as const
    await node.deliver('c2-n1' as never, { ...keeping, first: first as Height })
    return copies.stopObstacle
  }
  expect(await obstacleAt(18, 0)).toMatch(/^c2-n1 is still fetching/)
  expect(await obstacleAt(10, 60_000)).toMatch(/^c2-n1 is still fetching/)
  expect(await obstacleAt(2, 1_000)).toBeNull()
})

test('[RT9] a node says that it lacks kept blocks, and raises an alert while no peer gives them', SLOWLY, async () => {
  const { store, chain } = await records()
  while (dropSome(store, chain, { excessBytes: 1e9 }) > 0);
  store.flush()
  let now = 0
  const node = testNode({
    store,
    clock: { now: () => now },
    config: { retention: { keepMs: 1e9, keepBytes: null } },
    state: () => ({ chain }),
    links: () => ({ open: () => [{ node: 'c2-n1', protocol: 99, certificate: {} }] }),
  })
  const [copies, ask] = [{ firstOf: () => 1, lacksKeptBlocks: false }, vi.fn(async () => new Uint8Array())]
  fetchKeptBlocks(node, { ask } as never, copies, ROOMY)
  startJobs(node)
  await vi.waitUntil(() => ask.mock.calls.length > 0, SLOWLY)
  expect([copies.lacksKeptBlocks, node.alerts.reasons()]).toEqual([true, []])
  now = LIMITS.stuckAfterMs
  expect(node.alerts.reasons()).toEqual([{ code: 'history-stuck', why: expect.stringContaining('c2-n1: it does not') }])
  copies.firstOf = () => Number.POSITIVE_INFINITY
  await expect.poll(() => [copies.lacksKeptBlocks, node.alerts.reasons()], SLOWLY).toEqual([false, []])
})

test.for([
  ['no room at all', () => false],
  ['no room for the smallest step', (writes: readonly unknown[]) => writes.length === 0],
] as const)(
  '[RT9, LM7] a node whose disk has %s says so, and neither stores kept blocks nor asks again',
  SLOWLY,
  async ([, room]) => {
    const genesis = await signedGenesis(4)
    const { network, folder } = await changingChain(genesis)
    const { chain, origin, notices: changes } = network
    const donor = { folder, store: network.store, chain, origin, changes, ...(await trustWith(genesis, changes)) }
    const store = openSqliteStore({ folder: afterKill(folder) })
    while (dropSome(store, chain, { excessBytes: 1e9 }) > 0);
    store.flush()
    const [first, clock] = [firstBlock(store), { now: vi.fn(() => 0) }]
    const fits = vi.fn<(writes: readonly unknown[]) => boolean>(room)
    const config = { retention: { keepMs: 1e9, keepBytes: null } }
    const given = { store, clock, config, state: () => ({ chain }), driver: { commitExecuted() {} } }
    const { node, questions, stop } = linkedTo(donor, undefined, given)
    onTestFinished(() => stop().then(() => store.close()))
    const copies = { firstOf: () => 1, lacksKeptBlocks: false }
    fetchKeptBlocks(node, questions, copies, { fits })
    const ask = vi.spyOn(questions, 'ask')
    node.jobs.start()
    const isStuck = () => {
      clock.now.mockReturnValue(clock.now() + LIMITS.stuckAfterMs)
      return node.alerts.reasons().length > 0
    }
    await vi.waitUntil(isStuck, SLOWLY)
    expect(node.alerts.reasons()).toEqual([{ code: 'history-stuck', why: expect.stringContaining(NO_ROOM) }])
    const [asked, looks] = [ask.mock.calls.length, fits.mock.calls.length]
    await vi.waitUntil(() => fits.mock.calls.length > looks + 1, SLOWLY)
    expect([firstBlock(store), ask.mock.calls.length, copies.lacksKeptBlocks]).toEqual([first, asked, false])
    fits.mockReturnValue(true)
    await expect.poll(() => firstBlock(store), SLOWLY).toBeLessThan(first)
    expect(node.alerts.reasons()).toEqual([])
  },
)

test('[RT9] a node fetches no dropped block again before the flush has removed it', SLOWLY, async () => {
  const { store, chain } = await records()
  while (dropSome(store, chain, { excessBytes: 1e9 }) > 0);
  const open = vi.fn(() => [{ node: 'c2-n1', protocol: 99, certificate: {} }])
  const config = { retention: { keepMs: 1e9, keepBytes: null } }
  const node = testNode({ store, config, state: () => ({ chain }), links: () => ({ open }) })
  const ask = vi.fn(async () => new Uint8Array())
  fetchKeptBlocks(node, { ask } as never, { firstOf: () => 1, lacksKeptBlocks: false }, ROOMY)
  startJobs(node)
  await vi.waitUntil(() => open.mock.calls.length > 2, SLOWLY)
  expect([store.block(1 as Height) === null, ask.mock.calls.length]).toEqual([false, 0])
  store.flush()
  await vi.waitUntil(() => ask.mock.calls.length > 0, SLOWLY)
})

test('[RT9, RT4] a time in which the chain stood does not end the promise', SLOWLY, async () => {
  const keepMs = 86_400_000
  const { network } = await changingChain(
    await signedGenesis(4),
    (height) => height * 1_000 + (height > 20 ? 9 * keepMs : 0),
  )
  const { store, chain } = network
  while (dropSome(store, chain, { excessBytes: 1e9, needed: 10 }) > 0);
  dropSome(store, chain, { keepMs, heartbeatBlockMs: newestSet(chain.members).policy.heartbeatBlockMs })
  store.flush()
  const links = () => ({ open: () => [{ node: 'c2-n1', protocol: 99, certificate: {} }] })
  const node = testNode({ store, config: { retention: { keepMs, keepBytes: null } }, state: () => ({ chain }), links })
  const copies = { firstOf: () => 1, lacksKeptBlocks: false }
  fetchKeptBlocks(node, { ask: async () => new Uint8Array() } as never, copies, ROOMY)
  startJobs(node)
  await expect.poll(() => copies.lacksKeptBlocks, { timeout: 20_000 }).toBe(true)
})

test('[AR1] a backup does not say that its node has archived anything', SLOWLY, async () => {
  const [folder, out] = [freshFolder(), join(freshFolder(), 'backup')]
  const network = new SignedConsortium(await signedGenesis(4), folder)
  await network.put('record')
  network.store.apply([writeArchived('here', { from: 1 as Height, to: 1 as Height })])
  network.store.commit()
  network.store.close()
  await takeBackup(folder, out, () => {})
  const archivedIn = (one: string) => {
    using stored = new StoredFolder(one)
    return readArchived(stored.chain, 'here')
  }
  expect([archivedIn(folder), archivedIn(out)]).toEqual([{ from: 1, to: 1 }, null])
})

test('[AR1] a restored node does not take an empty mount point for its archive', SLOWLY, async () => {
  const [data, archive, restored] = [freshFolder(), freshFolder(), join(freshFolder(), 'backup')]
  const network = new SignedConsortium(await signedGenesis(4), data)
  await network.put('record')
  network.store.commit()
  network.store.close()
  await requireOwnArchive(archive, data)
  await takeBackup(data, restored, () => {})
  for (const name of readdirSync(archive)) rmSync(join(archive, name))
  await expect(requireOwnArchive(archive, restored)).rejects.toThrow('is not the archive that this node has written to')
})

test('[RT1] on a nearly full disk, each flush drops little, and nothing is kept for peers', SLOWLY, async () => {
  const network = await records()
  const { store } = network
  const [flush, flushed] = [store.flush, [0]]
  store.flush = () => {
    flushed.push(droppedBlocks(store))
    flush()
  }
  dropIn(network, null, { room: () => ({ free: 300_000, size: 1e9 }), isDiskShort: () => true, neededByPeers: () => 1 })
  await vi.waitUntil(() => firstBlock(store) === 19, SLOWLY)
  expect(flushed).toEqual([0, 5, 10, 15])
})

test(
  '[RT6] the last copy stays until another one exists, however long that takes and however short the disk is',
  SLOWLY,
  async () => {
    const network = await records()
    let now = 0
    const copies = { hasHeard: true, firstWithoutCopy: 1, lastCopy: 'no other node has them' as string | null }
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    onTestFinished(() => void vi.useRealTimers())
    dropIn(network, null, { copies, isDiskShort: () => true }, { now: () => now })
    await vi.advanceTimersByTimeAsync(1_500)
    now = 1e12
    await vi.advanceTimersByTimeAsync(3_000)
    expect(firstBlock(network.store)).toBe(1)
    Object.assign(copies, { firstWithoutCopy: Number.POSITIVE_INFINITY, lastCopy: null })
    await vi.advanceTimersByTimeAsync(1_000)
    await vi.waitUntil(() => firstBlock(network.store) > 1, SLOWLY)
  },
)

test(
  '[AR1] an alert names the blocks that neither the node nor its folder has, until a setting ends it',
  SLOWLY,
  async () => {
    const network = await records()
    const { store, chain } = network
    const [folder, data] = [freshFolder(), freshFolder()]
    await archiveAll(portsOf(network, folder))
    await requireOwnArchive(folder, data)
    while (dropSome(store, chain, { excessBytes: 1e9 }) > 0);
    async function alertWith(from: number) {
      const looks: (() => unknown)[] = []
      const node = testNode({
        store,
        config: { fetchHistory: true, retention: {}, dataFolder: data },
        notices: { trust: { members: chain.members } },
        job: (_: unknown, look: () => unknown) => looks.push(look),
      })
      watchArchiveGaps(node, { folder, from, fileBytes: 1, everyMs: 1 })
      await looks.at(-1)!()
      return node.alerts.reasons()
    }
    expect(await alertWith(1)).toEqual([])
    rmSync(filesIn(folder).filter((file) => file.endsWith('.blocks'))[1]!)
    expect(await alertWith(1)).toEqual([
      { code: 'archive-gap', why: expect.stringMatching(/blocks 9 to 16,.*from = 17 /) },
    ])
    expect(await alertWith(17)).toEqual([])
    store.apply([writeArchived(folder, { from: 9 as Height, to: 19 as Height })])
    expect(await alertWith(1), 'a note does not bring a file back').toMatchObject([{ code: 'archive-gap' }])
    rmSync(folder, { recursive: true })
    mkdirSync(folder)
    expect(await alertWith(1), '[AR7] a share that is not mounted has lost no file').toEqual([])
  },
)

test('[RT2] the index loses the parts of dropped blocks', SLOWLY, async () => {
  const network = await records()
  const { store } = network
  const [folder, failures] = [freshFolder(), [] as unknown[]]
  const index = new TransactionIndex({
    folder,
    reader: store,
    hash: sha256,
    log: { warn() {} },
    load: async () => ({ isBusy: false, room: null, isInSyncSet: true }),
    note() {},
    failed: (error) => void failures.push(error),
    onDemand: false,
  })
  onTestFinished(() => index.stop())
  index.start(startedJobs())
  const found = () => finish(index.find({ key: 'record/' }, null, 100)).places.map(({ height }) => height)
  await expect.poll(found, SLOWLY).toHaveLength(20)
  for (let block = 21; block <= 25; block++) await network.put(`record/${block}`)
  while (dropSome(store, network.chain, { excessBytes: 1e9 }) > 0);
  store.flush()
  await expect.poll(found, SLOWLY).toEqual([25, 24])
  // Each search takes a step of the index.
  for (let part = 0; part < 8; part++) found()
  index.stop()
  const file = openIndexFile(folder, 'current')
  onTestFinished(() => file.close())
  expect([file.partBefore(numberOf({ height: 17 as Height, index: 0 })), failures]).toEqual([null, []])
})

test('[RT6] nodes that share an archive tell the same id', async () => {
  const { store } = await records()
  async function told(folder: string) {
    const dataFolder = temporaryFolder()
    await requireOwnArchive(folder, dataFolder)
    const { node, copies } = copiesOf(store, { dataFolder, archive: { folder } }, false)
    node.jobs.start()
    await vi.waitUntil(() => copies.own.archive).finally(() => node.jobs.stop())
    return copies.own.archive
  }
  const shared = temporaryFolder()
  expect(await told(shared)).toBe(await told(shared))
  expect(await told(shared)).not.toBe(await told(temporaryFolder()))
})
