/** The API thread on a real thread, over a real database. The main thread is this thread. */

import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { getPriority, tmpdir } from 'node:os'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height, NodeId } from '@baton/shared/base/ids'
import { historyKey } from '@baton/shared/core/chain/blocks/token-history'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import { foundingMembers } from '@baton/shared/formats/members/member-list'
import { expect, onTestFinished, test, vi } from 'vitest'
import { mainThreadOf } from '../../../node-runtime/src/api/main-thread.ts'
import type { NodeService, TransactionService } from '../../../node-runtime/src/api/node-service.ts'
import { TimeSlices } from '../../../node-runtime/src/api/time-slices.ts'
import type { ApiThreadSettings, MainThreadCalls } from '../../../node-runtime/src/daemon/chain/api-thread/calls.ts'
import { openApi, startApiThread } from '../../../node-runtime/src/daemon/chain/api-thread/open-api.ts'
import { DATABASE_FILE } from '../../../node-runtime/src/daemon/store/schema.ts'
import { openSqliteStore } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { DEFAULT_LIMITS } from '../../../node-runtime/src/platform/memory-budget.ts'
import { testNode } from '../../support/test-node.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'
import { createMemoryService } from '../api/memory-service.ts'
import { chainIn, GENESIS } from '../copies/stored.ts'

/** What the main thread writes when it executes the first block of a signed chain. */
async function firstBlock() {
  const network = await chainIn(temporaryFolder(), { to: 0 })
  onTestFinished(() => network.store.close())
  const apply = vi.spyOn(network.store, 'apply')
  await network.put('key')
  return { writes: apply.mock.lastCall![0], hash: network.chain.tip.hash }
}

async function running(
  changes: Partial<NodeService & TransactionService & Pick<MainThreadCalls, 'log'>> = {},
  port = 0,
) {
  const dataFolder = mkdtempSync(join(tmpdir(), 'baton-api-thread-'))
  const store = openSqliteStore({ folder: dataFolder })
  onTestFinished(() => {
    store.close()
    rmSync(dataFolder, { recursive: true })
  })
  function readableTip(): Height {
    store.commitWithoutSync()
    return store.tip()
  }
  const ignore = async () => {}
  const service = { ...createMemoryService(), readableTip, ...changes }
  const mainThread = mainThreadOf(service, service, new TimeSlices(), ignore)
  const address = { host: '127.0.0.1', port }
  const settings: ApiThreadSettings = {
    api: { names: null, files: {} },
    listen: { api: address, peer: address },
    advertise: { api: 'node:1', peer: 'node:2' },
    dataFolder,
    indexTransactions: true,
    archive: null,
    genesis: GENESIS,
    cluster: GENESIS.clusters[0]!.cluster,
    node: 'c1-1' as NodeId,
    connections: 64,
    memory: DEFAULT_LIMITS,
    founding: foundingMembers(GENESIS, genesisHash(sha256, GENESIS)),
  }
  const load = async () => ({ isBusy: false, room: null, isInSyncSet: true })
  const failed = Promise.withResolvers<unknown>()
  const calls = {
    ...mainThread,
    log: changes.log ?? ignore,
    refused: ignore,
    reached: ignore,
    checkToken: async () => 'it is unknown',
    filesInUse: ignore,
    noteWork: ignore,
    blockDamaged: ignore,
    archived: ignore,
    unknownName: ignore,
    stateDamaged: ignore,
    load,
  }
  const apiThread = await startApiThread(settings, calls, failed.resolve)
  onTestFinished(apiThread.stop)
  return { apiThread, store, dataFolder, failed: failed.promise, url: `http://127.0.0.1:${apiThread.address.port}` }
}

test('[API16] a block can be read as soon as the main thread has executed it', async () => {
  const { store, url } = await running()
  const { writes, hash } = await firstBlock()
  store.apply(writes)
  const answer = await fetch(`${url}/v1/blocks/summaries`)
  expect(await answer.json()).toMatchObject({ blocks: [{ height: 1, hash }] })
}, 30_000)

test('[API16] the API thread speaks HTTP while the main thread is blocked, but never says for it that the node is master', async () => {
  const { url } = await running()
  const client = `
    const ask = (path, signal) => fetch('${url}' + path, { signal }).then(({ status }) => status, ({ name }) => name)
    console.log([await ask('/nothing'), await ask('/master', AbortSignal.timeout(200))].join())`
  expect(execFileSync(process.execPath, ['-e', client], { encoding: 'utf8', timeout: 20_000 })).toBe(
    '404,TimeoutError\n',
  )
}, 30_000)

test('[API16] the API thread has the priority of the main thread, so that the sockets of a killed node close soon', async () => {
  const before = getPriority()
  await running()
  expect(getPriority()).toBe(before)
  if (process.platform !== 'linux') return
  const isApiThread = (thread: string) => readFileSync(`/proc/self/task/${thread}/comm`, 'utf8') === 'api\n'
  const priorities = readdirSync('/proc/self/task')
    .filter(isApiThread)
    .map((thread) => getPriority(Number(thread)))
  expect(priorities).toEqual([before])
}, 30_000)

test('[API7] a taken port is reported with its code and remedy', async () => {
  const { apiThread } = await running()
  const error = { code: 'PORT_TAKEN', remedy: expect.stringContaining('listen.api'), details: { key: 'listen.api' } }
  await expect(running({}, apiThread.address.port)).rejects.toMatchObject(error)
}, 30_000)

test('[API8] after a stop, the API thread does not keep the journal of the database', async () => {
  const { apiThread, store, url, dataFolder } = await running()
  expect((await fetch(`${url}/v1/blocks/1`)).status).toBe(404)
  await apiThread.stop()
  store.close()
  expect(existsSync(join(dataFolder, `${DATABASE_FILE}-wal`))).toBe(false)
}, 30_000)

function throwing(): never {
  throw { cannotBeCopied() {} }
}

test('[API3] an error of the main thread that cannot be copied is answered INTERNAL', async () => {
  const { url } = await running({ query: throwing })
  expect(await (await fetch(`${url}/v1/query?path=any`)).json()).toMatchObject({ error: 'INTERNAL' })
}, 30_000)

test('[API16] when the API thread ends by an error, the main thread is told of a bug, not of a failed disk', async () => {
  const { url, failed } = await running({ query: throwing, log: () => Promise.reject(new Error('no log')) })
  await fetch(`${url}/v1/query?path=any`).catch(() => undefined)
  expect(await failed).toMatchObject({ name: 'AssertionFailure', message: expect.stringContaining('no log') })
}, 30_000)

test('[API15, API16] the API thread keeps the index, and a search finds what the main thread has executed just now', async () => {
  const { store, url } = await running()
  const search = async () => (await fetch(`${url}/v1/transactions?key=none`)).json()
  await expect.poll(search).toMatchObject({ indexed: 0 })
  store.apply((await firstBlock()).writes)
  expect(await search()).toMatchObject({ indexed: 1 })
}, 30_000)

test('[HI3] a damaged history of tokens that the API thread meets starts the repair of the state, not that of a block', async () => {
  const dataFolder = temporaryFolder()
  const { store, chain } = await chainIn(dataFolder, { to: 2 })
  onTestFinished(() => store.close())
  const [enqueue, found, address] = [vi.fn(), vi.fn(), { host: '127.0.0.1', port: 0 }]
  const node = testNode({
    config: {
      api: { names: null, files: {} },
      listen: { api: address, peer: address },
      advertise: { api: 'node:1', peer: 'node:2' },
      dataFolder,
      // Neither an index nor an archive, so that only the client's question reads a block.
      indexTransactions: false,
      archive: null,
      history: {},
      genesis: GENESIS,
      cluster: 'c1',
      node: 'c1-1',
    },
    genesisState: chain,
    files: { clients: 64 },
    enqueue,
  })
  const service = { ...createMemoryService(), readableTip: () => store.tip() }
  const api = openApi(node, { status: service, transactions: service, disk: { room: null }, repair: { found } })
  onTestFinished(api.stop)
  const { port } = await api.listen()
  const askForHeader = () => fetch(`http://127.0.0.1:${port}/v1/blocks/1/header`)
  expect((await askForHeader()).status).toBe(200)
  expect(enqueue).not.toHaveBeenCalled()

  store.apply([{ kind: 'state', key: historyKey(1 as Height), value: null }])
  store.flush()
  expect(await (await askForHeader()).json()).toMatchObject({ error: 'STORAGE_DAMAGED' })
  await expect
    .poll(() => enqueue.mock.calls[0])
    .toEqual([{ kind: 'damaged', why: expect.stringContaining('history of tokens') }])
  expect(found).not.toHaveBeenCalled()
}, 30_000)
