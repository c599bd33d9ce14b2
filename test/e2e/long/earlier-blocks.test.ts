/** A node without the earlier blocks, which later fetches them, and whose disk then damages one. */
import { appendFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import type { Hash } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { BatonClient } from '../../../node-runtime/src/client/baton-client.ts'
import { openSqliteStore } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { baton } from '../../support/e2e/command.ts'
import { FAR_AHEAD, lengthen } from '../../support/e2e/longer-chain.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { releasedClient } from '../../support/released/programs.ts'

const [FULL, STANDBY, SHORT] = ['c1-n1', 'c1-n2', 'c1-n3']
const LEAVE_OUT = '\n[history]\nfetch = false\n'
const SLOWLY = { timeout: LIMITS.stuckAfterMs + 60_000, interval: 250 }
let network: E2eNetwork
/** The transaction that wrote the first version of `invoice`. */
let early: { readonly id: Hash; readonly height: number }

const addressOf = (name: string) => network.node(name).files.apiAddress
const ask = (path: string) => fetch(`http://${addressOf(SHORT)}${path}`)
const hasLogged = (name: string) => network.events(SHORT).some(({ event }) => event === name)
const warnings = async () => (await network.client([SHORT]).health()).warnings?.map(({ code }) => code)
const reaches = (name: string, height: number) =>
  vi.waitUntil(async () => ((await network.status(name))?.height ?? 0) >= height, SLOWLY)

function clientOf(names: readonly string[], Client = BatonClient): BatonClient {
  const client = new Client({ urls: names.map(addressOf), genesis: network.files.genesis })
  onTestFinished(() => client.close())
  return client
}

beforeAll(async () => {
  network = await E2eNetwork.start({ clusters: [3], preset: 'metro' })
  const [client, pair] = [network.client([FULL]), await generateKeyPair()]
  early = await client.execute(pair, { kind: 'put', key: 'invoice', value: 'still open' })
  await reaches(FULL, early.height)
  for (const name of [SHORT, STANDBY, FULL]) await network.node(name).kill()
  await lengthen(network.files.genesis, network.files.nodes, { blocks: FAR_AHEAD, records: 1 })
  const { dataFolder, configFile } = network.node(SHORT).files
  rmSync(join(dataFolder, 'node.db'))
  appendFileSync(configFile, LEAVE_OUT)
  for (const name of [FULL, STANDBY, SHORT]) network.start(name)
  await vi.waitUntil(() => hasLogged('state-taken'), SLOWLY)
  await network.whole()
  const { height } = await client.execute(pair, { kind: 'put', key: 'invoice', value: 'paid' })
  await reaches(SHORT, height + 1)
  // The first search begins the index, and the library asks again until it has all blocks.
  await network.client([FULL]).transactions({ key: 'invoice' }, { retryForMs: SLOWLY.timeout })
}, 240_000)
afterAll(() => network?.stop())

test('[HI4] whatever needs an earlier block is answered NOT_HERE, and what does not exist NOT_FOUND', async () => {
  const { first } = (await network.status(SHORT))!.blocks!
  expect(first).toBeGreaterThan(LIMITS.stateAheadMin)
  const blocks = ['/1', `/${first - 2}`, '/1/header', '?from=1', '/summaries?to=5', '/stream?from=1']
  const others = [`/transactions/${early.id}`, '/transactions?key=import/1/', '/query?path=history/invoice']
  for (const path of [...blocks.map((rest) => `/blocks${rest}`), ...others]) {
    const answer = await ask(`/v1${path}`)
    expect([answer.status, await answer.json()], path).toMatchObject([503, { error: 'NOT_HERE', details: { first } }])
  }
  for (const path of [`/transactions/${'0'.repeat(64)}`, '/blocks/999999'])
    expect((await ask(`/v1${path}`)).status).toBe(404)
  await expect(clientOf([SHORT]).block(1)).rejects.toMatchObject({ code: 'NOT_HERE' })
  await expect(clientOf([SHORT]).transactionState(early.id)).rejects.toMatchObject({ details: { state: 'decided' } })
  expect(await network.client([SHORT]).transactionState(early.id)).toBe('decided')
  expect(await warnings()).toEqual([])
})

test('[HI4] the library and the commands get it from the next node', async () => {
  const client = clientOf([SHORT, FULL])
  expect(await client.provenTransaction(early.id)).toMatchObject({ height: early.height })
  expect(await client.provenHistory('invoice')).toMatchObject({
    versions: [{ version: 2 }, { version: 1 }],
    ownerChanges: [],
  })
  const page = await client.transactions({ key: 'invoice' })
  expect(page.transactions).toHaveLength(1)
  expect(await client.transactions({ key: 'invoice' }, { before: page.next! })).toMatchObject({
    transactions: [{ id: early.id }],
    next: null,
  })
  const urls = [SHORT, FULL].map(addressOf).join()
  for (const command of [
    ['query', 'history', 'invoice'],
    ['export', 'records', '--key', 'invoice'],
  ]) {
    expect(JSON.stringify(await baton(...command, '--url', urls))).toContain('still open')
  }
})

test('[HI4] so does the library of the last release', async () => {
  const { library } = await releasedClient(network.folder)
  const client = new library.BatonClient({ urls: [SHORT, FULL].map(addressOf) })
  onTestFinished(() => client.close())
  expect(await client.transaction(early.id)).toMatchObject({ height: early.height })
})

test('[HI1, HI2, HI4] history is stuck while its sources are down; then it arrives, and the index fills', async () => {
  const { configFile } = network.node(SHORT).files
  for (const name of [SHORT, STANDBY, FULL]) await network.node(name).kill()
  writeFileSync(configFile, readFileSync(configFile, 'utf8').replace(LEAVE_OUT, ''))
  network.start(SHORT)
  const metrics = async () => (await ask('/metrics').catch(() => null))?.text()
  await expect.poll(metrics, SLOWLY).toContain('baton_alert{code="history-stuck"} 1')
  expect((await network.status(SHORT))?.stuck).toMatchObject([{ work: 'history' }])
  expect(await warnings()).toContain('history-stuck')
  for (const name of [FULL, STANDBY]) network.start(name)
  await expect.poll(() => hasLogged('history-complete'), SLOWLY).toBe(true)
  await network.whole()
  await expect.poll(warnings, SLOWLY).toEqual([])
  const search = () => network.client([SHORT]).transactions({ key: 'invoice' })
  await expect.poll(search, SLOWLY).toMatchObject({ transactions: [{}, { id: early.id }], first: 1, next: null })
}, 240_000)

test('[HI3] a damaged block is not served, is reported, and is fetched again', async () => {
  await network.node(SHORT).kill()
  const folder = network.node(SHORT).files.dataFolder
  // Flushes the redo files.
  openSqliteStore({ folder }).close()
  const database = new DatabaseSync(join(folder, 'node.db'))
  const bytes = Buffer.from(
    database.prepare('SELECT bytes FROM blocks WHERE height = ?').get(early.height)!.bytes as Uint8Array,
  )
  bytes.write('now closed', bytes.indexOf('still open'))
  database.prepare('UPDATE blocks SET bytes = ? WHERE height = ?').run(bytes, early.height)
  database.close()
  network.start(SHORT)
  await network.whole()
  const { value } = await network.client([SHORT]).query('history/invoice')
  expect(value).toMatchObject({ versions: [{ value: 'paid' }, { value: 'still open' }] })
  await expect.poll(() => ['block-damaged', 'block-repaired'].map(hasLogged), SLOWLY).toEqual([true, true])
  expect(await (await ask('/metrics')).text()).toMatch(/^baton_damaged_blocks_total 1$/m)
  expect(await clientOf([SHORT]).provenBlock(early.height)).toMatchObject({ height: early.height })
}, 240_000)
