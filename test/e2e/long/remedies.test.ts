/** Faults that the tester does not draw. Each test waits until the diagnosis names a step, follows it, and expects a network that is well. */

import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { DiagnosisSummary } from '@baton/shared/formats/diagnosis-summary'
import { diagnose } from '@baton/shared/insight/diagnosis'
import { expect, onTestFinished, test, vi } from 'vitest'
import { loadKey } from '../../../node-runtime/src/client/index.ts'
import type { NodeFiles } from '../../../node-runtime/src/operator/network/init.ts'
import { blockersOf } from '../../../node-runtime/src/operator/status/blockers.ts'
import { startOf } from '../../../node-runtime/src/operator/status/start.ts'
import { surveyOnce } from '../../../node-runtime/src/operator/status/survey.ts'
import { ownNodes } from '../../../node-runtime/src/setup/config/own-node.ts'
import { CometbftChain } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { decideChange } from '../../../node-runtime/src/trial/local-network/members.ts'
import { installFaultyApplication, makeWrong } from '../../../node-runtime/src/trial/local-network/wrong-application.ts'
import { asksForNode, OF_THE_MACHINE } from '../../soak/operator.ts'
import { baton } from '../../support/e2e/command.ts'
import { follow } from '../../support/e2e/follow.ts'
import { NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { operate } from '../../support/e2e/operator.ts'
import { startReleasedNetwork } from '../../support/released/programs.ts'

const SOON = { timeout: 90_000, interval: 2_000 }
const LONG = { timeout: 300_000 }
const WRONG_CLOCK = pathToFileURL(join(import.meta.dirname, '../../support/e2e/wrong-clock.ts')).href

async function diagnosisNow(network: E2eNetwork): Promise<DiagnosisSummary> {
  const { output } = await baton('status', '--json', '--url', network.node('c1-n1').files.apiAddress)
  return JSON.parse(output.split('\n')[0]!).network.diagnosis
}

function problems(network: E2eNetwork) {
  const named = async () => (await diagnosisNow(network)).problems?.map(({ code, subject }) => `${code} ${subject}`)
  return expect.poll(named, SOON)
}

/** The remedy of the first problem that has a step, or `well`. */
async function adviceNow(network: E2eNetwork) {
  const { well, problems = [] } = await diagnosisNow(network)
  const open = problems.filter(({ remedy }) => remedy.steps.length > 0)
  const first = open.find((one) => !OF_THE_MACHINE.includes(one.alert ?? '') && !asksForNode(one))
  return first?.remedy ?? (well || open.length > 0 ? 'well' : 'unknown')
}

function advice(network: E2eNetwork) {
  return expect.poll(() => adviceNow(network), SOON)
}

/** Gives the node wrong results, corrects its program, and does what the diagnosis says, also where that is a person's choice. Returns the commands. */
async function followUntilWell(network: E2eNetwork, node: NodeFiles): Promise<readonly string[]> {
  const alerts = () =>
    network.events(node.node).filter(({ event, code }) => event === 'alert-raised' && code === 'differs-from-network')
  const before = alerts().length
  makeWrong(node)
  await vi.waitUntil(() => alerts().length > before, SOON)
  rmSync(join(node.folder, 'wrong'))
  const commands: string[] = []
  await vi.waitUntil(async () => {
    const remedy = await adviceNow(network)
    if (typeof remedy === 'string') return remedy === 'well'
    const isChoice = remedy.steps.some((step) => step.kind === 'act' && step.act === 'decide')
    for (const step of isChoice ? remedy.otherwise : remedy.steps) {
      if (step.kind === 'run') commands.push(step.command)
      await follow(network, step)
    }
    return false
  }, SOON)
  return commands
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
  await problems(network).toContain('engine-stalled c1')
  chain.start('v2')
  await advice(network).toBe('well')
  await chain.allVote('v2')
})

test(
  '[DG4, LE19] upgrade names the node that lacks the agreed rules, and the new program ends the problem',
  LONG,
  async () => {
    const { network, upgradeNode } = await startReleasedNetwork({
      clusters: [2],
      present: ['c1-n1'],
      rules: 3,
      knownRules: 3,
    })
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
    for (const command of ['baton fence c1-n2', 'baton recovery continue c1']) {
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

test('[DG4, RG5] the standby of two nodes that both must have the log is rebuilt by the remedy', LONG, async () => {
  const network = await E2eNetwork.start({
    clusters: [2, 2],
    preset: 'wan',
    policy: { durability: 'required' },
    prepare: ({ nodes }) => nodes.forEach(installFaultyApplication),
  })
  onTestFinished(() => network.stop())
  const load = await SteadyLoad.start(network, { perSecond: 5 })
  await load.more(5)
  // GU8: the node repairs the first wrong result of a day by itself.
  expect(await followUntilWell(network, network.node('c2-n2').files)).toEqual([])
  const commands = await followUntilWell(network, network.node('c2-n2').files)
  expect(commands).toEqual(['baton rebuild --config baton.toml'])
  await load.more(5)
  await network.agreed()
})

test('[DG4] the only node of an observer is rebuilt by the remedy', LONG, async () => {
  const network = await E2eNetwork.start({ clusters: [2], preset: 'wan' })
  onTestFinished(() => network.stop())
  const load = await SteadyLoad.start(network, { perSecond: 5 })
  const { member, nodes } = await network.newcomer({ cluster: 'c2', nodes: 1, preset: 'wan' })
  await decideChange(network.files, network.client(['c1-n1']), { kind: 'admit', member })
  installFaultyApplication(nodes[0]!)
  network.start('c2-n1')
  await network.master('c2')
  await advice(network).toBe('well')
  expect(await followUntilWell(network, nodes[0]!)).toContain('baton rebuild --config baton.toml')
  await load.more(5)
  await network.agreed()
})

test('[DG4] the host of a node says why its start has failed, until that is repaired', LONG, async () => {
  const network = await E2eNetwork.start({ clusters: [2], preset: 'wan' })
  onTestFinished(() => network.stop())
  const { configFile, dataFolder } = network.node('c1-n2').files
  const whySilent = () => blockersOf(ownNodes([configFile])[0]!, Date.now()).map(({ why }) => why)
  const stop = () => {
    network.signal('c1-n2', 'SIGTERM')
    return network.ended('c1-n2')
  }
  await stop()
  writeFileSync(join(dataFolder, 'node.db'), 'no database'.repeat(1_000))
  network.start('c1-n2')
  await network.ended('c1-n2')
  expect(whySilent()).toEqual([expect.stringMatching(/failed with STORAGE_DAMAGED: .*baton rebuild/)])
  const onHost = async () => diagnose((await surveyOnce(startOf([], {}, [configFile]))).overview).problems[0]
  await expect.poll(onHost, SOON).toMatchObject({ code: 'node-cannot-start', subject: 'c1-n2' })
  expect(await baton('rebuild', '--config', configFile, '--yes')).toMatchObject({ status: 0 })
  expect(whySilent()).toEqual([])
  network.start('c1-n2')
  await advice(network).toBe('well')
  await stop()
  expect(whySilent()).toEqual([])
})

test(
  '[DG4, RG6] a member that has lost all disks, and recovers only by an operator, is not told to wait',
  LONG,
  async () => {
    const network = await E2eNetwork.start({
      clusters: [2, 1, 1, 1],
      preset: 'metro',
      policy: { recovery: 'operator' },
    })
    onTestFinished(() => network.stop())
    const own = ['c1-n1', 'c1-n2'].map((node) => network.node(node))
    await Promise.all(own.map((node) => node.kill()))
    for (const { files } of own) {
      rmSync(join(files.folder, 'data'), { recursive: true })
      network.start(files.node)
    }
    await advice(network).toMatchObject({ steps: [{ act: 'fence' }, { command: 'baton recovery continue c1' }] })
    expect(await operate(network, 'c1', 'recovery', 'continue', 'c1', '--yes')).toMatchObject({ status: 0 })
    const recovered = () =>
      network
        .events('c1-n1')
        .concat(network.events('c1-n2'))
        .map(({ event }) => event)
    await expect.poll(recovered, { ...SOON, timeout: 180_000 }).toContain('recovery-ended')
  },
)

test('[DG2] status names a hung node, a bar, a waiting order, a pause and a frozen registry', LONG, async () => {
  const network = await E2eNetwork.start({ clusters: [2], preset: 'wan' })
  onTestFinished(() => network.stop())
  network.node('c1-n2').freeze()
  await problems(network).toContain('node-hangs c1-n2')
  network.node('c1-n2').thaw()
  await advice(network).toBe('well')
  for (const [command, problem] of [
    ['evict c1-n2 --yes', 'node-barred c1-n2'],
    ['failover c1 --no-wait --yes', 'order-waits c1'],
    ['pause c1 --for 10m', 'paused c1'],
    ['restore freeze c1 --yes', 'frozen c1'],
  ] as const) {
    // A freeze lasts only while a node is away.
    if (problem === 'frozen c1') await network.node('c1-n2').kill()
    expect(await operate(network, 'c1', ...command.split(' '), '--reason', 'a test')).toMatchObject({ status: 0 })
    await problems(network).toContain(problem)
  }
})
