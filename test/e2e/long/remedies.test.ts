/** Faults that the tester does not draw. Each test waits until the diagnosis names a step, follows it, and expects a network that is well. */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { DiagnosisSummary } from '@baton/shared/formats/diagnosis-summary'
import { expect, onTestFinished, test } from 'vitest'
import { loadKey } from '../../../node-runtime/src/client/index.ts'
import { CometbftChain } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { OF_THE_MACHINE } from '../../soak/operator.ts'
import { baton } from '../../support/e2e/command.ts'
import { NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { operate } from '../../support/e2e/operator.ts'
import { startReleasedNetwork } from '../../support/released/programs.ts'
import { RELEASES } from '../../support/released/releases.ts'

const SOON = { timeout: 90_000, interval: 2_000 }
const LONG = { timeout: 300_000 }
const WRONG_CLOCK = pathToFileURL(join(import.meta.dirname, '../../support/e2e/wrong-clock.ts')).href

/** The remedy of the first problem that has a step, or `well`. */
function advice(network: E2eNetwork) {
  return expect.poll(async () => {
    const { output } = await baton('status', '--json', '--url', network.node('c1-n1').files.apiAddress)
    const { well, problems = [] }: DiagnosisSummary = JSON.parse(output.split('\n')[0]!).network.diagnosis
    const open = problems.filter(({ remedy }) => remedy.steps.length > 0)
    const first = open.find(({ alert = '' }) => !OF_THE_MACHINE.includes(alert))
    return first?.remedy ?? (well || open.length > 0 ? 'well' : 'unknown')
  }, SOON)
}

test('[DG4] fix-host names the host with a wrong clock, and the right time ends the problem', LONG, async () => {
  const ahead = { NODE_OPTIONS: `--import=${WRONG_CLOCK}`, BATON_TEST_AHEAD_MS: String(4 * 60_000) }
  const environmentOf = (node: string) => (node === 'c1-n2' ? ahead : {})
  const network = await E2eNetwork.start({ clusters: [2], preset: 'wan', environmentOf })
  onTestFinished(() => network.stop())
  await advice(network).toMatchObject({ steps: [{ act: 'fix-host', on: ['c1-n2'] }] })
  await network.node('c1-n2').kill()
  network.start('c1-n2')
  await network.whole()
  await advice(network).toBe('well')
})

test('[DG4] fix-engine names the engines without a peer, and their peer ends the problem', LONG, async () => {
  const nodes = ['c1-n1', 'c1-n2']
  let chain!: CometbftChain
  const network = await E2eNetwork.start({
    clusters: [2],
    preset: 'wan',
    release: () => chain?.stop(),
    async prepare(files) {
      chain = await CometbftChain.create(join(files.folder, 'chain'), { c1: nodes, v2: ['v2'] }, 700)
      for (const node of files.nodes) chain.giveTo(node)
      chain.start('v2')
    },
  })
  onTestFinished(() => network.stop())
  await advice(network).toBe('well')
  await chain.end('v2')
  await advice(network).toMatchObject({ steps: [{ act: 'fix-engine', on: nodes }] })
  chain.start('v2')
  await advice(network).toBe('well')
  await chain.allVote('v2')
})

test(
  '[DG4, LE19] upgrade names the node that lacks the agreed rules, and the new program ends the problem',
  LONG,
  async () => {
    const release = RELEASES.find(({ rules }) => rules === 3)!
    const releaseOf = (node: string) => (node === 'c1-n2' ? release : null)
    const { network, upgradeNode } = await startReleasedNetwork(release, { clusters: [2], releaseOf })
    onTestFinished(() => network.stop())
    const owner = await loadKey(network.files.owners[0]!.keyFile)
    await network.client().execute(owner, { kind: 'put', key: 'rules/4/c1', value: '1000' })
    await advice(network).toMatchObject({ steps: [{ act: 'upgrade', on: ['c1-n2'] }] })
    await upgradeNode('c1-n2')
    await advice(network).toBe('well')
  },
)

test(
  '[DG4, RG2] if a host does not return, the commands after the fence let its cluster write again',
  LONG,
  async () => {
    const network = await E2eNetwork.start({ clusters: [2], preset: 'metro', policy: { recovery: 'operator' } })
    onTestFinished(() => network.stop())
    const load = await SteadyLoad.start(network, { perSecond: 5 })
    await load.more(5)
    await Promise.all(network.nodes.map((node) => node.kill()))
    network.start('c1-n1')
    for (const command of ['baton recovery confirm-fenced c1', 'baton recovery end c1']) {
      const lastResort = [{ act: 'fence', on: ['c1-n2'] }, { command }].map((step) => expect.objectContaining(step))
      await advice(network).toMatchObject({ otherwise: expect.arrayContaining(lastResort) })
      expect(await operate(network, 'c1', ...command.split(' ').slice(1), '--yes')).toMatchObject({ status: 0 })
    }
    await load.more(5)
    network.start('c1-n2')
    await advice(network).toBe('well')
    expect(await load.judge()).toMatchObject(NOTHING_WRONG)
  },
)
