/** A cluster of three nodes in this process, on real, small file systems that fill. It needs root. */
import { appendFileSync, rmSync, statfsSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import { LIMITS } from '@baton/shared/base/limits'
import type { Log, LogFields } from '@baton/shared/base/log'
import { expect, onTestFinished, test } from 'vitest'
import { BatonClient } from '../../../node-runtime/src/client/baton-client.ts'
import { loadConfig } from '../../../node-runtime/src/daemon/load-config.ts'
import { type RunningNode, runNode } from '../../../node-runtime/src/daemon/run-node.ts'
import { STATE_FILE } from '../../../node-runtime/src/daemon/store/state-file.ts'
import { addressesOfPorts } from '../../../node-runtime/src/operator/network/addresses.ts'
import { createNetwork, type NodeFiles } from '../../../node-runtime/src/operator/network/init.ts'
import { planLayout } from '../../../node-runtime/src/operator/network/layouts.ts'
import { withMajorities } from '../../../node-runtime/src/operator/network/plan.ts'
import { RESERVE_FILE } from '../../../node-runtime/src/platform/files/reserve.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { mountDisk } from '../../support/e2e/small-disk.ts'
import { temporaryFolder } from '../../unit/adapters/sqlite/temporary-folder.ts'

const DISK_BYTES = 32 * 2 ** 20
/** RT6: no node archives, and a full disk is no consent to drop the last copy of a block. */
const RETENTION = '\n[history]\nkeepSize = "14MB"\nlastCopy = "drop"\n'
const SLOWLY = { timeout: 40_000, interval: 200 }
const REFUSAL = { code: 'STORAGE_FULL', message: expect.stringMatching(/disk of node c1-n. is nearly full/) }
const pair = await generateKeyPair()

/** @param small how many nodes have a small disk */
async function startCluster(small: number, diskBytes = DISK_BYTES) {
  const layout = planLayout({ layout: 'custom', clusters: ['c1'], sites: ['x', 'y', 'z'], nodesPerCluster: 3 })
  const { nodes, genesis } = await createNetwork({
    network: 'disks',
    out: join(temporaryFolder(), 'network'),
    clusters: withMajorities(layout, ['all']),
    addressOf: addressesOfPorts(await freePorts(6)),
    authorityUrl: null,
    settings: {},
    preset: 'wan',
  })
  const removals = nodes.slice(0, small).map(({ dataFolder }) => mountDisk(dataFolder, diskBytes))
  const running = new Map<NodeFiles, RunningNode>()
  const events: unknown[] = []
  const note = ({ event }: LogFields) => void events.push(event)
  async function start(files: NodeFiles): Promise<void> {
    const config = loadConfig(files.configFile)
    if (!config.ok) throw config.error
    running.set(
      files,
      await runNode(config.value, { debug() {}, info: note, warn: note, error: note, fatal: note } as unknown as Log),
    )
  }
  const client = new BatonClient({ urls: nodes.map(({ apiAddress }) => apiAddress), genesis })
  const own = new BatonClient({ urls: [nodes[0]!.apiAddress] })
  onTestFinished(async () => {
    await Promise.all([client.close(), own.close(), ...[...running.values()].map((node) => node.stop())])
    for (const remove of removals) remove()
  })
  await Promise.all(nodes.map(start))
  let round = 0
  /** 120 kB, for a state that does not grow. */
  async function write(retryForMs = SLOWLY.timeout): Promise<void> {
    const value = `${round + 1} `.padEnd(30_000, 'x')
    const report = (at: number) => [0, 1].map((part) => ({ kind: 'put', key: `report/${at}/${part}`, value }) as const)
    const ends = await Promise.allSettled([0, 1].map((at) => client.execute(pair, report(at), { retryForMs })))
    for (const end of ends) if (end.status === 'rejected') throw end.reason
    round++
  }
  return {
    nodes,
    client,
    /** Asks only the first node. */
    own,
    count: (kind: string) => events.filter((event) => event === kind).length,
    state: async () => (await own.status()).disk?.state,
    /** What a load balancer sees of each node. */
    ready: () => Promise.all(nodes.map(async ({ apiAddress }) => (await fetch(`http://${apiAddress}/ready`)).status)),
    write,
    async writeUntilRefused(): Promise<never> {
      for (;;) await write(1_500).catch((error) => (error.code === 'UNREACHABLE' ? undefined : Promise.reject(error)))
    },
    async hasAll(asked = own): Promise<boolean> {
      const { value } = (await asked.query('record/report/1/1')).value as { value: string }
      return Number.parseInt(value, 10) >= round
    },
    start,
    async stopInTurn(files: NodeFiles): Promise<void> {
      await running.get(files)!.awaitTurn(SLOWLY.timeout)
      await running.get(files)!.stop()
    },
    /** Another program takes the space that the stop frees. */
    async restartWithRetention(files: NodeFiles, takeSpace: (files: NodeFiles) => void = fill): Promise<void> {
      await running.get(files)!.stop()
      takeSpace(files)
      appendFileSync(files.configFile, RETENTION)
      await start(files)
    },
  }
}

function statusOf({ apiAddress }: NodeFiles) {
  const client = new BatonClient({ urls: [apiAddress] })
  return client.status().finally(() => client.close())
}

function reserveOf({ dataFolder }: NodeFiles): number {
  return statSync(join(dataFolder, RESERVE_FILE), { throwIfNoEntry: false })?.size ?? 0
}

/** As another program would. Returns what frees the space. */
function fill({ dataFolder }: NodeFiles): () => void {
  const file = join(dataFolder, 'other')
  expect(() => appendFileSync(file, Buffer.alloc(DISK_BYTES))).toThrow('ENOSPC')
  return () => rmSync(file)
}

/** Leaves a little less free than a copy of the state needs. */
function fillNearly({ dataFolder }: NodeFiles): void {
  const { bavail, blocks, bsize } = statfsSync(dataFolder)
  const excess = Math.ceil(bavail - 0.95 * LIMITS.indexFreePart * blocks)
  appendFileSync(join(dataFolder, 'other'), Buffer.alloc(Math.max(0, excess) * bsize))
}

test('[LM7] when the chain fills all disks, the nodes refuse transactions and run on, and retention frees them', async () => {
  const { nodes, client, own, count, ready, write, writeUntilRefused, hasAll, restartWithRetention } =
    await startCluster(3)
  const put = (key: string) => client.sign(pair, { kind: 'put', key, value: 'v' })
  const [early, late] = [await put('early'), await put('late')]
  await client.submit(early.bytes)
  await expect(writeUntilRefused()).rejects.toMatchObject(REFUSAL)
  for (const files of nodes) fill(files)
  await expect.poll(() => own.health(), SLOWLY).toMatchObject({ healthy: true, warnings: [{ code: 'disk-full' }] })
  await expect.poll(() => count('alert-raised'), SLOWLY).toBeGreaterThanOrEqual(3)
  await expect(client.submit(late.bytes, { retryForMs: 500 })).rejects.toMatchObject(REFUSAL)
  await expect(client.submitBatch([late.bytes], { retryForMs: 500 })).rejects.toMatchObject(REFUSAL)
  expect(await client.submit(early.bytes)).toMatchObject({ id: early.id })
  await expect.poll(ready, SLOWLY).toEqual([200, 200, 200])
  expect(count('disk-stop')).toBe(0)

  await Promise.all(nodes.map((files) => restartWithRetention(files)))
  await client.submit(late.bytes, { retryForMs: SLOWLY.timeout })
  await expect.poll(() => hasAll(), SLOWLY).toBe(true)
  for (let round = 0; round < 60; round++) await write()
  expect(count('fail-stop')).toBe(0)
}, 180_000)

test('[LM4] nodes that retention has freed have no room for a copy of their state, and give it all the same', async () => {
  const { nodes, count, write, writeUntilRefused, hasAll, start, stopInTurn, restartWithRetention } =
    await startCluster(2, 200 * 2 ** 20)
  const [small, away] = [nodes.slice(0, 2), nodes[2]!]
  // A smaller disk has a smaller reserve, and a node gives its state only while its journal has free space to grow into.
  for (const { dataFolder } of small) appendFileSync(join(dataFolder, 'other'), Buffer.alloc(125 * 2 ** 20))
  await write()
  await stopInTurn(away)
  const { height } = await statusOf(small[0]!)
  await expect(writeUntilRefused()).rejects.toMatchObject(REFUSAL)
  await Promise.all(small.map((files) => restartWithRetention(files, fillNearly)))
  for (let round = 0; round < 20; round++) await write()
  // A node drops the last copy of a block only while its disk is short. Until then, the other node would fetch blocks and no state.
  for (const files of small) while ((await statusOf(files)).blocks!.first <= height + 1) await write()
  for (const { dataFolder } of small)
    expect(statfsSync(dataFolder).bavail / statfsSync(dataFolder).blocks).toBeLessThan(LIMITS.indexFreePart)

  await start(away)
  await expect.poll(() => count('state-taken'), SLOWLY).toBe(1)
  await write()
  const asked = new BatonClient({ urls: [away.apiAddress] })
  onTestFinished(() => asked.close())
  await expect.poll(() => hasAll(asked), SLOWLY).toBe(true)
  expect([count('fail-stop'), count('state-not-served')]).toEqual([0, 0])
}, 180_000)

test('[LM7] a master whose disk another program fills writes from its reserve, and gives way', async () => {
  const { nodes, own, count, state, ready, write, hasAll } = await startCluster(1)
  const reserveBytes = () => reserveOf(nodes[0]!)
  await expect.poll(reserveBytes, SLOWLY).toBe(DISK_BYTES / 8)
  await expect.poll(async () => (await own.status()).role, SLOWLY).toBe('master')
  const empty = fill(nodes[0]!)
  await expect.poll(async () => (await own.status()).role, SLOWLY).not.toBe('master')
  await write()
  await expect.poll(() => hasAll(), SLOWLY).toBe(true)
  expect([await state(), count('gives-way'), count('disk-stop')]).toEqual(['full', 1, 0])
  expect(reserveBytes()).toBeLessThan(DISK_BYTES / 8)
  await expect.poll(ready, SLOWLY).toEqual([503, 200, 200])
  empty()
  await expect.poll(ready, SLOWLY).toEqual([200, 200, 200])
  await expect.poll(state, SLOWLY).toMatch(/^(ok|unknown)$/)
  await expect.poll(reserveBytes, SLOWLY).toBe(DISK_BYTES / 8)
}, 120_000)

test('[LM7] while others write on, a node stops once before its reserve is used up, and goes on when retention has made room', async () => {
  // The reserve must hold what a node writes for one answer with missed blocks twice, and that of `DISK_BYTES` only just does.
  const disk = 1.5 * DISK_BYTES
  const { nodes, own, count, state, ready, write, hasAll, restartWithRetention } = await startCluster(1, disk)
  while (count('waits-for-room') === 0) await write()
  expect(await own.health()).toEqual({
    healthy: false,
    reasons: [expect.objectContaining({ code: 'disk-stopped' })],
    warnings: [],
  })
  await write()
  expect([await state(), count('disk-stop')]).toEqual(['stopped', 1])
  await expect.poll(ready, SLOWLY).toEqual([503, 200, 200])
  await expect.poll(() => reserveOf(nodes[0]!), SLOWLY).toBeGreaterThan(disk / 16)

  await restartWithRetention(nodes[0]!)
  await expect.poll(() => hasAll(), SLOWLY).toBe(true)
  await expect.poll(state, SLOWLY).not.toMatch(/full|stopped/)
  expect([count('fail-stop'), count('start-waits')]).toEqual([0, 0])
}, 180_000)

test('[LM7] a node whose disk is full of an unfinished copy of a state deletes that, and starts whole', async () => {
  const { nodes, count, write, hasAll, start, stopInTurn } = await startCluster(1)
  const small = nodes[0]!
  await write()
  await stopInTurn(small)
  rmSync(join(small.dataFolder, RESERVE_FILE), { force: true })
  const { bavail, bsize } = statfsSync(small.dataFolder)
  appendFileSync(join(small.dataFolder, STATE_FILE), Buffer.alloc(bavail * bsize))
  await start(small)
  await write()
  await expect.poll(() => hasAll(), SLOWLY).toBe(true)
  expect(count('waits-for-room')).toBe(0)
}, 120_000)

test('[LM7] a node that catches up on a full disk stops before its reserve is used up, and goes on when it has room', async () => {
  const { nodes, count, state, write, hasAll, start, stopInTurn } = await startCluster(1)
  const small = nodes[0]!
  await expect.poll(() => reserveOf(small), SLOWLY).toBe(DISK_BYTES / 8)
  await write()
  await stopInTurn(small)
  const empty = fill(small)
  for (let round = 0; round < 50; round++) await write()
  await start(small)
  await expect.poll(() => count('waits-for-room'), SLOWLY).toBe(1)
  expect([await state(), count('start-waits')]).toEqual(['stopped', 0])
  empty()
  await expect.poll(() => hasAll(), SLOWLY).toBe(true)
  expect(count('fail-stop')).toBe(0)
}, 180_000)
