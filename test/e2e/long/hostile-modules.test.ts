/** A stranger calls the bugs of a module again and again, while another client writes. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { generateKeyPair, ownAction } from '../../../node-runtime/src/client/index.ts'
import { readModuleFile } from '../../../node-runtime/src/daemon/chain/application/module-file.ts'
import { install } from '../../../node-runtime/src/daemon/chain/application/module-folder.ts'
import { E2eNetwork, type E2eOptions } from '../../support/e2e/network.ts'

const MODULE = join(import.meta.dirname, '../../support/samples/hostile-module.mjs')
const STALL_MS_MAX = 5_000

async function started(options: E2eOptions): Promise<E2eNetwork> {
  const network = await E2eNetwork.start({
    ...options,
    module: MODULE,
    prepare({ nodes }) {
      for (const { dataFolder } of nodes) install(dataFolder, readModuleFile(MODULE))
    },
  })
  onTestFinished(() => network.stop())
  return network
}

test('[LE53, LE54] no bug of a module stalls other clients, and all nodes keep one result', async () => {
  const network = await started({ clusters: [2, 2] })
  const [client, stranger, ann] = [network.client(), network.client(), await generateKeyPair()]
  const { ACTIONS } = (await import(MODULE)) as { ACTIONS: string[] }
  await client.execute(ann, ownAction('loop', { n: 1 }))
  let [longestMs, turn, isOver] = [0, 0, false]
  const writing = (async () => {
    for (; !isOver; await sleep(50)) {
      const began = performance.now()
      expect(
        (
          await client.execute(
            ann,
            [{ kind: 'put', key: 'r', value: 'v' } as const, ownAction('loop', { n: 1 })][turn++ % 2]!,
          )
        ).receipt.ok,
      ).toBe(true)
      longestMs = Math.max(longestMs, performance.now() - began)
    }
  })()
  for (let warm = 0; warm < 20; warm++) await stranger.query('record/r')
  for (const name of [...ACTIONS, 'query']) {
    const call = async (at: number, options = {}) =>
      name === 'query'
        ? stranger.query(`loop/${at}`, options)
        : stranger.execute(await generateKeyPair(), ownAction(name, { n: 1e9 }), options)
    await expect(call(0), name).rejects.toThrow('MODULE_LIMIT')
    // These wait for their full time, which few of them get.
    await Promise.all(
      Array.from({ length: 12 }, (_, at) => expect(call(1 + at, { retryForMs: 1_500 }), name).rejects.toThrow()),
    )
  }
  isOver = true
  await writing
  expect(longestMs).toBeLessThan(STALL_MS_MAX)
  await network.whole()
  await network.agreed()
  const named = { module: readModuleFile(MODULE).hash, sender: expect.any(String), transaction: expect.any(String) }
  const logged = network.nodes.flatMap(({ files }) => network.events(files.node))
  expect(logged).toContainEqual(expect.objectContaining({ event: 'module-limit', action: 'pattern', ...named }))
}, 240_000)

test('[LE54, LE56] a stopped call changes no result, and slow calls let other actions pass', async () => {
  const network = await started({ clusters: [2] })
  const client = network.client()
  const call = async (name: string, n: number) => client.execute(await generateKeyPair(), ownAction(name, { n }))
  const slow = Array.from({ length: 100 }, () =>
    call('slow', 15).then(
      ({ height }) => height,
      () => 0,
    ),
  )
  await Promise.race(slow)
  const { height } = await client.execute(await generateKeyPair(), { kind: 'put', key: 'r', value: 'v' })
  expect(height).toBeLessThan(Math.max(...(await Promise.all(slow))))
  await expect(call('lazy', 1e9)).rejects.toThrow('MODULE_LIMIT')
  expect((await call('lazy', 1)).receipt.ok).toBe(true)
  await network.agreed()
}, 120_000)

test('[HO6] a node that a call has ended refuses that call after its start, and alerts while it runs that module', async () => {
  const environmentOf = () => ({ NODE_OPTIONS: '--max-old-space-size=400' })
  const network = await started({ clusters: [1], environmentOf })
  const client = network.client()
  const refused = expect(client.execute(await generateKeyPair(), ownAction('fatal', { n: 0 }))).rejects.toThrow(
    'has ended this node',
  )
  await network.ended('c1-n1', 60_000)
  network.start('c1-n1', environmentOf())
  await refused
  expect(network.events('c1-n1')).toContainEqual(
    expect.objectContaining({ event: 'module-ended-node', action: 'fatal' }),
  )
  expect((await client.execute(await generateKeyPair(), ownAction('loop', { n: 1 }))).receipt.ok).toBe(true)
  const { files } = network.node('c1-n1')
  const alerts = async () => (await fetch(`http://${files.apiAddress}/health`)).text()
  await expect.poll(alerts, { timeout: 20_000 }).toContain('module-ended-node')

  await network.node('c1-n1').kill()
  const deaths = join(files.dataFolder, 'module-deaths.json')
  writeFileSync(deaths, readFileSync(deaths, 'utf8').replaceAll(readModuleFile(MODULE).hash, '0'.repeat(64)))
  network.start('c1-n1', environmentOf())
  await client.execute(await generateKeyPair(), ownAction('loop', { n: 1 }))
  expect(await alerts()).not.toContain('module-ended-node')
}, 180_000)
