/** A node joins the cluster of a CometBFT validator: first without the engine, then with the settings that `baton join` has brought. */
import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { CometbftChain, killEngine } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { baton } from '../../support/e2e/command.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { askArbiter, operate } from '../../support/e2e/operator.ts'
import { enginesReady } from '../../support/engines/ready.ts'

const SOON = { timeout: 90_000, interval: 500 }
const LONG = { timeout: 300_000 }
const [FIRST, FRESH] = ['c1-n1', 'c1-n2']
const RECOVER_MS = 4_000
const ENGINE_TABLE = /^\[engine\]\n(\w.*\n)+/m

let network: E2eNetwork
let chain: CometbftChain
let brought: string

const configOf = (node: string) => network.node(node).files.configFile
const promotions = () => network.events(FRESH).filter(({ event }) => event === 'promoted')
const health = async () => (await fetch(`http://${network.node(FRESH).files.apiAddress}/health`)).text()

async function restart(node: string, change: (config: string) => string): Promise<void> {
  network.signal(node, 'SIGTERM')
  await network.ended(node)
  writeFileSync(configOf(node), change(readFileSync(configOf(node), 'utf8')))
  network.start(node)
}

beforeAll(async () => {
  network = await E2eNetwork.start({
    clusters: [1],
    preset: 'metro',
    policy: { recoverAfterMs: RECOVER_MS, syncReplicas: 1 },
    release() {
      chain?.stop()
      if (network !== undefined) killEngine(join(network.folder, FRESH, 'data'))
    },
    async prepare({ folder, nodes }) {
      const plain = ['v2', 'v3', 'v4']
      const validators = { c1: [FIRST, FRESH], ...Object.fromEntries(plain.map((name) => [name, [name]])) }
      chain = await CometbftChain.create(join(folder, 'chain'), validators, 500)
      chain.giveTo(nodes[0]!)
      for (const name of plain) chain.start(name)
    },
  })
  await enginesReady(network)
}, LONG.timeout)

afterAll(() => network?.stop())

test('[SG7] join brings the settings of the engine, and says what the host still needs', LONG, async () => {
  const { genesisFile, owners, nodes } = network.files
  const owner = ['--genesis', genesisFile, '--owner-key', owners[0]!.keyFile, '--authority-url', network.authorityUrl]
  const token = await baton(
    'token',
    'create',
    '--cluster',
    'c1',
    '--site',
    'y',
    '--uses',
    '1',
    '--expires',
    '10m',
    ...owner,
    '--json',
  )
  const [port] = (await freePorts(2)) as [number]
  const folder = join(network.folder, FRESH)
  const place = ['--data', folder, '--node', FRESH, '--host', '127.0.0.1', '--base-port', String(port)]
  const joined = await baton('join', JSON.parse(token.output).token, ...place)
  expect(joined.output).toMatch(/c1 has an engine.*Install the daemon.*Make engine\/.*Do not copy the key/s)
  const configFile = join(folder, 'baton.toml')
  brought = readFileSync(configFile, 'utf8')
  expect(brought).toContain('[engine]\nkind = "cometbft"\nhome = "engine"\nkey = "validator.key.json"\nprogram = [')
  expect((await baton('config', 'check', configFile)).errors).toContain(join(folder, 'engine/config/config.toml'))
  const addresses = { peerAddress: `127.0.0.1:${port}`, apiAddress: `127.0.0.1:${port + 1}` }
  network.adopt({
    ...nodes[0]!,
    node: FRESH as never,
    founder: false,
    folder,
    configFile,
    dataFolder: join(folder, 'data'),
    ...addresses,
  })
})

test(
  '[SG7] without them the node is not elected, also after its restart while the other node is away',
  LONG,
  async () => {
    writeFileSync(configOf(FRESH), brought.replace(ENGINE_TABLE, ''))
    network.start(FRESH)
    await expect.poll(() => network.status(FRESH), SOON).toMatchObject({ current: true, electable: false })
    expect(await health()).toContain('no [engine], unlike that of c1-n1')
    const explained = async () => (await askArbiter(network, 'c1', (arbiter) => arbiter.explain('c1'))).lines.join('\n')
    await expect.poll(explained, SOON).toMatch(/^NO: .*c1-n2 could not take over: .*no \[engine\]/ms)
    expect((await operate(network, 'c1', 'switchover', 'c1', '--to', FRESH)).status).not.toBe(0)

    await network.node(FIRST).kill()
    await sleep(2 * RECOVER_MS)
    await restart(FRESH, (config) => config)
    await expect.poll(health, SOON).toContain('engine-missing')
    await sleep(2 * RECOVER_MS)
    expect(promotions()).toEqual([])
    network.start(FIRST)
    await chain.allVote('v2')
  },
)

test('[SG7] with them it gets the key, and takes over', LONG, async () => {
  const { folder } = network.node(FRESH).files
  cpSync(chain.home(FRESH).folder, join(folder, 'engine'), { recursive: true })
  await restart(FRESH, () => brought)
  await enginesReady(network)
  expect(existsSync(join(folder, 'validator.key.json'))).toBe(true)
  await restart(FIRST, (config) => config.replace(ENGINE_TABLE, ''))
  await expect.poll(promotions, SOON).not.toEqual([])
  await chain.allVote('v2')
})

test('[SG7] a cluster whose last node drops the engine elects its nodes again', LONG, async () => {
  await expect.poll(() => network.status(FIRST), SOON).toMatchObject({ current: true, electable: false })
  await restart(FRESH, (config) => config.replace(ENGINE_TABLE, ''))
  for (const node of [FIRST, FRESH])
    await expect.poll(() => network.status(node), SOON).toMatchObject({ electable: true })
  await network.whole()
  expect(await health()).not.toContain('engine')
})
