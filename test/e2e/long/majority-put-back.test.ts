import { cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'

const PER_SECOND = 20
const RECOVERED_MS_MAX = 90_000

let network: E2eNetwork
beforeAll(async () => {
  network = await E2eNetwork.start({ clusters: [3, 1, 1, 1], majorities: ['c1'], preset: 'metro' })
})
afterAll(() => network?.stop())

test('[MJ1, RG8] all arbiter nodes restart from a backup older than a failover: they continue above its epoch, recover, and vote again', {
  timeout: 240_000,
}, async () => {
  const load = await SteadyLoad.start(network, { perSecond: PER_SECOND })
  await load.more(PER_SECOND)
  const hosts = network.files.nodes.filter(({ cluster }) => cluster === 'c1')
  const copyOf = (node: string) => join(network.folder, `backup-of-${node}`)
  const killAll = () => Promise.all(hosts.map(({ node }) => network.node(node).kill()))
  await killAll()
  for (const { node, dataFolder } of hosts) cpSync(dataFolder, copyOf(node), { recursive: true })
  for (const { node } of hosts) network.start(node)
  await network.whole()

  const before = await network.master('c1')
  await network.node(before.name).kill()
  const forgotten = await network.master('c1', before.epoch + 1)
  network.start(before.name)
  await network.whole()
  await load.more(PER_SECOND)

  await killAll()
  for (const { node, dataFolder } of hosts) {
    rmSync(dataFolder, { recursive: true })
    cpSync(copyOf(node), dataFolder, { recursive: true })
  }
  for (const { node } of hosts) network.start(node)
  await network.master('c1', forgotten.epoch + 1)
  // On a busy host, another node may take over before the recovery ends.
  await waitFor('the end of the recovery', RECOVERED_MS_MAX, () =>
    hosts.some(({ node }) => network.events(node).some(({ event }) => event === 'recovery-ended')),
  )
  await network.whole()
  await load.more(PER_SECOND)
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
})
