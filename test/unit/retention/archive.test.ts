import { copyFileSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height } from '@baton/shared/base/ids'
import { firstBlock, readHistoryPlace } from '@baton/shared/core/chain/state/first-block'
import { beforeEach, expect, test, vi } from 'vitest'
import { trustWith } from '../../../node-runtime/src/client/proof-file.ts'
import { StoredBlocks } from '../../../node-runtime/src/daemon/chain/api-thread/stored-blocks.ts'
import { Archiver, type ArchiverPorts } from '../../../node-runtime/src/daemon/chain/archive/archiver.ts'
import { keepArchive } from '../../../node-runtime/src/daemon/chain/archive/keep-archive.ts'
import { HistoryFetcher } from '../../../node-runtime/src/daemon/chain/snapshots/history-fetcher.ts'
import { Credentials } from '../../../node-runtime/src/daemon/chain/verification/credentials.ts'
import { openArchive } from '../../../node-runtime/src/operator/archive/open-archive.ts'
import { verifyArchive } from '../../../node-runtime/src/operator/archive/verify-archive.ts'
import { verifyFolder } from '../../../node-runtime/src/operator/backup/verify-folder.ts'
import { useLimits } from '../../support/limits.ts'
import { signedGenesis } from '../../support/samples/signed-chain.ts'
import { startJobs, testNode } from '../../support/test-node.ts'
import { runBaton } from '../cli/run-baton.ts'
import { SignedConsortium } from '../members/signed-consortium.ts'
import { changingChain, dropSome, freshFolder } from './long-chain.ts'

const SLOWLY = { timeout: 120_000 }
const YEAR = 365 * 86_400_000
const genesis = await signedGenesis(4)

beforeEach(() => useLimits({ blocksKept: 2, blockRange: 3 }))

/** A file for each eight seconds of the chain. */
function portsOf({ store }: SignedConsortium, folder: string, more: Partial<ArchiverPorts> = {}) {
  const blocks = new StoredBlocks({ hash: sha256, reader: store, checkSignatures() {}, failed() {} })
  const quiet = { notices: () => [], goesOn() {}, passedOver() {} }
  return { folder, writer: 'n1', genesis, reader: store, blocks, fileBytes: 1e9, everyMs: 8_000, ...quiet, ...more }
}

/** Returns whether each file was written. */
async function archiveAll(ports: ArchiverPorts): Promise<readonly boolean[]> {
  const [archiver, written] = [new Archiver(ports), [] as boolean[]]
  for (let next = 1; next < ports.reader.tip(); ) {
    const file = await archiver.archive(next as Height, true)
    if (file !== null) written.push(file.isWritten)
    next = (file?.to ?? next - 1) + 1
  }
  return written
}

const verified = async (folder: string) => verifyArchive(await openArchive(folder, genesis), () => {})
const filesIn = (folder: string) => readdirSync(folder).map((name) => join(folder, name))

function changeByte(file: string, at: number): void {
  const bytes = readFileSync(file)
  bytes[at]! ^= 1
  writeFileSync(file, bytes)
}

function commandIn(folder: string) {
  const file = join(folder, 'genesis.json')
  writeFileSync(file, JSON.stringify(genesis))
  return (...words: string[]) => runBaton([...words, '--genesis', file])
}

test('[AR4] a payment of ten years ago is proven from the archive with genesis alone', SLOWLY, async () => {
  const { network, folder, payment } = await changingChain(genesis, (height) => (height * YEAR) / 2)
  const [archive, own] = [freshFolder(), freshFolder()]
  await archiveAll(portsOf(network, archive, { everyMs: 3 * YEAR }))
  while (dropSome(network.store, network.chain, { keepMs: YEAR, heartbeatBlockMs: YEAR }) > 0);
  expect(firstBlock(network.store)).toBe(23)
  network.store.close()
  rmSync(folder, { recursive: true })

  const [baton, proof] = [commandIn(own), join(own, 'proof.json')]
  const shown = await baton('query', 'transaction', payment, '--archive', archive, '--save', proof, '--json')
  const { time, ...proven } = JSON.parse(shown.stdout)
  expect(proven).toMatchObject({ height: 3, receipt: { ok: true }, effects: [{ kind: 'pay', amount: 125 }] })
  expect(network.chain.tip.time - time).toBeGreaterThan(10 * YEAR)
  expect(await baton('verify', proof)).toMatchObject({ status: 0 })
  expect((await baton('verify', archive)).stdout).toMatch(/^valid: archive .* blocks 1 \(.*\) to 24 /)
  // Other members, under another key of an owner, have decided this one.
  expect((await baton('block', '20', '--archive', archive)).stdout).toMatch(/c3-2 \(epoch 2\).*c5-1/)
  const versions = await baton('export', 'records', '--key', 'early', '--archive', archive, '--format', 'jsonl')
  expect(
    versions.stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line).height),
  ).toEqual([1, 20])
  for (const [words, code] of [
    [['query', 'transaction', sha256()], 'NOT_HERE'],
    [['block', '25'], 'NOT_HERE'],
    [['query', 'record', 'early'], 'BAD_REQUEST'],
  ] as const) {
    expect((await baton(...words, '--archive', archive)).stderr).toContain(code)
  }
})

test('[AR3] the check names a gap, a damaged file, and a file of another chain or network', SLOWLY, async () => {
  const { network, folder } = await changingChain(genesis)
  const [archive, away] = [freshFolder(), freshFolder()]
  const baton = commandIn(away)
  await archiveAll(portsOf(network, archive))
  const [first, second, third] = filesIn(archive) as [string, string, string]
  expect(await verified(archive)).toMatchObject({ files: 3, blocks: 24, gaps: [], damaged: [] })

  renameSync(second, join(away, 'second'))
  const { status, stdout } = await baton('verify', archive)
  expect([status === 0, stdout]).toEqual([false, expect.stringContaining('gap: the blocks 9 to 16 are missing')])
  expect(await baton('verify', archive, '--from', '17')).toMatchObject({ status: 0 })
  expect((await baton('verify', archive, '--from', '17', '--to', '30')).stdout).toContain('blocks 25 to 30 are missing')
  expect(await baton('verify', join(away, 'second'))).toMatchObject({ status: 0 })
  expect((await baton('export', 'blocks', '--archive', archive)).stderr).toContain('no file with block 9')
  copyFileSync(third, second)
  expect(await verified(archive)).toMatchObject({ gaps: [{ from: 9, to: 16 }], damaged: [{}] })
  renameSync(join(away, 'second'), second)

  const whole = readFileSync(first)
  const inIndex = whole.length - 37 - whole.readUInt32BE(whole.length - 36)
  for (const at of [0, 20, whole.length >> 1, inIndex, whole.length - 60, whole.length - 34, whole.length - 1]) {
    changeByte(first, at)
    expect(await verified(first).catch(({ code }) => code), `byte ${at}`).toSatisfy(
      (found) => found === 'STORAGE_DAMAGED' || found.damaged.length === 1,
    )
    writeFileSync(first, whole)
  }

  const fork = new SignedConsortium(genesis, freshFolder())
  for (let block = 0; block < 3; block++) await fork.put('other')
  await archiveAll(portsOf(fork, archive))
  fork.store.close()
  writeFileSync(join(archive, 'other-00000000-000000000001-000000000002.blocks'), '')
  expect(await verified(archive)).toMatchObject({
    gaps: [],
    damaged: [{ why: expect.stringContaining('another block 2') }],
    foreign: [expect.any(String)],
  })

  network.store.close()
  expect(await baton('archive', folder, '--out', join(away, 'new'))).toMatchObject({ status: 0 })
  expect(await verified(join(away, 'new'))).toMatchObject({ files: 1, blocks: 24 })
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
      note: (why) => void notes.push(why),
      async archived(heights) {
        archived.push(heights)
        for (const file of filesIn(folder)) rmSync(file)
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
  new HistoryFetcher(node, undefined as never)
  startJobs(node)
  await vi.waitUntil(() => readHistoryPlace(store) === null, SLOWLY)
  store.commit()
  store.close()
  expect(await verifyFolder(folder, { genesis, progress() {} })).toMatchObject({ blocks: 25, lacks: null })
})
