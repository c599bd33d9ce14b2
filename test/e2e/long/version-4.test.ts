/** A network of version 0.3.0 is upgraded and begins version 4 of the ledger rules, while the clients of 0.3.0 go on paying. */
import { LIMITS } from '@baton/shared/base/limits'
import { expect, onTestFinished, test } from 'vitest'
import { loadKey } from '../../../node-runtime/src/client/index.ts'
import { baton } from '../../support/e2e/command.ts'
import { joinNode } from '../../support/e2e/join.ts'
import { NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { startOldClients } from '../../support/released/old-clients.ts'
import { startReleasedNetwork } from '../../support/released/programs.ts'
import { RELEASES } from '../../support/released/releases.ts'

const RELEASE = RELEASES.find(({ version }) => version === '0.3.0')!
/** Blocks between the votes and the height. */
const AHEAD = 100

test('[LE19, LE35, LE36] a network of version 0.3.0 goes to version 4 node by node under load, and its clients go on working', async () => {
  const released = await startReleasedNetwork(RELEASE, { clusters: [2, 2] })
  const { network } = released
  onTestFinished(() => network.stop())
  const { genesisFile, nodes, owners } = network.files
  const load = await SteadyLoad.start(network, { perSecond: 10 })
  const old = await startOldClients(RELEASE, network, await loadKey(owners[0]!.keyFile))
  await released.upgradeControlPlane()
  for (const { node } of nodes) {
    await released.upgradeNode(node)
    await Promise.all([load.more(10), old.more()])
  }

  const options = ['--genesis', genesisFile, '--owner-key', owners[0]!.keyFile, '--url', nodes[0]!.apiAddress]
  expect(await baton('rules', 'vote', '4', '--at', '90000', ...options)).toMatchObject({ errors: '', status: 0 })
  // Under load, a near height could pass while a command starts.
  const pairs = await Promise.all(owners.map(({ keyFile }) => loadKey(keyFile)))
  const start = (await old.client.status()).height + AHEAD
  await Promise.all(
    pairs.map((pair, at) => old.client.execute(pair, [{ kind: 'put', key: `rules/4/c${at + 1}`, value: `${start}` }])),
  )
  for (const { node } of nodes) {
    const rules = async () => (await network.status(node))?.rules
    await expect.poll(rules, { timeout: 120_000 }).toMatchObject({ version: 4, from: { 4: start } })
  }
  // The first round of each may have begun under version 3.
  for (const _ of [1, 2]) await Promise.all([load.more(10), old.more()])

  await old.payInvoices(LIMITS.transactionActions)
  // It executes the blocks that 0.3.0 has made, and those of version 4.
  await joinNode(network, 'c2-n3', 'c2')
  await released.startUpgraded('c2-n3')

  await load.stop()
  await old.expectPaidOnce()
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
  expect(load.failures).toEqual([])
}, 480_000)
