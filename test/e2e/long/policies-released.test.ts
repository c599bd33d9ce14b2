/** A change of the policy in a cluster of which one node, and at first the control plane, still run Baton 0.2.0. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { baton } from '../../support/e2e/command.ts'
import { NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { type ReleasedNetwork, startReleasedNetwork } from '../../support/released/programs.ts'
import { RELEASES, type Release } from '../../support/released/releases.ts'

const [, SECOND] = RELEASES as readonly [Release, Release]
const OLD = 'c1-n2'
const SOON = { timeout: 60_000, interval: 500 }
/** Its heartbeats are further apart than the old node waits for one. */
const SLOW = ['--heartbeat-ms', '3000', '--suspect-after-ms', '10000', '--master-ttl-ms', '20000']

let released: ReleasedNetwork
beforeAll(async () => {
  released = await startReleasedNetwork(SECOND, { clusters: [2], releaseOf: (node) => (node === OLD ? SECOND : null) })
})
afterAll(() => released?.network.stop())

function policy(...options: string[]) {
  const { files, authorityUrl } = released.network
  return baton('policy', ...options, '--genesis', files.genesisFile, '--authority-url', authorityUrl, '--cluster', 'c1')
}

function change(...options: string[]) {
  return policy('change', '--owner-key', released.network.files.owners[0]!.keyFile, '--reason', 'a test', ...options)
}

test('[PO3, PO5, PO6] a standby of 0.2.0 goes on hearing its master, is named, and gets the policy with its upgrade', {
  timeout: 240_000,
}, async () => {
  const { network } = released
  const load = await SteadyLoad.start(network, { perSecond: 5 })
  expect((await change(...SLOW)).errors).toContain('the control plane is older than 0.3.0')
  await released.upgradeControlPlane()
  const refusal = async () => (await change('--durability', 'required', '--dry-run')).errors
  await expect.poll(refusal, SOON).toContain(`${OLD} would not keep to durability "required"`)
  const before = network.events(OLD).length
  expect(await change(...SLOW)).toMatchObject({
    status: 0,
    output: expect.stringContaining(`${OLD} keeps the policy of genesis`),
  })
  await load.more(35)
  expect(
    network
      .events(OLD)
      .slice(before)
      .filter(({ event }) => event === 'suspected'),
  ).toEqual([])
  expect(await network.epochs()).toEqual({ c1: 1 })
  const status = async () => (await baton('status', '--json', '--url', network.node('c1-n1').files.apiAddress)).output
  await expect.poll(status, SOON).toContain('"code":"node-old-policy"')
  await released.upgradeNode(OLD)
  await expect.poll(async () => (await network.status(OLD))?.policy?.number, SOON).toBe(1)
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
})
