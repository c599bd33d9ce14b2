/** A restored node and its archives. */

import { cpSync, mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { Height, UnixMs } from '@baton/shared/base/ids'
import type { Application } from '@baton/shared/core/chain/application'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { signStatement } from '@baton/shared/trust/statements'
import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { install, readInstalled } from '../../../node-runtime/src/daemon/chain/application/module-folder.ts'
import { NodeApplications } from '../../../node-runtime/src/daemon/chain/application/node-applications.ts'
import { isOtherArchive } from '../../../node-runtime/src/daemon/chain/archive/identity.ts'
import { inTurn } from '../../../node-runtime/src/daemon/chain/archive/in-turn.ts'
import { rollForward } from '../../../node-runtime/src/daemon/chain/archive/roll-forward.ts'
import { openChain } from '../../../node-runtime/src/daemon/host/open-chain.ts'
import { IS_BACKUP } from '../../../node-runtime/src/daemon/store/schema.ts'
import { ASIDES_MAX, lockForAside, setDatabaseAside } from '../../../node-runtime/src/daemon/store/set-aside.ts'
import { openSqliteStore } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { openArchive } from '../../../node-runtime/src/operator/archive/open-archive.ts'
import { verifyFolder } from '../../../node-runtime/src/operator/backup/verify-folder.ts'
import { storedNotices } from '../../../node-runtime/src/setup/config/stored-notices.ts'
import type { NodeConfig } from '../../../node-runtime/src/setup/config/types.ts'
import { NodeNotices } from '../../../node-runtime/src/setup/identity/node-notices.ts'
import { miscounting } from '../../sim/faults/miscounting.ts'
import { useLimits } from '../../support/limits.ts'
import { unpackPart, unpackReleased, WITH_VERSION_4 } from '../../support/released/folders.ts'
import { ownerOf, signedGenesis } from '../../support/samples/signed-chain.ts'
import { testNode } from '../../support/test-node.ts'
import { C1, C3, SignedConsortium } from '../members/signed-consortium.ts'
import { archiveAll, changeByte, filesIn, genesis, portsOf } from './archived.ts'
import { changingChain, freshFolder } from './long-chain.ts'

const SLOWLY = { timeout: 120_000 }

beforeEach(() => useLimits({ statePageBytes: 4_000 }))

const configOf = (from: string, genesis: Genesis, dataFolder: string) =>
  ({ genesis, dataFolder, applicationFile: null, history: { from }, archive: null }) as NodeConfig

/** A node whose backup has one block with this record. */
async function restored(from: string, record = 'early', settings = {}, change = (right: Application) => right) {
  const dataFolder = freshFolder()
  const backup = new SignedConsortium(genesis, dataFolder)
  onTestFinished(() => backup.store.close())
  await backup.put(record)
  const { store } = backup
  const config = { ...configOf(from, genesis, dataFolder), ...settings }
  const notices = new NodeNotices({ genesis, dataFolder, onTaken() {} })
  const applications = { application: change((await NodeApplications.open(config)).application) }
  return { ...(await rollForward(testNode({ config, store, notices, applications }), backup.chain)), store, dataFolder }
}

test('[AR5] a restored node executes an archive across changes of the members and their keys', SLOWLY, async () => {
  const { network } = await changingChain(genesis)
  const archive = freshFolder()
  await archiveAll(portsOf(network, archive))
  const { chain, reach, store, dataFolder } = await restored(archive)
  expect(reach).toEqual([{ folder: archive, to: 24, why: null }])
  expect(chain.members.changes).toEqual(network.chain.members.changes)
  expect(store.block(24 as Height)?.result).toBe(network.store.block(24 as Height)?.result)
  store.close()
  expect(await verifyFolder(dataFolder, { genesis, progress() {} })).toMatchObject({ blocks: 24, lacks: null })
})

test('[AR7] a node that has rolled forward from its archive notices when the mount is lost', SLOWLY, async () => {
  const folder = freshFolder()
  await archiveAll(portsOf((await changingChain(genesis)).network, folder))
  const { dataFolder } = await restored(folder, 'early', { archive: { folder } })
  for (const name of readdirSync(folder)) rmSync(join(folder, name))
  expect(await isOtherArchive(folder, dataFolder)).toBe(true)
})

test('[AR5] a restored node stops before what is forged, foreign or missing, and says why', SLOWLY, async () => {
  const { network } = await changingChain(genesis)
  const whole = freshFolder()
  await archiveAll(portsOf(network, whole))
  async function after(spoil: (files: readonly string[], folder: string) => unknown, record?: string) {
    const folder = freshFolder()
    cpSync(whole, folder, { recursive: true })
    await spoil(filesIn(folder), folder)
    const { chain, reach } = await restored(folder, record)
    return `${chain.tip.height}: ${reach[0]!.why}`
  }
  const empty = (files: readonly string[]) => files.map((file) => rmSync(file))
  const foreign = (isRenamed: boolean) => async (files: readonly string[], folder: string) => {
    empty(files)
    const other = await signedGenesis(3)
    const chain = new SignedConsortium(other, freshFolder())
    for (let block = 0; block < 9; block++) await chain.put(`${block}`)
    await archiveAll(portsOf(chain, folder, { genesis: other }))
    chain.store.close()
    if (isRenamed) renameSync(filesIn(folder)[0]!, join(folder, basename(files[0]!)))
  }
  expect(await after((files) => changeByte(files[1]!, 200))).toMatch(/^8: .*the blocks 9 to/)
  expect(await after((files) => rmSync(files[1]!))).toBe('8: it has no file with block 9')
  expect(await after(() => {}, 'of a fork')).toMatch(/^1: block 2 is not of this node's chain/)
  expect(await after(foreign(false))).toBe('1: it is of another network')
  expect(await after(foreign(true))).toMatch(/^1: .*another network than its name says/)
  expect(await after(empty)).toMatch(/^1: it has no file, so its disk may not be mounted/)
})

test('[AR5] a restored node keeps no block whose result it cannot repeat, and still starts', SLOWLY, async () => {
  const archive = freshFolder()
  await archiveAll(portsOf((await changingChain(genesis)).network, archive))
  const { chain, reach, store } = await restored(archive, 'early', { node: 'c1-n1', cluster: C1 }, miscounting)
  const why = expect.stringContaining(`block ${chain.tip.height + 1} gets another result`)
  expect([reach, store.tip()]).toEqual([[{ folder: archive, to: 24, why }], chain.tip.height])
  expect(chain.tree.version, 'the next block can be executed').toBe(chain.treeVersion)
})

test('[AR8] behind a read that hangs, no other begins, and nobody waits without a limit', async () => {
  const [hanging, late] = [Promise.withResolvers<void>(), vi.fn(async () => {})]
  await expect(inTurn('share', () => hanging.promise, 10)).rejects.toThrow('does not answer')
  await expect(inTurn('share', late, 10)).rejects.toThrow('does not answer')
  const patient = inTurn('share', async () => 'read')
  hanging.resolve()
  expect([await patient, late.mock.calls]).toEqual(['read', []])
})

test('[RT7] a data folder takes a bounded number of databases aside, and deletes none', async () => {
  const folder = freshFolder()
  new SignedConsortium(genesis, folder).store.close()
  for (let at = 0; at < ASIDES_MAX; at++) mkdirSync(join(folder, `aside-${at}`))
  expect(() => lockForAside(folder)).toThrow(/has 8 folders aside-/)
  expect(readdirSync(folder)).toEqual(expect.arrayContaining(['node.db', 'aside-0']))
  rmSync(join(folder, 'aside-0'), { recursive: true })
  lockForAside(folder).release()
  expect(setDatabaseAside(folder, new Date())).toContain('aside-')
})

test('[AR5, ID1] an archive brings no notice that a replaced owner key has signed', SLOWLY, async () => {
  const { network } = await changingChain(genesis)
  const revocationBy = async (cluster: typeof C1) => {
    const subject = { kind: 'operator', operator: 'a-token' } as const
    const payload = { network: genesis.network, cluster, id: 'r', subject, reason: '', at: 0 as UnixMs }
    return signStatement('revocation', payload, (await ownerOf(cluster)).privateKey, network.chain.genesis)
  }
  const [archive, stolen, genuine] = [freshFolder(), await revocationBy(C3), await revocationBy(C1)]
  await archiveAll(portsOf(network, archive, { notices: () => [stolen, genuine] }))
  const config = configOf(archive, genesis, freshFolder())
  const notices = new NodeNotices({ ...config, onTaken() {} })
  notices.follow(network.chain.members)
  const node = testNode({ config, notices, applications: {}, store: { commitInBackground() {} } })
  await rollForward(node, { ...network.chain, tip: { ...network.chain.tip, height: 23 as Height } })
  expect(notices.all()).toEqual([genuine])
})

/** Opens a data folder as a start does, and rolls it forward. */
async function started(config: ReturnType<typeof configOf>) {
  const store = openSqliteStore({ folder: config.dataFolder })
  try {
    const applications = await NodeApplications.open(config)
    const [{ chain }, { resyncWhy }] = [openChain(config, applications.application, store), store.load()]
    const notices = new NodeNotices({ ...config, onTaken() {} })
    notices.follow(chain.members)
    const rolled = await rollForward(testNode({ config, store, notices, applications }), chain)
    return { from: chain.tip.height, tip: rolled.chain.tip, why: rolled.reach[0]!.why, resyncWhy }
  } finally {
    store.close()
  }
}

describe.each(WITH_VERSION_4)('the files of version $version', SLOWLY, (release) => {
  const unpack = (part: string) => unpackPart(release, part, freshFolder())
  const unpackNode = (node: string) => unpackReleased({ ...release, node }, freshFolder())

  test('[AR5, LE38] a node stops before the block of a module that it lacks, and goes on when it has it', async () => {
    const [first, second] = release.ledger.modules
    const node = unpackNode('ledger/c1-n1')
    const config = { ...node, ...configOf(unpack('ledger/archive'), node.genesis, freshFolder()) }
    install(config.dataFolder, readInstalled(node.dataFolder, first!.module))
    const why = expect.stringContaining(`the module ${second!.module}`)
    expect(await started(config)).toMatchObject({ tip: { height: second!.from - 1 }, why })
    install(config.dataFolder, readInstalled(node.dataFolder, second!.module))
    const { height, result } = (release.ledger.printed.archive as { last: { height: number; result: string } }).last
    expect(await started(config)).toMatchObject({ tip: { height, result }, why: null })
  })

  test('[AR5] a backup is known as one, and rolls forward to the chain of its node', async () => {
    const [node, archive] = [unpackNode('c2-n3'), freshFolder()]
    const store = openSqliteStore({ folder: node.dataFolder })
    onTestFinished(() => store.close())
    await archiveAll(
      portsOf({ store } as never, archive, { genesis: node.genesis, notices: () => storedNotices(node.dataFolder) }),
    )
    const { from, ...rolled } = await started({
      ...unpackNode('c2-n2'),
      ...configOf(archive, node.genesis, unpack('node-backup')),
    })
    const height = (store.tip() - 1) as Height
    const resyncWhy = expect.stringMatching(`^${IS_BACKUP}`)
    expect(rolled).toMatchObject({ tip: { height, result: store.block(height)!.result }, why: null, resyncWhy })
    expect(from).toBeLessThan(height)
  })

  test('[AR9, BK8] verify executes the dropped blocks from an archive', async () => {
    const [{ genesis, dataFolder }, archive] = [unpackNode('ledger/c1-n1'), unpack('ledger/archive')]
    const verify = (more: object) => verifyFolder(dataFolder, { genesis, execute: true, progress() {}, ...more })
    await expect(verify({})).rejects.toMatchObject({ code: 'NOT_HERE', remedy: expect.stringContaining('--archive') })
    expect(await verify({ archive })).toMatchObject({ stateProof: { kind: 'execution' }, lacks: { from: 1 } })
    const { path, from } = (await openArchive(archive, genesis)).folder.files.at(-2)!
    rmSync(path)
    await expect(verify({ archive })).rejects.toThrow(`no file with block ${from}`)
  })
})
