/** The sample of docs/ledger/applications.md goes from its first module to its second one, on real processes. */
import { copyFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { expect, onTestFinished, test } from 'vitest'
import { BatonClient, byEvent, eventsOf, generateKeyPair, ownAction } from '../../../node-runtime/src/client/index.ts'
import { pathOfModule } from '../../../node-runtime/src/daemon/chain/application/module-folder.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { baton } from '../../support/e2e/command.ts'
import { joinNode } from '../../support/e2e/join.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'

const SAMPLE = join(import.meta.dirname, '../../../node-runtime/samples/shipments')
const [FIRST, SECOND] = [join(SAMPLE, 'shipments-1.mjs'), join(SAMPLE, 'shipments-2.mjs')]
/** Its operator does not install the second module, and its cluster cannot give it in time. */
const FORGOTTEN = 'c2-n2'
/** Its operator installs nothing. */
const SECOND_NODE = 'c1-n2'
const JOINER = 'c2-n3'
const AHEAD = 120

test('[LE37, LE38] an application is replaced under load with a master killed at the height, and a node that joins afterwards agrees', async () => {
  const network = await E2eNetwork.start({
    clusters: [2, 2],
    preset: 'metro',
    module: FIRST,
    prepare({ nodes }) {
      for (const { configFile: config } of nodes)
        writeFileSync(config, `application = "${FIRST}"\n${readFileSync(config, 'utf8')}`)
    },
  })
  onTestFinished(() => network.stop())
  const { genesis, genesisFile, nodes, owners } = network.files
  const config = (name: string) => ['--config', network.node(name).files.configFile]
  const url = ['--url', nodes[0]!.apiAddress]
  const application = (await import(SECOND)).default
  const client = new BatonClient({
    urls: nodes.map(({ apiAddress }) => apiAddress),
    genesis,
    application,
    route: 'masters',
    retryForMs: 60_000,
  })
  onTestFinished(() => client.close())
  const [ann, bob] = [await generateKeyPair(), await generateKeyPair()]
  await expect(client.execute(ann, ownAction('register', { id: 's' }))).rejects.toThrow(
    'BAD_ARGUMENT: register: kilograms is missing',
  )

  let [shipped, isStopped] = [0, false]
  const load = (async () => {
    for (; !isStopped; shipped++) {
      const id = `s${shipped}`
      const actions = [ownAction('register', { id, kilograms: 1 }), ownAction('hand-over', { id, to: bob.publicKey })]
      expect((await client.execute(ann, actions)).receipt).toMatchObject({ ok: true })
    }
  })()
  const whileLoaded = (what: string, check: () => unknown) => Promise.race([load, waitFor(what, 120_000, check)])
  await whileLoaded('shipments', () => shipped > 5)

  const same = await baton('application', 'try', FIRST, ...config('c1-n1'), '--json')
  expect(JSON.parse(same.output)).toMatchObject({ from: 1, differing: 0 })
  const tried = await baton('application', 'try', SECOND, ...config('c1-n1'))
  expect(tried.output).toMatch(/the entries shipment\/s0\n.*\n(\d+) of the \1 transactions in blocks 1 to/s)

  for (const { node } of nodes.filter(({ node }) => ![FORGOTTEN, SECOND_NODE].includes(node))) {
    expect(await baton('application', 'install', SECOND, ...config(node))).toMatchObject({ status: 0 })
  }
  const module = sha256(readFileSync(SECOND))
  await whileLoaded('the module', async () => (await network.status('c2-n1'))?.application?.installed.includes(module))
  const ofSibling = join(network.node('c2-n1').files.dataFolder, pathOfModule(module))
  rmSync(ofSibling)
  const voteFor = (file: string, owner: number, at: number, ...more: string[]) =>
    baton(
      'application',
      'vote',
      file,
      '--at',
      `${at}`,
      '--genesis',
      genesisFile,
      '--owner-key',
      owners[owner]!.keyFile,
      ...url,
      ...more,
    )
  const vote = (owner: number, at: number, ...more: string[]) => voteFor(SECOND, owner, at, ...more)
  expect((await voteFor(genesisFile, 0, 90_000, '--yes')).errors).toContain('check that this is the right file')
  expect((await vote(0, 90_000)).errors).toContain(`${FORGOTTEN} lack the module`)
  // The height must not be reached while the commands start.
  isStopped = true
  await load
  const start = (await client.status()).height + AHEAD
  expect((await vote(0, start, '--yes')).output).toContain('1 of the 2 votes')
  expect((await vote(1, start, '--yes')).output).toContain(`it begins at height ${start}`)
  await waitFor('the module from the cluster', 30_000, async () =>
    (await network.status(SECOND_NODE))?.application?.installed.includes(module),
  )
  expect((await baton('application', ...url)).output).toMatch(
    new RegExp(`${module.slice(0, 12)} +c1-n1, c1-n2, c2-n1 +${FORGOTTEN}`),
  )
  await expect.poll(async () => (await network.status(FORGOTTEN))?.electable).toBe(false)
  await expect
    .poll(async () => (await network.client([FORGOTTEN]).health()).warnings, { timeout: 15_000 })
    .toMatchObject([{ code: 'application-missing' }])

  const master = await network.master('c1')
  for (let height = 0, isKilled = false; height < start + 10; shipped++) {
    const id = `s${shipped}`
    const sent = client.execute(ann, [
      ownAction('register', { id, kilograms: 1 }),
      ownAction('hand-over', { id, to: bob.publicKey }),
    ])
    if (!isKilled && height >= start - 1) await network.node(master.name).kill()
    isKilled ||= height >= start - 1
    const { receipt } = await sent
    expect(receipt).toMatchObject({ ok: true })
    height = receipt.height
  }
  expect(await network.ended(FORGOTTEN)).toBe('exit status 78')
  expect((await client.execute(bob, ownAction('deliver', { id: 's0' }))).receipt).toMatchObject({ ok: true })

  // The cluster has the module again. One node starts at the height, and a new one has no module at all.
  copyFileSync(SECOND, ofSibling)
  await joinNode(network, JOINER, 'c2')
  for (const node of [FORGOTTEN, master.name, JOINER]) network.start(node)
  await network.whole()
  const fetched = network.events(JOINER).filter(({ event }) => event === 'module-fetched')
  expect(fetched).toMatchObject([{ module: genesis.module }, { module }])
  const minHeight = await network.agreed()
  const again = await baton('application', 'try', SECOND, ...config(JOINER), '--blocks', '8', '--json')
  expect(JSON.parse(again.output)).toMatchObject({ differing: 0 })

  expect((await client.provenQuery(`shipment/s${shipped - 1}`)).value).toMatchObject({ handovers: 1 })
  const { transactions } = await client.provenTransactions(byEvent('shipment/s0/'), { minHeight: minHeight - 1 })
  const topics = ['registered', 'handed-over', 'delivered'].map((what) => `shipment/s0/${what}`)
  expect(
    transactions
      .toReversed()
      .flatMap(eventsOf)
      .map(({ topic }) => topic),
  ).toEqual(topics)
  const followed: string[] = []
  for await (const { topic } of client.events({ topic: 'shipment/s0/', from: 1 })) if (followed.push(topic) === 3) break
  expect(followed).toEqual(topics)
}, 480_000)
