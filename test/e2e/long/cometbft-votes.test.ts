/** What an operator sees while a validator votes, and in each way in which it does not. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import type { Health } from '../../../node-runtime/src/api/node-service.ts'
import { CometbftChain } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { baton } from '../../support/e2e/command.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { askArbiter, operate } from '../../support/e2e/operator.ts'
import { giveApplications, type TestApplication } from '../../support/engines/application.ts'
import { enginesReady } from '../../support/engines/ready.ts'
import { VERSIONS } from '../../support/engines/versions.ts'

const SOON = { timeout: 90_000, interval: 500 }
const LONG = { timeout: 300_000 }
const NODES = ['c1-n1', 'c1-n2'] as const
const PLAIN = ['v2', 'v3', 'v4'] as const
const NOT_VOTING = 78

let network: E2eNetwork
let chain: CometbftChain
let applications: ReadonlyMap<string, TestApplication> = new Map()

const addressOf = (node: string) => network.node(node).files.apiAddress
const ask = (node: string, path: string) => fetch(`http://${addressOf(node)}${path}`)
const health = async (node: string) => (await (await ask(node, '/health')).json()) as Health
const stateAt = (node: string) => async () => (await health(node)).voting?.state
const gauges = async (node: string) => (await ask(node, '/metrics')).text()
const status = (node: string, ...more: string[]) => baton('status', '--url', addressOf(node), ...more)
const problems = (node: string) => async () => {
  const { diagnosis } = JSON.parse((await status(node, '--json')).output.split('\n')[0]!).network
  return diagnosis.problems.map(({ code }: { code: string }) => code)
}
const explained = () => askArbiter(network, 'c1', (arbiter) => arbiter.explain('c1'))
const alerts = (node: string) => () =>
  network.events(node).flatMap(({ event, code }) => (event === 'alert-raised' ? [code] : []))

async function roles() {
  await enginesReady(network)
  const { name: master } = await network.master('c1')
  await expect.poll(stateAt(master), SOON).toBe('votes')
  return { master, standby: NODES.find((node) => node !== master)! }
}

describe.each(VERSIONS)('CometBFT $version', ({ program }) => {
  beforeAll(async () => {
    network = await E2eNetwork.start({
      clusters: [2],
      preset: 'metro',
      release: () => chain?.stop(),
      async prepare({ folder, nodes }) {
        const validators = { c1: NODES, ...Object.fromEntries(PLAIN.map((name) => [name, [name]])) }
        chain = await CometbftChain.create(join(folder, 'chain'), validators, 500, program)
        applications = await giveApplications(chain)
        for (const node of nodes) chain.giveTo(node)
        for (const name of PLAIN) chain.start(name)
      },
    })
  }, LONG.timeout)

  afterAll(async () => {
    await network?.stop()
    for (const application of applications.values()) application.stop()
  })

  test(
    '[SG8] a daemon that has halted is promised no takeover, and its last figures are not repeated',
    LONG,
    async () => {
      const { master, standby } = await roles()
      await expect
        .poll(() => status(master), SOON)
        .toMatchObject({
          status: 0,
          output: expect.stringMatching(/^c1 votes in its chain\. The chain \S+ is at height \d+,.*\n\nCLUSTER/),
        })
      await expect.poll(explained, SOON).toMatchObject({ couldFailOver: true })
      expect(await gauges(master)).toMatch(/^baton_engine_missed_blocks\{/m)

      const endHalts = () => {
        for (const node of NODES) applications.get(node)!.haltsAt = Number.POSITIVE_INFINITY
      }
      onTestFinished(endHalts)
      applications.get(standby)!.haltsAt = 0
      await expect.poll(explained, SOON).toMatchObject({ couldFailOver: false, switchover: { to: null } })
      await expect.poll(() => gauges(standby), SOON).toMatch(/^baton_electable 0$/m)
      expect(await network.status(standby)).toMatchObject({ electable: false })

      applications.get(master)!.haltsAt = 0
      await expect
        .poll(async () => (await health(master)).voting, SOON)
        .toMatchObject({ state: 'held-back', chain: null })
      expect(await gauges(master)).not.toMatch(/^baton_engine_(missed_blocks|height)\{/m)
      const { status: exit, output } = await status(master, '--json')
      expect([exit, JSON.parse(output.split('\n')[0]!).network.voting.c1.state]).toEqual([NOT_VOTING, 'held-back'])
      await expect.poll(problems(master), SOON).toContain('engine-absent')
      await expect.poll(async () => (await explained()).lines[0], SOON).toMatch(/^NOT VOTING: c1 does not vote/)
      const codes = [ask(master, '/health'), ask(master, '/master'), ask(standby, '/standby')]
      expect((await Promise.all(codes)).map(({ status }) => status)).toEqual([503, 200, 200])

      await chain.reaches('v2', (await chain.height('v2')) + 5)
      endHalts()
      await expect.poll(stateAt(master), SOON).toBe('votes')
      await expect.poll(alerts(master), SOON).toContain('missed-blocks')
      await expect.poll(problems(master), SOON).toContain('engine-misses')
    },
  )

  test('[SG8] a standby tells that the blocks lack the vote, and that the chain has stalled', LONG, async () => {
    const { master, standby } = await roles()
    expect(await operate(network, 'c1', 'pause', 'c1', '--for', '10m', '--reason', 'a test')).toMatchObject({
      status: 0,
    })
    await network.node(master).kill()
    await expect.poll(stateAt(standby), SOON).toBe('misses')
    await expect.poll(alerts(standby), SOON).toContain('not-voting')
    expect(await status(standby)).toMatchObject({
      status: NOT_VOTING,
      output: expect.stringMatching(
        /^NOT VOTING: c1 has no vote in the last \d+ blocks.*\n(The master of c1 is not heard|Site \w is down: none of its nodes is heard)\./,
      ),
    })
    applications.get(standby)!.haltsAt = 0
    await expect.poll(problems(standby), SOON).toContain('engine-unknown')
    applications.get(standby)!.haltsAt = Number.POSITIVE_INFINITY
    await expect.poll(stateAt(standby), SOON).toBe('misses')
    await chain.end('v4')
    await expect.poll(stateAt(standby), SOON).toBe('stalled')
    await expect.poll(alerts(standby), SOON).toContain('engine-stalled')
    chain.start('v4')
    network.start(master)
    expect(await operate(network, 'c1', 'resume', 'c1')).toMatchObject({ status: 0 })
  })

  test(
    '[SG8] a validator that its chain has dismissed is out of the set, although all its processes are well',
    LONG,
    async () => {
      const { master, standby } = await roles()
      const { pub_key } = JSON.parse(
        readFileSync(join(network.node(NODES[0]).files.folder, 'validator.key.json'), 'utf8'),
      )
      const dismisses = { height: (await chain.height('v2')) + 8, key: Buffer.from(pub_key.value, 'base64') }
      for (const application of applications.values()) application.dismisses = dismisses
      for (const node of NODES) await expect.poll(alerts(node), SOON).toContain('out-of-set')
      expect((await status(master)).output).toMatch(/^NOT VOTING: c1 is not in the validator set/)
      await expect.poll(problems(master), SOON).toContain('engine-out-of-set')
      expect(await gauges(master)).toMatch(/^baton_engine_in_set\{.*\} 0$/m)
      expect([(await health(master)).healthy, (await health(standby)).healthy]).toEqual([false, true])
    },
  )
})
