/** A network of the last release with version 2 of the ledger rules is upgraded, and begins versions 3 and 4. The clients of that release go on paying. */

import { generateKeyPair, type KeyPair } from '@baton/shared/base/crypto/keys'
import { LIMITS } from '@baton/shared/base/limits'
import type { OwnedAction } from '@baton/shared/core/chain/transactions/actions'
import { expect, onTestFinished, test } from 'vitest'
import { loadKey } from '../../../node-runtime/src/client/index.ts'
import { signBundle } from '../../support/e2e/bundle.ts'
import { baton } from '../../support/e2e/command.ts'
import { joinNode } from '../../support/e2e/join.ts'
import { NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { startOldClients } from '../../support/released/old-clients.ts'
import { startReleasedNetwork } from '../../support/released/programs.ts'

/** Blocks between the votes and the height. */
const AHEAD = 100
const FORGOTTEN = 'c2-n3'

test('[LE19, LE21, LE28, LE35, LE36] a released network goes from version 2 to 3 and 4 under load, and its clients go on working', async () => {
  const released = await startReleasedNetwork({ clusters: [2, 3], rules: 2, knownRules: 2 })
  const { network } = released
  onTestFinished(() => network.stop())
  const { genesis, genesisFile, nodes } = network.files
  const owners = await Promise.all(network.files.owners.map(({ keyFile }) => loadKey(keyFile)))
  const owner = owners[0]!
  const load = await SteadyLoad.start(network, { perSecond: 20 })
  const old = await startOldClients(network, owner)
  const send = async (pair: KeyPair, action: OwnedAction) => {
    const { bytes } = await signBundle(genesis, pair, network.timeline.height + 1_000, action)
    return (await network.client().submit(bytes)).receipt
  }
  // Under load, a near height could pass while a command starts. So the owners vote through the library.
  const voteFor = async (version: number) => {
    const value = `${network.timeline.height + AHEAD}`
    await Promise.all(owners.map((pair, i) => send(pair, { kind: 'put', key: `rules/${version}/c${i + 1}`, value })))
    return Number(value)
  }
  const expectInForce = async (version: number, start: number) => {
    for (const { node } of nodes) {
      const rules = async () => (await network.status(node))?.rules
      await expect.poll(rules, { timeout: 120_000 }).toMatchObject({ version, from: { 2: 1, [version]: start } })
    }
    // The first round of each client may have begun under the earlier version.
    for (const _ of [1, 2]) await Promise.all([load.more(20), old.more()])
  }

  // Released nodes fill the places of a record. Upgraded nodes must refuse the next signature as they do.
  const sign = { kind: 'countersign', key: 'contract', version: 1 } as const
  await send(owner, { kind: 'put', key: 'contract', value: '' })
  await Promise.all(Array.from({ length: LIMITS.countersigners }, async () => send(await generateKeyPair(), sign)))
  const buyer = await generateKeyPair()
  await released.upgradeControlPlane()
  for (const { node } of nodes.filter(({ node }) => node !== FORGOTTEN)) {
    await released.upgradeNode(node)
    await Promise.all([load.more(20), old.more()])
    expect((await old.client.execute(buyer, [sign])).receipt).toMatchObject({ code: 'TOO_MANY' })
  }

  const once = { kind: 'once', reference: 'first', content: '0'.repeat(64) } as OwnedAction
  await expect(send(buyer, once)).rejects.toMatchObject({ message: expect.stringContaining('NOT_YET') })
  const vote = ['--at', '90000', '--genesis', genesisFile, '--owner-key', network.files.owners[0]!.keyFile]
  const refused = await baton('rules', 'vote', '3', ...vote, '--url', nodes[0]!.apiAddress)
  expect(refused.errors).toContain(`the programs of ${FORGOTTEN} do not know version 3`)

  const start = await voteFor(3)
  // It has executed every block before that height with the same results, and goes on from there after its upgrade.
  expect(await network.ended(FORGOTTEN, 120_000)).toBe('exit status 78')
  await released.startUpgraded(FORGOTTEN)
  await expectInForce(3, start)
  expect(await send(buyer, once)).toMatchObject({ ok: true })
  expect((await old.client.execute(buyer, [sign])).receipt).toMatchObject({ ok: true })

  await expectInForce(4, await voteFor(4))
  await old.payInvoices(LIMITS.transactionActions)
  // It executes the blocks that the release has made, and those of all three versions.
  await joinNode(network, 'c1-n3', 'c1')
  await released.startUpgraded('c1-n3')

  await load.stop()
  await old.expectPaidOnce()
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
  expect(load.failures).toEqual([])
}, 480_000)
