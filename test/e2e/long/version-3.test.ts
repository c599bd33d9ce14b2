/** A network of version 0.2.0 is upgraded and begins version 3 of the ledger rules, while the clients of 0.2.0 go on paying. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { generateKeyPair, type KeyPair } from '@baton/shared/base/crypto/keys'
import { LIMITS } from '@baton/shared/base/limits'
import type { OwnedAction } from '@baton/shared/core/chain/transactions/actions'
import { expect, onTestFinished, test } from 'vitest'
import { loadKey } from '../../../node-runtime/src/client/index.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { signBundle } from '../../support/e2e/bundle.ts'
import { baton, commandWithin } from '../../support/e2e/command.ts'
import { NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import type { E2eNetwork } from '../../support/e2e/network.ts'
import { releasedClient, startReleasedNetwork } from '../../support/released/programs.ts'
import { RELEASES } from '../../support/released/releases.ts'

const RELEASE = RELEASES.find(({ version }) => version === '0.2.0')!
/** Blocks between the votes and the height. */
const AHEAD = 100
const ASSET = 'c1/eur'
const FORGOTTEN = 'c2-n3'
const ROWS = 5

/** Repeats `step` until it is stopped. A step that fails ends the repetition, and `more` and `stop` throw its error. */
function repeat(step: (number: number) => Promise<void>) {
  let [done, isStopped] = [0, false]
  const ended = (async () => {
    for (; !isStopped; done++) await step(done)
  })()
  ended.catch(() => undefined)
  const stop = async () => {
    isStopped = true
    await ended
    return done
  }
  onTestFinished(() => stop().then(() => undefined))
  return {
    stop,
    async more() {
      const goal = done + 1
      await Promise.race([ended, waitFor('a client of 0.2.0', 120_000, () => done >= goal || isStopped)])
    },
  }
}

function notYet(error: { readonly code?: string }): undefined {
  if (error.code !== 'NOT_FOUND') throw error
}

/** The library and `baton submit` of 0.2.0, each paying an account of its own. */
async function startOldClients(network: E2eNetwork, owner: KeyPair) {
  const { library, command } = await releasedClient(RELEASE, network.folder)
  const { genesis, nodes, owners } = network.files
  const urls = nodes.map(({ apiAddress }) => apiAddress)
  const client = new library.BatonClient({ urls, genesis, route: 'masters', retryForMs: 60_000 })
  onTestFinished(() => client.close())
  const [payer, ofLibrary, ofCommand] = await Promise.all([generateKeyPair(), generateKeyPair(), generateKeyPair()])
  const issues = [payer, owner].map(({ publicKey: to }) => ({ kind: 'issue', asset: ASSET, to, amount: 1e6 }) as const)
  await client.execute(owner, [{ kind: 'asset', asset: ASSET, limit: 2e6 }, ...issues])
  const balanceOf = ({ publicKey }: KeyPair) => `balance/${publicKey}/${ASSET}`

  const calls = repeat(async (number) => {
    const pay = { kind: 'pay', to: ofLibrary.publicKey, amount: 1, asset: ASSET } as const
    const { id, receipt } = await client.execute(payer, [pay, { kind: 'put', key: 'paid', value: `${number}` }])
    expect(receipt).toMatchObject({ ok: true })
    // The receipt may come from a master that has executed the block before the one that is asked now.
    const proven = () => client.provenTransaction(id).catch(notYet)
    expect(await waitFor(`the proof of ${id}`, 15_000, proven)).toMatchObject({ id, height: receipt.height })
    await client.provenQuery(balanceOf(ofLibrary))
  })
  const files = repeat(async (number) => {
    const file = join(network.folder, `payments-${number}.jsonl`)
    writeFileSync(
      file,
      `${JSON.stringify({ pay: { to: ofCommand.publicKey, amount: 1, asset: ASSET } })}\n`.repeat(ROWS),
    )
    const options = ['--key', owners[0]!.keyFile, '--url', urls.join()]
    expect(await commandWithin(120_000, command, 'submit', file, ...options)).toMatchObject({ status: 0 })
  })
  return {
    client,
    more: () => Promise.all([calls.more(), files.more()]),
    async expectPaidOnce() {
      const paid = [await calls.stop(), ROWS * (await files.stop())]
      await network.agreed()
      const balances = await Promise.all([ofLibrary, ofCommand].map((pair) => client.query(balanceOf(pair))))
      expect(balances.map(({ value }) => value)).toEqual(paid)
    },
  }
}

test('[LE19, LE21, LE28] a network of version 0.2.0 goes to version 3 node by node under load, and its clients go on working', async () => {
  const released = await startReleasedNetwork(RELEASE, { clusters: [2, 3] })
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

  // Programs of 0.2.0 fill the places of a record. Upgraded nodes must refuse the next signature as they do.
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

  const start = network.timeline.height + AHEAD
  await Promise.all(owners.map((pair, i) => send(pair, { kind: 'put', key: `rules/3/c${i + 1}`, value: `${start}` })))
  // It has executed every block before that height with the same results, and goes on from there after its upgrade.
  expect(await network.ended(FORGOTTEN, 120_000)).toBe('exit status 78')
  await released.startUpgraded(FORGOTTEN)
  for (const { node } of nodes) {
    const rules = async () => (await network.status(node))?.rules
    await expect.poll(rules, { timeout: 60_000 }).toMatchObject({ version: 3, from: { 2: 1, 3: start } })
  }
  expect(await send(buyer, once)).toMatchObject({ ok: true })
  expect((await old.client.execute(buyer, [sign])).receipt).toMatchObject({ ok: true })
  // The first round of each may have begun under version 2.
  for (const _ of [1, 2]) await Promise.all([load.more(20), old.more()])

  await load.stop()
  await old.expectPaidOnce()
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
  expect(load.failures).toEqual([])
}, 480_000)
