import { copyFileSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height } from '@baton/shared/base/ids'
import { checkArchivePage, decodeArchivePage } from '@baton/shared/core/chain/retention/archive-page'
import { type Heights, writeArchived } from '@baton/shared/core/chain/retention/copies'
import { firstBlock, readHistoryPlace } from '@baton/shared/core/chain/state/first-block'
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { openHeader } from '../../../node-runtime/src/api/open-header.ts'
import { trustWith } from '../../../node-runtime/src/client/proof-file.ts'
import { ArchiveFile } from '../../../node-runtime/src/daemon/chain/archive/archive-file.ts'
import { Archiver } from '../../../node-runtime/src/daemon/chain/archive/archiver.ts'
import { keepArchive } from '../../../node-runtime/src/daemon/chain/archive/keep-archive.ts'
import { accepted } from '../../../node-runtime/src/daemon/chain/snapshots/accepted.ts'
import { HistoryFetcher } from '../../../node-runtime/src/daemon/chain/snapshots/history-fetcher.ts'
import { Credentials } from '../../../node-runtime/src/daemon/chain/verification/credentials.ts'
import { openArchive } from '../../../node-runtime/src/operator/archive/open-archive.ts'
import { verifyArchive } from '../../../node-runtime/src/operator/archive/verify-archive.ts'
import { verifyFolder } from '../../../node-runtime/src/operator/backup/verify-folder.ts'
import { useLimits } from '../../support/limits.ts'
import { signedGenesis } from '../../support/samples/signed-chain.ts'
import { startJobs, testNode } from '../../support/test-node.ts'
import { SignedConsortium } from '../members/signed-consortium.ts'
import { archiveAll, changeByte, filesIn, genesis, portsOf, verified } from './archived.ts'
import { changingChain, dropSome, freshFolder } from './long-chain.ts'

const SLOWLY = { timeout: 120_000 }

beforeEach(() => useLimits({ blocksKept: 2, statePageBytes: 4_000 }))

test('[AR2] a file of format 1 stays readable, and no receipt in it can be replaced', SLOWLY, async () => {
  const file = join(import.meta.dirname, '../../golden/archive-1.blocks')
  const opened = await openArchive(file, await signedGenesis(3))
  expect(await verifyArchive(opened, () => {})).toMatchObject({ blocks: 4, transactions: 2, damaged: [] })

  // As shared/formats/archive-format.md says.
  const bytes = readFileSync(file)
  const head = JSON.parse(gunzipSync(bytes.subarray(-36 - bytes.readUInt32BE(bytes.length - 36), -36)).toString())
  const page = accepted(decodeArchivePage(new Uint8Array(gunzipSync(bytes.subarray(16, 16 + head.pages[0][1])))))
  const next = await openHeader(opened.trust, page.next)
  const [first, second, ...others] = page.blocks
  const forged = [
    { blocks: [{ ...first!, receipts: second!.receipts }, second!, ...others] },
    { blocks: [{ ...first!, credentials: null }, second!, ...others] },
    { blocks: [first!, ...others] },
    { certificate: page.next.certificate },
  ]
  const passes = (change: object) => checkArchivePage(sha256, { ...page, ...change }, next, 1 as Height).ok
  expect([{}, ...forged].map(passes)).toEqual([true, false, false, false, false])
})

test('[AR1] two nodes share a folder, and a file counts only when it is whole', SLOWLY, async () => {
  const { network } = await changingChain(genesis)
  const archive = freshFolder()
  const broken = () => {
    throw new Error('no space left')
  }
  await expect(archiveAll(portsOf(network, archive, { goesOn: broken }))).rejects.toThrow('no space left')
  expect(filesIn(archive)).toEqual([])
  await Promise.all(['n1', 'n2'].map((writer) => archiveAll(portsOf(network, archive, { writer }))))
  expect(filesIn(archive)).toHaveLength(3)
  changeByte(filesIn(archive)[1]!, 100)
  expect(await archiveAll(portsOf(network, archive))).toEqual([false, true, false])
  expect(await verified(archive)).toMatchObject({ files: 3, gaps: [], damaged: [] })

  // What this node reads is not what the network has signed.
  const ports = portsOf(network, freshFolder())
  const evidence = (height: Height) => ({ ...ports.blocks.evidence(height)!, credentials: [] })
  const blocks = {
    whole: ports.blocks.whole.bind(ports.blocks),
    header: ports.blocks.header.bind(ports.blocks),
    evidence,
  }
  await expect(archiveAll({ ...ports, blocks })).rejects.toMatchObject({ code: 'STORAGE_DAMAGED' })
  expect(filesIn(ports.folder)).toEqual([])
})

test('[AR1] a file that the folder has counts only after a sync of the file and of the folder', SLOWLY, async () => {
  const { network } = await changingChain(genesis)
  const ports = portsOf(network, freshFolder(), { everyMs: 1e9 })
  await archiveAll(ports)
  await using file = await open(filesIn(ports.folder)[0]!)
  const sync = vi.spyOn(Object.getPrototypeOf(file), 'sync')
  onTestFinished(() => sync.mockRestore())
  expect([await archiveAll(ports), sync.mock.calls.length]).toEqual([[false], 2])
})

test('[AR1] a node waits for a folder that is missing, and goes on in one that was emptied', SLOWLY, async () => {
  const { network } = await changingChain(genesis)
  const disk = join(freshFolder(), 'mounted')
  const [folder, node] = [join(disk, 'archive'), testNode()]
  const [notes, archived] = [[] as unknown[], [] as unknown[]]
  keepArchive(
    {
      ...portsOf(network, folder),
      reader: Object.assign(network.store, { catchUp() {} }),
      log: node.log,
      dataFolder: freshFolder(),
      from: 1e12,
      note: (why) => void notes.push(why),
      async archived(heights, isChecked) {
        if (isChecked) return
        archived.push(heights)
        for (const file of blocksIn(folder)) rmSync(file)
      },
    },
    { add: node.job, isStopped: false },
  )
  startJobs(node)
  await vi.waitUntil(() => notes.length > 0, SLOWLY)
  expect([notes[0], archived]).toEqual([expect.stringContaining('there is no such folder'), []])
  mkdirSync(disk)
  await vi.waitUntil(() => archived.length === 3 && notes.at(-1) === null, SLOWLY)
  expect(archived).toEqual([8, 16, 24].map((to) => ({ from: 1, to })))
})

test('[AR4] a node is filled from an archive, also past a damaged file', SLOWLY, async () => {
  const { network, folder } = await changingChain(genesis)
  const { store, chain, notices } = network
  const archive = freshFolder()
  await archiveAll(portsOf(network, archive, { everyMs: 30_000 }))
  changeByte(filesIn(archive)[0]!, 3_000)
  await archiveAll(portsOf(network, archive))
  while (dropSome(store, chain, { excessBytes: 1e9 }) > 0);
  store.flush()
  const { trust } = await trustWith(genesis, notices)
  const node = testNode({
    store,
    config: { history: { from: archive } },
    notices: { trust },
    credentials: new Credentials(trust),
    links: () => ({ open: () => [] }),
    driver: { commitExecuted() {} },
  })
  new HistoryFetcher(node, undefined as never, { fits: () => true })
  startJobs(node)
  await vi.waitUntil(() => readHistoryPlace(store) === null, SLOWLY)
  store.commit()
  store.close()
  expect(await verifyFolder(folder, { genesis, progress() {} })).toMatchObject({ blocks: 25, lacks: null })
})

test('[AR7] a lost file is written again, and nothing counts as archived in an empty mount point', SLOWLY, async () => {
  const { network } = await changingChain(genesis)
  const [folder, node] = [join(freshFolder(), 'archive'), testNode()]
  const archived = vi.fn(async () => {})
  let why: string | null = null
  const reader = Object.assign(network.store, { catchUp() {} })
  const note = (said: string | null) => {
    why = said
  }
  keepArchive(
    {
      ...portsOf(network, folder),
      reader,
      log: node.log,
      dataFolder: freshFolder(),
      from: 1,
      note,
      archived,
    },
    { add: node.job, isStopped: false },
  )
  startJobs(node)
  const [first] = await vi.waitUntil(
    () => existsSync(folder) && blocksIn(folder).length > 1 && blocksIn(folder),
    SLOWLY,
  )
  rmSync(first!)
  await vi.waitUntil(() => existsSync(first!), SLOWLY)
  // A file that is whole before the disk goes would be told after it.
  await new Promise<void>((told) => archived.mockImplementationOnce(async () => told()))
  renameSync(folder, `${folder}-away`)
  mkdirSync(folder)
  archived.mockClear()
  await vi.waitUntil(() => why?.includes('is not the archive'), SLOWLY)
  expect(archived).not.toHaveBeenCalled()
})

test('[AR7, RT6] a node no longer says that it has archived blocks whose file is lost for good', SLOWLY, async () => {
  const { network } = await changingChain(genesis)
  const [folder, node, archived] = [freshFolder(), testNode(), vi.fn(async () => {})]
  await archiveAll(portsOf(network, folder))
  network.store.apply([writeArchived(folder, { from: 1 as Height, to: 24 as Height })])
  while (dropSome(network.store, network.chain, { excessBytes: 1e9 }) > 0);
  rmSync(blocksIn(folder)[1]!)
  const reader = Object.assign(network.store, { catchUp() {} })
  const ports = { reader, log: node.log, dataFolder: freshFolder(), from: 1, note() {}, archived }
  keepArchive({ ...portsOf(network, folder), ...ports }, { add: node.job, isStopped: false })
  startJobs(node)
  await expect.poll(() => archived.mock.calls[0], SLOWLY).toEqual([{ from: 17, to: 24 }, true])
})

test('[AR1, RT6] a restored node counts the earlier files of its folder, down to a damaged one', SLOWLY, async () => {
  const { network } = await changingChain(genesis)
  const [folder, node, archived] = [freshFolder(), testNode(), vi.fn(async (_: Heights | null) => {})]
  await archiveAll(portsOf(network, folder))
  while (dropSome(network.store, network.chain, { excessBytes: 1e9 }) > 0);
  const passedOver = vi.fn()
  const archiver = new Archiver(portsOf(network, folder, { passedOver }))
  changeByte(blocksIn(folder)[0]!, 100)
  const reader = Object.assign(network.store, { catchUp() {} })
  const ports = { reader, log: node.log, dataFolder: freshFolder(), from: 1, note() {}, archived }
  keepArchive({ ...portsOf(network, folder), ...ports }, { add: node.job, isStopped: false })
  startJobs(node)
  expect(firstBlock(reader)).toBeGreaterThan(17)
  await expect.poll(() => archived.mock.lastCall?.[0]?.from, SLOWLY).toBe(9)
  for (const _ of [1, 2]) expect(await archiver.earlier(9 as Height)).toBeNull()
  expect(passedOver.mock.calls).toEqual([[expect.stringContaining('restore it from another copy')]])
  changeByte(blocksIn(folder)[0]!, 100)
  expect(await archiver.earlier(9 as Height)).toBe(1)
})

test('[AR1, RT6] an earlier file that cannot be read is named, and counts when it can', SLOWLY, async () => {
  const { network } = await changingChain(genesis)
  const [folder, passedOver] = [freshFolder(), vi.fn()]
  await archiveAll(portsOf(network, folder))
  const [archiver, first] = [new Archiver(portsOf(network, folder, { passedOver })), blocksIn(folder)[0]!]
  const opening = vi.spyOn(ArchiveFile, 'open')
  onTestFinished(() => opening.mockRestore())
  opening.mockRejectedValueOnce(Object.assign(new Error('i/o error'), { code: 'EIO' }))
  expect(await archiver.earlier(9 as Height)).toBeNull()
  expect(passedOver.mock.calls).toEqual([[expect.stringContaining(`${first} cannot be verified`)]])
  expect(await archiver.earlier(9 as Height)).toBe(1)
})

test('[AR1, RT6] an earlier file of another chain of the network does not count', SLOWLY, async () => {
  const [{ network }, other] = [await changingChain(genesis), new SignedConsortium(genesis, freshFolder())]
  onTestFinished(() => other.store.close())
  for (let blocks = 0; blocks < 30; blocks++) await other.decide()
  const [folder, foreign] = [freshFolder(), freshFolder()]
  await archiveAll(portsOf(network, folder))
  await archiveAll(portsOf(other, foreign))
  while (dropSome(network.store, network.chain, { excessBytes: 1e9 }) > 0);
  expect(await new Archiver(portsOf(network, folder)).earlier(17 as Height)).toBe(9)
  rmSync(blocksIn(folder)[1]!)
  for (const file of blocksIn(foreign).slice(0, 2)) copyFileSync(file, join(folder, basename(file)))
  expect((await new Archiver(portsOf(network, folder)).list()).with(16)).toMatchObject([{ from: 9, to: 16 }])
  expect(await new Archiver(portsOf(network, folder)).earlier(17 as Height)).toBeNull()
})

function blocksIn(folder: string): readonly string[] {
  return filesIn(folder).filter((file) => file.endsWith('.blocks'))
}
