/** What the manual tells members whose nodes have all stopped, or disagree. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { generateKeyPair } from '../../../node-runtime/src/client/index.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { baton } from '../../support/e2e/command.ts'
import { NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'

function fileWith(name: string, text: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'baton-way-out-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, name), text)
  return join(folder, name)
}

/** The defect is planted in a source file, so these nodes do not run the bundle. */
const SOURCES = join(import.meta.dirname, '../../../node-runtime/src/cli/main.ts')
/** Gives the program a defect that the trial of a block does not find. */
const DEFECT = `import { registerHooks } from 'node:module'
const [found, planted] = ['  const buckets = yield* changingState(', "  assert(!changes.has('r/poison'), 'a defect')\\n"]
registerHooks({
  load(url, context, next) {
    const loaded = next(url, context)
    return url.endsWith('/execute-block.ts') ? { ...loaded, source: String(loaded.source).replace(found, planted + found) } : loaded
  },
})`

test('[LE6] after a decided block has ended every node, a mended program goes on with the same data, and nothing is lost', async () => {
  const defect = { NODE_OPTIONS: `--import=${fileWith('defect.mjs', DEFECT)}` }
  const network = await E2eNetwork.start({
    clusters: [2, 2],
    preset: 'metro',
    environmentOf: () => defect,
    programOf: () => SOURCES,
  })
  onTestFinished(() => network.stop())
  const names = network.files.nodes.map(({ node }) => node)
  const load = await SteadyLoad.start(network, { perSecond: 10 })
  await load.more(20)
  await load.stop()
  const client = network.client()
  const { bytes } = await client.sign(await generateKeyPair(), { kind: 'put', key: 'poison', value: 'x' })
  await client.submit(bytes, { retryForMs: 0 }).catch(() => undefined)
  const first = await Promise.any(names.map((node) => network.ended(node, 60_000).then(() => node)))
  expect(network.events(first).findLast(({ event }) => event === 'fail-stop')).toMatchObject({
    stack: expect.stringContaining('executingBlock'),
  })

  // A node that has not heard of the decision yet is stopped too.
  for (const node of names) await network.node(node).kill()
  for (const node of names) network.start(node)
  await network.whole()
  expect((await client.submit(bytes)).receipt).toMatchObject({ ok: true })
  await network.agreed()
  expect((await client.query('record/poison')).value).toMatchObject({ version: 1 })
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
}, 480_000)

const wrapping = (version: number) => `export default { interface: 1, create({ builtIn }) {
  const [ledger, own] = [builtIn(), builtIn()]
  return Object.assign(own, { execute(transaction, context, view) {
    const outcome = ledger.execute(transaction, context, view)
    return outcome.ok && transaction.action.key === 'differs' ? { ...outcome, writes: [...outcome.writes, { key: 'version', value: Uint8Array.of(${version}) }] } : outcome
  } })
} }`

test('[LE38] a chain that has stalled because one member changed its module goes on with the earlier module', async () => {
  const [earlier, later] = [fileWith('earlier.mjs', wrapping(1)), fileWith('later.mjs', wrapping(2))]
  const configure = (config: string, file: string) =>
    writeFileSync(config, `application = "${file}"\n${readFileSync(config, 'utf8').replace(/^application = .*\n/, '')}`)
  const network = await E2eNetwork.start({
    clusters: [1, 2],
    preset: 'metro',
    prepare: ({ nodes }) => nodes.forEach(({ configFile: config }) => void configure(config, earlier)),
  })
  onTestFinished(() => network.stop())
  const [client, pair] = [network.client(['c1-n1']), await generateKeyPair()]
  const put = (key: string) => client.execute(pair, { kind: 'put', key, value: '' }, { retryForMs: 120_000 })
  async function restart(node: string, module: string, ...rebuild: ['rebuild'] | []) {
    const { configFile: config } = network.node(node).files
    network.signal(node, 'SIGTERM')
    await network.ended(node)
    configure(config, module)
    if (rebuild.length > 0) expect(await baton('rebuild', '--config', config, '--yes')).toMatchObject({ status: 0 })
    network.start(node)
    await waitFor(`${node} to have its log`, 90_000, async () => (await network.status(node))?.current)
  }
  await put('before')
  for (const node of ['c2-n2', 'c2-n1']) await restart(node, later)
  await network.whole()
  expect(network.events('c2-n1').map(({ event }) => event)).toContain('application-not-agreed')
  const { height } = await put('differs')
  const results = async () =>
    new Set(
      await Promise.all(['c1-n1', 'c2-n1', 'c2-n2'].map(async (node) => (await network.status(node))?.resultHash)),
    )
  await expect.poll(async () => (await results()).size, { timeout: 15_000 }).toBe(2)

  const { name: master } = await network.master('c2')
  const standby = master === 'c2-n1' ? 'c2-n2' : 'c2-n1'
  await restart(standby, earlier, 'rebuild')
  await waitFor('the standby', 90_000, async () => {
    const status = await network.status(standby)
    return status?.height === height && status.role === 'standby' && status.electable
  })
  await restart(master, earlier, 'rebuild')
  expect((await put('after')).height).toBeGreaterThan(height)
  await network.agreed()
  expect((await client.query('record/differs')).value).toMatchObject({ height })
}, 480_000)

/** Its promise fails for the record `fails`. It also changes each action that it is given. */
const CARELESS = `export default { interface: 1, create({ builtIn }) {
  const ledger = builtIn()
  const notify = async ({ key }) => { await null; if (key === 'fails') throw new Error('nobody listens') }
  return Object.assign(builtIn(), { execute(transaction, context, view) {
    notify(transaction.action)
    transaction.action.value += '!'
    return ledger.execute(transaction, context, view)
  } })
} }`

test('[LE36, LE39] a module with a promise that fails ends no node, and one that changes its action gets one result', async () => {
  const module = fileWith('careless.mjs', CARELESS)
  const network = await E2eNetwork.start({
    clusters: [2],
    preset: 'metro',
    rules: 3,
    prepare({ nodes }) {
      for (const { configFile: config } of nodes)
        writeFileSync(config, `application = "${module}"\n${readFileSync(config, 'utf8')}`)
    },
  })
  onTestFinished(() => network.stop())
  const [client, pair] = [network.client(), await generateKeyPair()]
  for (const key of ['fails', 'next']) await client.execute(pair, { kind: 'put', key, value: 'a' })
  await network.agreed()
  expect((await client.query('record/fails')).value).toMatchObject({ value: 'a!' })
  for (const node of ['c1-n1', 'c1-n2']) {
    expect(network.events(node)).toContainEqual(
      expect.objectContaining({ event: 'application-fault', method: 'a promise' }),
    )
  }
}, 240_000)
