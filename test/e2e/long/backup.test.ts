/** Backups of running nodes, and the restores of docs/storage/backup.md. */

import { appendFileSync, cpSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { type VerifiedFolder, verifyFolder } from '../../../node-runtime/src/operator/backup/verify-folder.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { baton } from '../../support/e2e/command.ts'
import { acknowledgedHeight, NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { FAR_AHEAD, lengthen } from '../../support/e2e/longer-chain.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { operate } from '../../support/e2e/operator.ts'

const RECOVER_AFTER_MS = 3_000
const RECOVERED_MS_MAX = 90_000
const LONG = { timeout: 300_000 }

let network: E2eNetwork
let copies = 0

function inNetwork(clusters: readonly number[]): void {
  beforeAll(async () => {
    network = await E2eNetwork.start({ clusters, preset: 'metro', policy: { recoverAfterMs: RECOVER_AFTER_MS } })
  })
  afterAll(() => network?.stop())
}

async function succeeds(...command: string[]) {
  const ended = await baton(...command, '--json')
  expect(ended, ended.errors).toMatchObject({ status: 0 })
  return JSON.parse(ended.output) as VerifiedFolder & { readonly out: string; readonly notChecked: readonly string[] }
}

const backUp = (node: string) =>
  succeeds('backup', '--config', network.node(node).files.configFile, '--out', join(network.folder, `copy-${copies++}`))
const verify = (folder: string, ...more: string[]) =>
  succeeds('verify', folder, '--genesis', network.files.genesisFile, ...more)

/** The hosts are lost. Only the checker's journals of votes stay. */
async function restoreAll(backups: ReadonlyMap<string, string>): Promise<void> {
  await Promise.all([...backups.keys()].map((node) => network.node(node).kill()))
  for (const [node, backup] of backups) {
    const { dataFolder } = network.node(node).files
    for (const name of readdirSync(dataFolder).filter((one) => !one.startsWith('votes.'))) {
      rmSync(join(dataFolder, name), { recursive: true })
    }
    cpSync(backup, dataFolder, { recursive: true })
  }
  for (const node of backups.keys()) network.start(node)
}

async function backUpAll(nodes: readonly string[]): Promise<ReadonlyMap<string, string>> {
  return new Map(await Promise.all(nodes.map(async (node) => [node, (await backUp(node)).out] as const)))
}

describe('in a network of four clusters', () => {
  inNetwork([2, 1, 1, 1])

  test(
    '[BK1, BK3] twenty backups under load verify, four at a time, and so does the running folder',
    LONG,
    async () => {
      const load = await SteadyLoad.start(network, { perSecond: 30, valueCharacters: 2_000 })
      const { name } = await network.master('c1')
      const backups = []
      for (let round = 0; round < 5; round++) {
        await load.more(10)
        const before = (await network.status(name))!.height
        const taken = await Promise.all([1, 2, 3, 4].map(() => backUp(name)))
        for (const { height } of taken) expect(height).toBeGreaterThanOrEqual(before)
        backups.push(...taken)
      }
      await load.stop()
      for (const { out, height } of backups) {
        const verified = await verifyFolder(out, { genesis: network.files.genesis, progress: () => undefined })
        expect(verified).toMatchObject({ height, blocks: height })
      }
      expect((await verify(network.node(name).files.dataFolder)).height).toBeGreaterThanOrEqual(backups.at(-1)!.height)
      expect(await load.judge()).toMatchObject(NOTHING_WRONG)
    },
  )

  test('[BK1, EL6] a master that is restored does not lead with its old log, and catches up', LONG, async () => {
    const load = await SteadyLoad.start(network, { perSecond: 20 })
    const before = await network.master('c1')
    const backups = await backUpAll([before.name])
    await load.more(20)
    await restoreAll(backups)
    expect((await network.master('c1', before.epoch + 1)).name).not.toBe(before.name)
    await network.whole()
    await load.more(20)
    await load.stop()
    expect(await load.judge()).toMatchObject(NOTHING_WRONG)
  })

  test('[BK1, RG6, RC2] a cluster that is restored whole recovers, and contradicts nothing', LONG, async () => {
    const load = await SteadyLoad.start(network, { perSecond: 20 })
    const backups = await backUpAll(['c1-n1', 'c1-n2'])
    await load.more(20)
    const before = await network.master('c1')
    await restoreAll(backups)
    // The recovering master may go home first, and then the other node ends the recovery.
    await waitFor('the end of the recovery', RECOVERED_MS_MAX, () =>
      [...backups.keys()].some((node) => network.logOf(node).includes('"recovery-ended"')),
    )
    expect((await network.master('c1')).epoch).toBeGreaterThan(before.epoch)
    await network.whole()
    await load.more(20)
    await load.stop()
    expect(await load.judge()).toMatchObject(NOTHING_WRONG)
  })
})

describe('a node that began from a snapshot and fetches no earlier blocks', () => {
  inNetwork([3])

  test(
    '[BK3, BK4, LE20] verifies, says what it lacks, and has the results of a node with all blocks',
    LONG,
    async () => {
      const { genesis, nodes } = network.files
      await acknowledgedHeight(network)
      await network.agreed()
      for (const node of network.nodes) await node.kill()
      await lengthen(genesis, nodes, { blocks: FAR_AHEAD, records: 1 })
      const { dataFolder, configFile } = network.node('c1-n3').files
      rmSync(dataFolder, { recursive: true })
      appendFileSync(configFile, '\n[history]\nfetch = false\n')
      for (const { node } of nodes) network.start(node)
      await waitFor('the state', RECOVERED_MS_MAX, () => network.logOf('c1-n3').includes('"state-taken"'))
      await network.whole()
      await acknowledgedHeight(network)
      await network.agreed()
      const { out } = await backUp('c1-n3')
      const { results, lacks, notChecked } = await verify(out)
      expect(lacks).toEqual({ from: 1, to: expect.any(Number) })
      expect(notChecked.join()).toContain('began from a snapshot')
      const whole = await verify(network.node('c1-n1').files.dataFolder, '--at', String(results[0]!.height))
      expect(whole).toMatchObject({ lacks: null, results: expect.arrayContaining([results[0]]) })
    },
  )
})

describe.each([[[1]], [[2]], [[1, 1]]])('a network of %j nodes that is restored whole', (clusters) => {
  inNetwork(clusters)

  test('[BK1, RG6, RC4] decides nothing until its operators accept the loss', LONG, async () => {
    const nodes = network.files.nodes.map(({ node }) => node)
    const names = clusters.map((_, at) => `c${at + 1}`)
    await acknowledgedHeight(network)
    await network.agreed()
    const backups = await backUpAll(nodes)
    const lost = await acknowledgedHeight(network)
    await restoreAll(backups)
    await sleep(4 * RECOVER_AFTER_MS)
    for (const node of nodes) expect((await network.status(node))?.height).toBeLessThan(lost)
    const goOn = (cluster: string) => operate(network, cluster, 'recovery', 'continue', cluster, '--yes')
    for (const ended of await Promise.all(names.map(goOn))) expect(ended, ended.errors).toMatchObject({ status: 0 })
    await acknowledgedHeight(network)
    await network.whole()
    await network.agreed()
  })
})
