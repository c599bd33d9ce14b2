/** The write-ahead log of an engine, when it is large, and when hosts and disks are lost. */
import { randomBytes } from 'node:crypto'
import { cpSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { LIMITS } from '@baton/shared/base/limits'
import { expect, onTestFinished, test } from 'vitest'
import { baton, batonWithin } from '../../support/e2e/command.ts'
import { joinNode } from '../../support/e2e/join.ts'
import type { E2eNetwork, E2eOptions } from '../../support/e2e/network.ts'
import { askArbiter, tokenOf } from '../../support/e2e/operator.ts'
import { openLog, startGuarded } from '../../support/engines/guarded.ts'
import { framed, LogClient, recordsIn } from '../../support/engines/log-client.ts'

const MB = 1_000_000
const OWN_ARBITER = {
  clusters: [3],
  majorities: ['c1'],
  policy: { durability: 'required', recoverAfterMs: 3_000 },
} as const
const SLOWLY = { timeout: 90_000, interval: 250 }

async function start(options: Partial<E2eOptions> = {}): Promise<E2eNetwork> {
  const network = await startGuarded({ clusters: [2], policy: { recoverAfterMs: 3_000 }, ...options })
  onTestFinished(() => network.stop())
  return network
}

/** One record, which has this size with its length. */
const recordOf = (bytes: number) => framed(randomBytes(bytes - 4))

test.each([
  ['the control plane', {}],
  ['its own arbiter', OWN_ARBITER],
] as const)('[WL1] with %s, no acknowledged record is lost when all nodes die amid appends', async (_, options) => {
  const network = await start(options)
  const acknowledged: string[] = []
  for (const round of [1, 2, 3]) {
    const { log, body } = await openLog(network)
    const stored = new Set(recordsIn(body))
    expect(acknowledged.filter((record) => !stored.has(record))).toEqual([])
    if (round === 3) break
    const writing = Promise.allSettled(
      [1, 2, 3, 4].map(async (writer) => {
        for (let at = 0; ; at++) {
          const record = `${round} ${writer} ${at}`
          await log.append(framed(record))
          acknowledged.push(record)
        }
      }),
    )
    const enough = acknowledged.length + 500
    await expect.poll(() => acknowledged.length, SLOWLY).toBeGreaterThan(enough)
    await Promise.all(network.nodes.map((node) => node.kill()))
    await writing
    for (const { files } of network.nodes) network.start(files.node)
    await network.whole()
  }
})

test('[WL1, WL3] a standby that joins gets the largest checkpoint, and 40 MB of appends', async () => {
  const network = await start({ clusters: [1], policy: { syncReplicas: 1 } })
  const { log, master } = await openLog(network)
  await log.append(framed('replaced'))
  const bodies = [recordOf(LIMITS.checkpointBytes), ...Array.from({ length: 40 }, () => recordOf(MB))]
  await log.checkpoint(bodies[0]!)
  for (const body of bodies.slice(1)) await log.append(body)
  await joinNode(network, 'new', 'c1')
  network.start('new')
  let isWhole = false
  const writing = async () => {
    for (; !isWhole; bodies.push(framed(`${bodies.length}`))) await log.append(framed(`${bodies.length}`))
  }
  await Promise.all([writing(), network.whole().finally(() => (isWhole = true))])
  await network.node(master).kill()
  expect((await openLog(network)).body.equals(Buffer.concat(bodies))).toBe(true)
})

test('[WL3, WL5] a full log refuses appends, and checkpoints free it and the disks', async () => {
  const network = await start()
  const { log } = await openLog(network)
  const largest = recordOf(LIMITS.appendedBytes)
  for (let size = 0; size < LIMITS.recordLogBytes;) size = await log.append(largest)
  await expect(log.append(framed(''))).rejects.toThrow('507 STORAGE_FULL')
  expect(await log.append(framed())).toBe(LIMITS.recordLogBytes)
  const sizes = () =>
    network.nodes.map(({ files: { dataFolder } }) =>
      readdirSync(dataFolder).reduce(
        (sum, name) => sum + (statSync(join(dataFolder, name), { throwIfNoEntry: false })?.size ?? 0),
        0,
      ),
    )
  const full = Math.max(...sizes())
  // SQLite reuses freed pages, and does not shrink its file.
  for (let written = 0; written < LIMITS.recordLogBytes; written += largest.length)
    expect(await log.checkpoint(largest)).toBe(largest.length)
  expect(Math.max(...sizes())).toBeLessThan(full + LIMITS.recordLogBytes / 2)
  expect(await network.epochs()).toEqual({ c1: 1 })
})

test('[WL1, WL2] if a required standby is silent, an append times out, and no later one passes it', async () => {
  const network = await start({ policy: { durability: 'required' } })
  const { log, master } = await openLog(network)
  const standby = network.nodes.find(({ files }) => files.node !== master)!
  await log.append(framed('held'))
  standby.freeze()
  await expect(log.append(framed('unknown'))).rejects.toThrow('503 NOT_HELD')
  const { output } = await baton('status', '--url', network.node(master).files.apiAddress)
  expect.soft(output).toContain('NOT VOTING')
  standby.thaw()
  await expect(log.append(framed('later'))).rejects.toThrow('409 LOWER_TOKEN')
  expect([['held'], ['held', 'unknown']]).toContainEqual(recordsIn((await openLog(network)).body))
})

test('[WL2, WL5] a reader that stalls blocks no other, and never gets a wrong log', async () => {
  const network = await start()
  const { log } = await openLog(network)
  const before = recordOf(20 * MB)
  await log.checkpoint(before)
  const [resumed, overtaken] = [await log.post('read'), await log.post('read')]
  expect((await log.read()).equals(before)).toBe(true)
  await log.append(framed('later'))
  expect((await buffer(resumed)).equals(before)).toBe(true)
  for (let count = 0; count < 20; count++) await log.checkpoint(recordOf(4 * MB))
  await expect(buffer(overtaken)).rejects.toThrow('aborted')
  expect(await log.append(framed('last'))).toBe(4 * MB + 8)
  expect(await network.epochs()).toEqual({ c1: 1 })
})

test.each([
  ['the only member', {}],
  ['a member that is its own arbiter', OWN_ARBITER],
  ['one of four members', { clusters: [2, 1, 1, 1] }],
] as const)(
  '[WL4] %s is restored from backups: no read is answered until an operator follows the status',
  async (_, options) => {
    const network = await start(options)
    const nodes = network.nodes.filter(({ files }) => files.cluster === 'c1')
    const { log } = await openLog(network)
    await log.append(framed('saved'))
    const backupOf = (node: string) => join(network.folder, `backup-${node}`)
    for (const { files } of nodes)
      expect(await baton('backup', '--config', files.configFile, '--out', backupOf(files.node))).toMatchObject({
        status: 0,
      })
    await log.append(framed('lost'))
    await Promise.all(nodes.map((node) => node.kill()))
    for (const { files } of nodes) {
      rmSync(files.dataFolder, { recursive: true })
      cpSync(backupOf(files.node), files.dataFolder, { recursive: true })
      network.start(files.node)
    }
    await continueAsAdvised(network, 'majorities' in options)
  },
)

test.each([
  ['the only member', {}],
  ['one of four members', { clusters: [3, 1, 1, 1] }],
] as const)(
  '[WL4, RG2] %s is booted from snapshots: no read is answered until an operator follows the status',
  async (_, options) => {
    const network = await start(options)
    const nodes = network.nodes.filter(({ files }) => files.cluster === 'c1')
    const { log } = await openLog(network)
    await log.append(framed('saved'))
    const snapshotOf = (node: string) => join(network.folder, `snapshot-${node}`)
    for (const node of nodes) node.freeze()
    for (const { files } of nodes)
      cpSync(files.dataFolder, snapshotOf(files.node), { recursive: true, filter: isNoSocket })
    for (const node of nodes) node.thaw()
    for (let lost = 0; lost < 50; lost++) await log.append(framed('lost'))
    const since = performance.now()
    const haveReported = async () => {
      const waitedMs = performance.now() - since
      const { heard } = await askArbiter(network, 'c1', (arbiter) => arbiter.status('c1'))
      return heard.every(({ reportAgeMs }) => (reportAgeMs ?? Infinity) < waitedMs / 2)
    }
    await expect.poll(haveReported, SLOWLY).toBe(true)
    await Promise.all(nodes.map((node) => node.kill()))
    for (const { files } of nodes) {
      rmSync(files.dataFolder, { recursive: true })
      cpSync(snapshotOf(files.node), files.dataFolder, { recursive: true })
      network.start(files.node)
    }
    await continueAsAdvised(network, false)
  },
)

const isNoSocket = (path: string) => !statSync(path).isSocket()

async function continueAsAdvised(network: E2eNetwork, isOwnArbiter: boolean): Promise<void> {
  const nodes = network.nodes.filter(({ files }) => files.cluster === 'c1')
  const url = nodes[0]!.files.apiAddress
  const status = async () => (await baton('status', '--url', url)).output
  await expect.poll(status, SLOWLY).toContain('baton recovery continue c1')
  expect.soft(await status()).not.toContain('c1 takes part')
  expect.soft(await status()).not.toContain('ends by itself')
  for (const { files } of nodes) await expect(new LogClient(files).read()).rejects.toThrow(/503 (STALE|NOT_MASTER)/)
  const tokenFile = join(network.folder, 'owner.token')
  writeFileSync(tokenFile, await tokenOf(network, 'c1', 'owner'), { mode: 0o600 })
  const access = ['--token', tokenFile, '--authority-url', isOwnArbiter ? `http://${url}` : network.authorityUrl]
  const continued = await batonWithin(SLOWLY.timeout, 'recovery', 'continue', 'c1', '--yes', ...access)
  expect(continued).toMatchObject({ status: 0 })
  expect(recordsIn((await openLog(network)).body)).toEqual(['saved'])
}
