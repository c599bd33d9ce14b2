/** `baton roll` and `baton can-stop` over real processes. The operator's command calls this test, which plays ssh and systemd. */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { VERSION } from '../../../node-runtime/src/platform/program/version.ts'
import { shellWord } from '../../../node-runtime/src/platform/text/shell-word.ts'
import { baton, batonWithin } from '../../support/e2e/command.ts'
import { NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { tokenOf } from '../../support/e2e/operator.ts'
import { startReleasedNetwork } from '../../support/released/programs.ts'

const apiOf = (network: E2eNetwork, node: string) => network.node(node).files.apiAddress

/** @param start has the node started again; the command does not wait for it */
async function remote(network: E2eNetwork, start: (node: string) => unknown) {
  const hosts = { restarted: [] as string[], failsFor: '' }
  const server = createServer(async ({ url }, response) => {
    const [, node = '', host] = url!.split('/')
    if (node === hosts.failsFor || host !== '127.0.0.1') return void response.writeHead(500).end()
    hosts.restarted.push(node)
    network.signal(node, 'SIGTERM')
    await network.ended(node)
    start(node)
    response.end()
  }).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const call = 'fetch(process.argv[1]).then(({ ok }) => process.exit(ok ? 0 : 3))'
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const command = `${shellWord(process.execPath)} -e '${call}' "${url}/$BATON_NODE/$BATON_HOST"`
  const token = join(network.folder, 'operator.token')
  writeFileSync(token, await tokenOf(network, 'c1', 'operator'), { mode: 0o600 })
  const roll = (arbiter: string, ...more: string[]) =>
    batonWithin(
      150_000,
      'roll',
      'c1',
      '--command',
      command,
      '--hold',
      '1s',
      '--wait',
      '60s',
      '--authority-url',
      arbiter,
      '--token',
      token,
      ...more,
    )
  return { hosts, roll }
}

test('a roll upgrades nodes of the last release under load, stops at a command that fails, and goes on when it is run again', async () => {
  const { network, startUpgraded } = await startReleasedNetwork({ clusters: [3] })
  onTestFinished(() => network.stop())
  const starts: Promise<void>[] = []
  const { hosts, roll } = await remote(network, (node) => starts.push(startUpgraded(node)))
  const load = await SteadyLoad.start(network, { perSecond: 20 })
  const { epoch } = await network.master('c1')

  hosts.failsFor = 'c1-n2'
  const failed = await roll(network.authorityUrl, '--to', VERSION)
  expect(failed).toMatchObject({
    status: 78,
    errors: expect.stringContaining('the command for c1-n2 has ended with status 3'),
  })
  expect(hosts.restarted).toEqual(['c1-n3'])

  hosts.failsFor = ''
  expect(await roll(network.authorityUrl, '--to', VERSION)).toMatchObject({
    status: 0,
    output: expect.stringContaining('c1-n3 needs no restart'),
  })
  expect(await roll(network.authorityUrl, '--to', VERSION)).toMatchObject({
    status: 0,
    output: expect.stringContaining('no node needed'),
  })
  await Promise.all(starts)
  expect(hosts.restarted).toEqual(['c1-n3', 'c1-n2', 'c1-n1'])
  expect((await network.master('c1')).epoch).toBe(epoch + 1)
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
  expect(load.failures).toEqual([])
}, 300_000)

test('[EL13, API27] arbiter nodes are rolled without a control plane, and give the turn to one of them', async () => {
  const policy = { durability: 'required', settleTimeMs: 60_000 } as const
  const network = await E2eNetwork.start({ clusters: [3], majorities: ['c1'], preset: 'metro', policy })
  onTestFinished(() => network.stop())
  const nodes = ['c1-n1', 'c1-n2', 'c1-n3']
  const { hosts, roll } = await remote(network, (node) => network.start(node))
  const load = await SteadyLoad.start(network, { perSecond: 20 })
  await network.killAuthority()

  expect(await roll(`http://${apiOf(network, 'c1-n1')}`)).toMatchObject({ status: 0 })
  expect(hosts.restarted).toEqual(['c1-n3', 'c1-n2', 'c1-n1'])
  const ready = nodes.map(async (node) => (await fetch(`http://${apiOf(network, node)}/ready`)).status)
  expect(await Promise.all(ready)).toEqual([200, 200, 200])

  const asked = await Promise.all(nodes.map((node) => baton('can-stop', '--url', apiOf(network, node))))
  expect(asked.map(({ status }) => status).sort()).toEqual([0, 78, 78])
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
  expect(load.failures).toEqual([])
}, 300_000)
