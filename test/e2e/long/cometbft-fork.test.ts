/** A chain begins anew under another id, and clusters of the last release are upgraded. The chain needs the vote of the cluster, so each block proves it. */
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import type { Health } from '../../../node-runtime/src/api/node-service.ts'
import type { NetworkFiles } from '../../../node-runtime/src/operator/network/init.ts'
import { CHAIN_ID, CometbftChain, killEngine } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { baton } from '../../support/e2e/command.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { operate } from '../../support/e2e/operator.ts'
import { beginAnew, FORKED } from '../../support/engines/fork.ts'
import { enginesReady } from '../../support/engines/ready.ts'
import { giveShares } from '../../support/engines/three-hosts.ts'
import { startReleasedNetwork } from '../../support/released/programs.ts'
import { page, shellBlocksOf } from '../../tidy/markdown.ts'

const SOON = { timeout: 90_000, interval: 500 }
const LONG = { timeout: 400_000 }

let network: E2eNetwork
let chain: CometbftChain

const TWO_VALIDATORS = {
  release: () => chain?.stop(),
  async prepare({ folder, nodes }: NetworkFiles) {
    chain = await CometbftChain.create(join(folder, 'chain'), { c1: nodes.map(({ node }) => node), v2: ['v2'] }, 700)
    for (const node of nodes) chain.giveTo(node)
    chain.start('v2')
  },
}

const on = (node: string, ...words: string[]) =>
  baton('cometbft', ...words, '--config', network.node(node).files.configFile)
const stateAt = async (node: string) => JSON.parse((await on(node, 'state', '--json')).output)
const health = async (node: string) =>
  (await (await fetch(`http://${network.node(node).files.apiAddress}/health`)).json()) as Health
const goesOn = async () => chain.reaches('v2', (await chain.height('v2')) + 3)

async function killAll(): Promise<void> {
  await Promise.all(network.nodes.map((node) => node.kill()))
  for (const { files } of network.nodes) killEngine(files.dataFolder)
}

test(
  '[SG11, SH2] after a fork to a lower height, status names the command, the validator votes with its shares, and release writes the new state',
  LONG,
  async () => {
    network = await E2eNetwork.start({
      clusters: [3],
      majorities: ['c1'],
      preset: 'metro',
      policy: { durability: 'required' },
      ...TWO_VALIDATORS,
    })
    onTestFinished(() => network.stop())
    const names = network.nodes.map(({ files }) => files.node)
    await enginesReady(network)
    const backup = join(network.files.folder, 'backup.key.json')
    copyFileSync(join(chain.home(names[0]!).folder, 'config/priv_validator_key.json'), backup)
    await giveShares(network, backup)
    await chain.reaches('v2', 30)
    const { name: before } = await network.master('c1')
    expect(await on(before, 'confirm-fenced', '--signed-up-to', '3000', '--yes')).toMatchObject({
      errors: expect.stringContaining('cannot have signed 3000'),
    })
    await killAll()
    await chain.end('v2')
    const { signedUpTo } = await stateAt(before)
    for (const { folder } of chain.homes) beginAnew(folder)
    chain.start('v2')
    for (const name of names) network.start(name)

    const command = `baton cometbft fork --from ${CHAIN_ID} --to ${FORKED}`
    const said = async () =>
      (await Promise.all(names.map(health)))
        .map(({ reasons }) => reasons.find(({ why }) => why.includes(command))?.code)
        .sort()
    await expect.poll(said, SOON).toEqual(['engine-behind', 'engine-behind', 'signs-nothing'])
    const status = await baton('status', '--url', network.node(before).files.apiAddress)
    expect(status).toMatchObject({ status: 78, output: expect.stringMatching(/^NOT VOTING/m) })

    const typed = shellBlocksOf(page('docs/validator/sign-state.md').text).find(({ text }) =>
      text.includes('cometbft fork'),
    )!.text
    const words = typed.trim().replace('cosmoshub-4', CHAIN_ID).replace('cosmoshub-5', FORKED).split(' ').slice(2, -2)
    for (const name of names) expect(await on(name, ...words, '--yes')).toMatchObject({ status: 0 })
    await goesOn()
    await enginesReady(network)
    const { epoch } = await network.master('c1')
    await expect.poll(() => operate(network, 'c1', 'switchover', 'c1'), SOON).toMatchObject({ status: 0 })
    const { name: master } = await network.master('c1', epoch + 1)
    await goesOn()
    await expect
      .poll(async () => (await health(master)).voting, SOON)
      .toMatchObject({ state: 'votes', chain: { id: FORKED } })
    const kept = { chain: FORKED, former: [{ chain: CHAIN_ID, signedUpTo }], orders: { fork: null } }
    for (const name of names) await expect.poll(() => stateAt(name), SOON).toMatchObject(kept)
    expect((await on(master, 'state')).output).toContain(`In ${CHAIN_ID}, which the validator has left: signed up to`)
    expect(await chain.evidence('v2', await chain.height('v2'))).toEqual([])

    await killAll()
    const last = (await stateAt(master)).signedUpTo
    expect((await on(master, 'release', '--yes')).errors).toContain('backup')
    copyFileSync(backup, join(network.node(master).files.folder, 'validator.key.json'))
    const states = []
    for (const name of names.filter((one) => one !== master)) {
      states.push('--sign-state', join(network.files.folder, `${name}.json`))
      writeFileSync(states.at(-1)!, JSON.stringify(await stateAt(name)))
    }
    expect(await on(master, 'release', '--yes', ...states)).toMatchObject({ status: 0 })
    const written = JSON.parse(readFileSync(join(chain.home(master).folder, 'data/priv_validator_state.json'), 'utf8'))
    expect(written.height).toBe(String(last.height))
  },
)

test(
  '[SH5, PV2] a released cluster with shares is upgraded while it votes, and holders of both versions sign together',
  LONG,
  async () => {
    const released = await startReleasedNetwork({ clusters: [3], majorities: ['c1'], ...TWO_VALIDATORS })
    network = released.network
    onTestFinished(() => network.stop())
    await enginesReady(network)
    await giveShares(network, join(chain.home('c1-n1').folder, 'config/priv_validator_key.json'))
    // The master comes second: it signs with one holder of each version, and its successor with a released one.
    const { name: master } = await network.master('c1')
    const others = network.files.nodes.map(({ node }) => node).filter((node) => node !== master)
    for (const node of [others[0]!, master, others[1]!]) {
      await released.upgradeNode(node)
      await enginesReady(network)
      await goesOn()
    }
    expect(await chain.evidence('v2', await goesOn())).toEqual([])
  },
)

test(
  '[SG11, PV2] a released cluster is upgraded while it votes, and each version goes on from the sign state of the other',
  LONG,
  async () => {
    const released = await startReleasedNetwork({ clusters: [2], ...TWO_VALIDATORS })
    network = released.network
    onTestFinished(() => network.stop())
    const [first, second] = ['c1-n2', 'c1-n1']
    const leads = async (node: string) => {
      await enginesReady(network)
      const asked = async () => {
        if ((await network.master('c1')).name !== node) await operate(network, 'c1', 'switchover', 'c1', '--to', node)
        return (await network.master('c1')).name
      }
      await expect.poll(asked, SOON).toBe(node)
      await goesOn()
    }
    await chain.reaches('v2', 3)
    await released.upgradeControlPlane()
    await leads(second)
    await released.upgradeNode(first)
    await leads(first)
    // The older node goes on from what the newer one has signed.
    await leads(second)
    expect(await stateAt(first)).toMatchObject({ chain: CHAIN_ID })
    await leads(first)
    await released.upgradeNode(second)
    for (const node of [first, second]) await expect.poll(() => stateAt(node), SOON).toMatchObject({ chain: CHAIN_ID })
    expect(await chain.evidence('v2', await goesOn())).toEqual([])
  },
)
