/** A restored node and its archives. */
import { cpSync, mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { Height } from '@baton/shared/base/ids'
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { NodeApplications } from '../../../node-runtime/src/daemon/chain/application/node-applications.ts'
import { inTurn } from '../../../node-runtime/src/daemon/chain/archive/in-turn.ts'
import { rollForward } from '../../../node-runtime/src/daemon/chain/archive/roll-forward.ts'
import { ASIDES_MAX, setDatabaseAside } from '../../../node-runtime/src/daemon/store/set-aside.ts'
import { verifyFolder } from '../../../node-runtime/src/operator/backup/verify-folder.ts'
import { NodeNotices } from '../../../node-runtime/src/setup/identity/node-notices.ts'
import { useLimits } from '../../support/limits.ts'
import { signedGenesis } from '../../support/samples/signed-chain.ts'
import { testNode } from '../../support/test-node.ts'
import { SignedConsortium } from '../members/signed-consortium.ts'
import { archiveAll, changeByte, filesIn, genesis, portsOf } from './archived.ts'
import { changingChain, freshFolder } from './long-chain.ts'

const SLOWLY = { timeout: 120_000 }

beforeEach(() => useLimits({ statePageBytes: 4_000 }))

/** A node whose backup has one block with this record. */
async function restored(from: string, record = 'early') {
  const dataFolder = freshFolder()
  const backup = new SignedConsortium(genesis, dataFolder)
  onTestFinished(() => backup.store.close())
  await backup.put(record)
  const { store } = backup
  const config = { genesis, dataFolder, applicationFile: null, history: { from }, archive: null }
  const notices = new NodeNotices({ genesis, dataFolder, onTaken() {} })
  const applications = await NodeApplications.open(config as never)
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

test('[AR8] behind a read that hangs, no other begins, and nobody waits without a limit', async () => {
  const [hanging, late] = [Promise.withResolvers<void>(), vi.fn(async () => {})]
  await expect(inTurn(() => hanging.promise, 10)).rejects.toThrow('does not answer')
  await expect(inTurn(late, 10)).rejects.toThrow('does not answer')
  const patient = inTurn(async () => 'read')
  hanging.resolve()
  expect([await patient, late.mock.calls]).toEqual(['read', []])
})

test('[RT7] a data folder takes a bounded number of databases aside, and deletes none', async () => {
  const folder = freshFolder()
  new SignedConsortium(genesis, folder).store.close()
  for (let at = 0; at < ASIDES_MAX; at++) mkdirSync(join(folder, `aside-${at}`))
  expect(() => setDatabaseAside(folder, new Date())).toThrow(/has 8 folders aside-/)
  expect(readdirSync(folder)).toEqual(expect.arrayContaining(['node.db', 'aside-0']))
  rmSync(join(folder, 'aside-0'), { recursive: true })
  expect(setDatabaseAside(folder, new Date())).toContain('aside-')
})
