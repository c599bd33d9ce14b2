import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import type { Log } from '@baton/shared/base/log'
import { afterEach, expect, onTestFinished, test, vi } from 'vitest'
import { startLife } from '../../../node-runtime/src/daemon/life.ts'
import { loadConfig } from '../../../node-runtime/src/daemon/load-config.ts'
import { DATABASE_FILE } from '../../../node-runtime/src/daemon/store/schema.ts'
import { SEAT_FILE } from '../../../node-runtime/src/daemon/store/seat-store.ts'
import { addressesFrom } from '../../../node-runtime/src/operator/network/addresses.ts'
import { createNetwork } from '../../../node-runtime/src/operator/network/init.ts'
import { planLayout } from '../../../node-runtime/src/operator/network/layouts.ts'
import { RESERVE_FILE } from '../../../node-runtime/src/platform/files/reserve.ts'
import type { NodeConfig } from '../../../node-runtime/src/setup/config/types.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { openSeatStore } from '../../support/seat-store.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

const MIB = 2 ** 20
const silent = () => undefined
const log: Log = { debug: silent, info: silent, warn: silent, error: silent, fatal: silent, with: () => log }

afterEach(() => {
  vi.restoreAllMocks()
  syncBuiltinESMExports()
})

/** Two nodes on a disk with space only for the small files of a start, so that they open no link. */
async function fullNodes(): Promise<readonly NodeConfig[]> {
  const folder = temporaryFolder()
  const figures = fs.statfsSync(folder)
  vi.spyOn(fs, 'statfsSync').mockReturnValue({ ...figures, bavail: MIB / figures.bsize })
  syncBuiltinESMExports()
  const [port, unused] = await freePorts(2)
  const clusters = planLayout({ layout: 'two-company', nodesPerCluster: 1 })
  const addressOf = addressesFrom('127.0.0.1', 7100, clusters)
  const authorityUrl = `http://127.0.0.1:${unused}`
  const { nodes } = await createNetwork({
    network: 'trade',
    out: join(folder, 'out'),
    clusters,
    addressOf,
    authorityUrl,
  })
  return nodes.slice(0, 2).map(({ configFile }) => {
    const config = loadConfig(configFile)
    if (!config.ok) throw config.error
    const { listen } = config.value
    return { ...config.value, listen: { ...listen, api: { ...listen.api, port: port! } } }
  })
}

async function start(config: NodeConfig) {
  const life = await startLife(config, log, {}, { restart: silent, finish: silent })
  onTestFinished(() => life.stop())
  return life
}

/** As a file system that needs space to overwrite: it has that when a piece of the reserve is free. */
function journalNeedsSpace(folder: string, database: string): () => number {
  const [reserve, journal] = [join(folder, RESERVE_FILE), join(folder, `${database}-wal`)]
  fs.mkdirSync(folder, { recursive: true })
  fs.writeFileSync(reserve, Buffer.alloc(4 * MIB))
  fs.writeFileSync(journal, '')
  const [{ fsyncSync }, { ino }] = [fs, fs.statSync(journal)]
  const taken = () => 4 * MIB - fs.statSync(reserve).size
  vi.spyOn(fs, 'fsyncSync').mockImplementation((file) => {
    if (fs.fstatSync(file).ino !== ino || taken() > 0) return fsyncSync(file)
    throw Object.assign(new Error('ENOSPC'), { code: 'ENOSPC', syscall: 'fsync' })
  })
  syncBuiltinESMExports()
  return taken
}

test('[LM7, EL13] a node on a full disk rewrites its journal from the reserve, and says that it can stop', async () => {
  const [config] = await fullNodes()
  const taken = journalNeedsSpace(config!.dataFolder, DATABASE_FILE)
  await start(config!)
  expect(taken()).toBe(MIB)
  const ask = async (path: string) => (await fetch(`http://127.0.0.1:${config!.listen.api.port}${path}`)).json()
  expect(await ask('/v1/status')).toMatchObject({ disk: { state: 'stopped' } })
  expect(await ask('/can-stop')).toMatchObject({ canStop: true })
}, 60_000)

test('[LM7] an arbiter node rewrites the journal of its seat from the reserve', () => {
  const folder = temporaryFolder()
  const taken = journalNeedsSpace(folder, SEAT_FILE)
  openSeatStore({ folder, injectFsyncMs: 0, onCommit: silent }).close()
  expect(taken()).toBe(MIB)
})

test('[LM7] a start that fails leaves the folder free for the next one in the same process', async () => {
  const [own, other] = await fullNodes()
  await (await start(own!)).stop()
  await expect(start({ ...other!, dataFolder: own!.dataFolder })).rejects.toMatchObject({ code: 'DATA_FOLDER_FOREIGN' })
  await expect(start(own!)).resolves.toBeDefined()
}, 60_000)
