import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'

const PER_SECOND = 30
const RECOVER_AFTER_MS = 6_000
const RECOVERED_MS_MAX = 90_000

let network: E2eNetwork
beforeAll(async () => {
  const policy = { recoverAfterMs: RECOVER_AFTER_MS }
  network = await E2eNetwork.start({ clusters: [2, 1, 1, 1], preset: 'metro', policy })
})
afterAll(() => network?.stop())

test('[RG6, RC2, RC3] a cluster whose hosts all come back with empty disks recovers by itself and contradicts nothing', {
  timeout: 240_000,
}, async () => {
  const load = await SteadyLoad.start(network, { perSecond: PER_SECOND })
  await load.more(PER_SECOND)
  const before = await network.master('c1')
  const hosts = network.nodes.filter(({ files }) => files.cluster === 'c1')
  await Promise.all(hosts.map((node) => node.kill()))
  for (const { files } of hosts) {
    for (const name of readdirSync(files.dataFolder)) rmSync(join(files.dataFolder, name), { recursive: true })
  }
  for (const { files } of hosts) network.start(files.node)

  await waitFor('a master of a higher epoch', RECOVERED_MS_MAX, () => network.master('c1', before.epoch + 1))
  // An order for the votes that the old master has missed may come after that grant, and the other host then ends the recovery.
  await waitFor('the end of the recovery', RECOVERED_MS_MAX, () =>
    hosts.some(({ files }) => network.logOf(files.node).includes('"recovery-ended"')),
  )
  await load.more(PER_SECOND)
  await network.whole()
  await load.more(PER_SECOND)
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
  expect(load.failures).toEqual([])
})
