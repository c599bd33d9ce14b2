/** Which modules a node runs, from its configuration and its data folder. */

import { appendFileSync, copyFileSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ClusterId, Hash } from '@baton/shared/base/ids'
import { expect, onTestFinished, test, vi } from 'vitest'
import { readModuleFile } from '../../../node-runtime/src/daemon/chain/application/module-file.ts'
import { install, noteFirst, pathOfModule } from '../../../node-runtime/src/daemon/chain/application/module-folder.ts'
import { moduleAnswer } from '../../../node-runtime/src/daemon/chain/application/module-transfer.ts'
import { NodeApplications } from '../../../node-runtime/src/daemon/chain/application/node-applications.ts'
import { LOAD } from '../../../node-runtime/src/daemon/chain/application/trial-import.ts'
import { applicationIn, trialGenesis } from '../../../node-runtime/src/operator/application/trial-genesis.ts'

const sample = (version: number) =>
  readModuleFile(join(import.meta.dirname, `../../../node-runtime/samples/shipments/shipments-${version}.mjs`))
const [FIRST, SECOND] = [sample(1), sample(2)]

function node(module?: Hash) {
  const dataFolder = mkdtempSync(join(tmpdir(), 'baton-modules-'))
  onTestFinished(() => rmSync(dataFolder, { recursive: true }))
  const genesis = { ...trialGenesis(), application: 'shipments', module }
  return {
    dataFolder,
    open: (applicationFile: string | null, wrap?: Parameters<typeof NodeApplications.open>[1]) =>
      NodeApplications.open({ genesis, dataFolder, applicationFile }, wrap),
  }
}

test('[LE38] a node starts only with the module that genesis names, from its configuration or its data folder', async () => {
  expect(await applicationIn(FIRST.file)).toEqual({ name: 'shipments', module: FIRST.hash })
  const { dataFolder, open } = node(FIRST.hash)
  await expect(open(SECOND.file)).rejects.toThrow(
    `agreed on the module ${FIRST.hash} from height 1 on, but ${SECOND.file} is ${SECOND.hash}`,
  )
  await expect(open(null)).rejects.toMatchObject({ remedy: expect.stringContaining('baton application install') })
  expect((await open(FIRST.file)).first).toBe(FIRST.hash)
  expect([install(dataFolder, FIRST), install(dataFolder, FIRST)]).toEqual([true, false])
  expect(Object.keys((await open(SECOND.file)).application.actions!)).not.toContain('deliver')
})

test('[LE38] a module that was changed in the data folder does not run', async () => {
  const { dataFolder, open } = node()
  install(dataFolder, SECOND)
  appendFileSync(join(dataFolder, 'applications', `${SECOND.hash}.mjs`), '\n')
  const { modules, failed } = await open(FIRST.file)
  expect([modules.size, failed.get(SECOND.hash)]).toEqual([0, expect.stringContaining('another hash')])
})

test('[LE38] a module that the node has found while it was being copied is loaded when it is whole', async () => {
  const { dataFolder, open } = node()
  install(dataFolder, SECOND)
  const file = join(dataFolder, pathOfModule(SECOND.hash))
  truncateSync(file, 100)
  const applications = await open(FIRST.file)
  expect([...applications.failed.keys()]).toEqual([SECOND.hash])
  copyFileSync(SECOND.file, file)
  await applications.look()
  expect([[...applications.modules.keys()], applications.failed.size]).toEqual([[SECOND.hash], 0])
})

test('[LE38] jobs that find a new module at the same time load it once', async () => {
  const { dataFolder, open } = node()
  const loaded: (Hash | null)[] = []
  const applications = await open(FIRST.file, (application, module) => {
    loaded.push(module)
    return application
  })
  install(dataFolder, SECOND)
  const hasIt = () => applications.look().then(() => applications.modules.has(SECOND.hash))
  expect(await Promise.all([hasIt(), hasIt()])).toEqual([true, true])
  expect(loaded).toEqual([FIRST.hash, SECOND.hash])
})

test('[LE38] jobs that lack a module at the same time ask for it again only after a failure', async () => {
  const { dataFolder, open } = node()
  const applications = await open(FIRST.file)
  let asked = 0
  async function fetch(): Promise<void> {
    if (++asked === 1) throw new Error('no answer')
    install(dataFolder, SECOND)
    await applications.look()
  }
  const ends = await Promise.allSettled([1, 2, 3].map(() => applications.fetchUnlessLoaded(SECOND.hash, fetch)))
  expect(ends.map(({ status }) => status)).toEqual(['rejected', 'fulfilled', 'fulfilled'])
  expect(asked).toBe(2)
})

test('[LE38] a fetch that gets no answer delays neither a load nor the fetch of another module', async () => {
  const { dataFolder, open } = node()
  const applications = await open(FIRST.file)
  void applications.fetchUnlessLoaded(SECOND.hash, () => new Promise(() => {}))
  install(dataFolder, SECOND)
  await applications.fetchUnlessLoaded(FIRST.hash, () => applications.look())
  expect([...applications.modules.keys()]).toEqual([SECOND.hash])
})

test('[LE53] a module whose import hangs only in the node is refused, and later ones load', async () => {
  const { dataFolder, open } = node()
  const applications = await open(FIRST.file)
  const file = join(dataFolder, 'hangs.mjs')
  writeFileSync(file, 'await globalThis.hang?.()')
  const hanging = readModuleFile(file)
  const reached = Promise.withResolvers<void>()
  vi.stubGlobal('hang', () => new Promise(() => reached.resolve()))
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
  onTestFinished(() => void vi.useRealTimers().unstubAllGlobals())
  install(dataFolder, hanging)
  void applications.look()
  await reached.promise
  vi.advanceTimersByTime(LOAD.ms)
  install(dataFolder, SECOND)
  await applications.look()
  expect(applications.failed.get(hanging.hash)).toContain('MODULE_LIMIT')
  expect([...applications.modules.keys()]).toEqual([SECOND.hash])
})

test('[LE38] a node gives a module only to its own cluster, and no other file', () => {
  const { dataFolder } = node()
  install(dataFolder, FIRST)
  const answer = (name: string, cluster: string) =>
    moduleAnswer({ cluster: 'c1' as ClusterId, dataFolder }, `/modules/${name}`, { cluster })
  expect(answer(FIRST.hash, 'c1')).toBe(Buffer.from(FIRST.bytes).toString('base64'))
  expect([answer(FIRST.hash, 'c2'), answer(SECOND.hash, 'c1'), answer(`./${FIRST.hash}`, 'c1')]).toEqual([null, '', ''])
})

test('[LE38] without a module in genesis, the configuration must go on naming that of the first blocks', async () => {
  const { dataFolder, open } = node()
  noteFirst(dataFolder, FIRST.hash)
  for (const module of [FIRST, SECOND]) install(dataFolder, module)
  await expect(open(SECOND.file)).rejects.toMatchObject({
    remedy: expect.stringContaining(`put back the module ${FIRST.hash}`),
  })
  expect([...(await open(FIRST.file)).modules.keys()].sort()).toEqual([FIRST.hash, SECOND.hash].sort())
})
