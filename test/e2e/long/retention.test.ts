/** Four members whose nodes all keep the same small size. Two of them archive, and one of these is killed again and again. */
import { appendFileSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import type { Hash } from '@baton/shared/base/ids'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { BatonClient } from '../../../node-runtime/src/client/baton-client.ts'
import { baton } from '../../support/e2e/command.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { Random } from '../../support/world/random.ts'

const [STEADY, KILLED, AWAY] = ['c1-n1', 'c2-n1', ['c4-n1', 'c4-n2']] as const
const SLOWLY = { timeout: 90_000, interval: 200 }
const pair = await generateKeyPair()
const payment = { kind: 'put', key: 'invoice', value: 'paid' } as const
let network: E2eNetwork
let early: { readonly id: Hash }
/** The height at which the nodes `AWAY` were killed. */
let awayAt: number

const firstOf = async (name: string) => (await network.status(name))?.blocks?.first ?? 0

const statesTaken = () =>
  AWAY.flatMap((name) => network.events(name)).filter(({ event }) => event === 'state-taken').length
const archiveOf = () => join(network.folder, 'archive')
const warningsOf = async (name: string) => (await network.client([name]).health()).warnings?.map(({ code }) => code)
const proving = (...words: string[]) =>
  baton(...words, '--genesis', join(network.node(STEADY).files.folder, 'genesis.json'))

/** 120 kB in each block, for a state that does not grow. */
async function write(blocks: number): Promise<void> {
  const client = network.client([STEADY])
  for (let block = 0; block < blocks; block++) {
    const value = `${block}`.padEnd(30_000, 'x')
    const report = (at: number) => [0, 1].map((part) => ({ kind: 'put', key: `report/${at}/${part}`, value }) as const)
    await Promise.all([0, 1].map((at) => client.execute(pair, report(at))))
  }
}

/** Writes until none of these nodes can send a peer the blocks that follow `height`. */
async function writeUntilDropped(names: readonly string[], height: number): Promise<void> {
  for (const name of names) {
    while ((await firstOf(name)) <= height + 10) await write(10)
    // Peers get dropped blocks until a flush has removed their rows. The next round of dropping waits for that flush.
    await write(5)
    const first = await firstOf(name)
    while ((await firstOf(name)) === first) await write(10)
  }
}

beforeAll(async () => {
  network = await E2eNetwork.start({
    clusters: [1, 1, 1, 2],
    preset: 'metro',
    prepare({ nodes }) {
      for (const { configFile } of nodes) appendFileSync(configFile, '\n[history]\nkeepSize = "15MB"\n')
    },
  })
  early = await network.client([STEADY]).execute(pair, payment, { reference: 'R-1' })
}, 120_000)
afterAll(() => network?.stop())

test('[RT6] every node warns before the last copy goes, until enough members archive', async () => {
  await expect.poll(() => warningsOf(STEADY), SLOWLY).toContain('last-copy')
  expect(await firstOf(STEADY)).toBe(1)
  await network.node(KILLED).kill()
  appendFileSync(network.node(KILLED).files.configFile, `\n[archive]\nfolder = ${JSON.stringify(archiveOf())}\n`)
  network.start(KILLED)
  await network.whole()
  expect(await warningsOf(STEADY), 'one of four members may lie').toContain('last-copy')
  await network.node('c3-n1').kill()
  appendFileSync(network.node('c3-n1').files.configFile, `\n[archive]\nfolder = "${archiveOf()}-of-c3"\n`)
  network.start('c3-n1')
  await expect.poll(() => warningsOf(STEADY), SLOWLY).not.toContain('last-copy')
}, 120_000)

test('[AR1] a node that is killed while it archives and drops loses no block', async () => {
  for (const name of AWAY) await network.node(name).kill()
  awayAt = (await network.status(STEADY))!.height
  const [writing, random] = [write(150), new Random(7)]
  for (const first of [0, 1, 20]) {
    await vi.waitUntil(async () => (await firstOf(KILLED)) > first, SLOWLY)
    await vi
      .waitUntil(() => readdirSync(archiveOf()).some((name) => name.endsWith('.partial')), {
        timeout: 3_000,
        interval: 5,
      })
      .catch(() => null)
    await sleep(random.between(0, 50))
    await network.node(KILLED).kill()
    network.start(KILLED)
  }
  await writing
  await expect.poll(() => firstOf(KILLED), SLOWLY).toBeGreaterThan(30)
  const verified = await proving('verify', archiveOf(), '--to', String((await firstOf(KILLED)) - 1))
  expect(verified).toMatchObject({ status: 0 })
}, 280_000)

test('[RT7] a member that was away for longer than all keep blocks takes the state, and votes', async () => {
  await writeUntilDropped([STEADY, KILLED, 'c3-n1'], awayAt)
  const { configFile } = network.node(AWAY[0]).files
  writeFileSync(
    configFile,
    readFileSync(configFile, 'utf8').replace('keepSize = "15MB"', `from = ${JSON.stringify(archiveOf())}`),
  )
  for (const name of AWAY) network.start(name)
  const hasLogged = (name: string, wanted: string) => network.events(name).some(({ event }) => event === wanted)
  // AR4: the node that keeps all blocks gets them from the archive.
  await vi.waitUntil(() => hasLogged(AWAY[0], 'history-complete'), SLOWLY)
  expect(hasLogged(AWAY[0], 'blocks-set-aside')).toBe(true)
  await network.whole()
  // Now the chain needs its vote.
  await network.node(KILLED).kill()
  await write(3)
  network.start(KILLED)
  await network.agreed()
}, 280_000)

test('[RT2, RT3] what is dropped is not here, and still executes once', async () => {
  const { apiAddress } = network.node(STEADY).files
  await network.node(AWAY[0]).kill()
  const client = new BatonClient({ urls: [apiAddress], genesis: network.files.genesis })
  try {
    await expect(client.block(1)).rejects.toMatchObject({ code: 'NOT_HERE' })
    await expect(client.provenTransaction(early.id)).rejects.toMatchObject({ code: 'NOT_HERE' })
    await client.execute(pair, payment, { reference: 'R-1' })
    expect((await client.provenQuery('record/invoice')).value).toMatchObject({ version: 1 })
    const { transactions } = await client.transactions({ key: 'report/' }, { retryForMs: SLOWLY.timeout })
    expect(transactions.length).toBeGreaterThan(0)
  } finally {
    await client.close()
  }
  const history = await proving('query', 'history', 'invoice', '--url', apiAddress, '--archive', archiveOf())
  expect(history.output, history.errors).toContain(early.id)
  const { output: stdout } = await baton('status', '--url', apiAddress)
  expect(stdout).toMatch(/History: the network has the chain from block \d+ on/)
  const events = [STEADY, KILLED].flatMap((name) => network.events(name).map(({ event }) => event))
  expect(events.filter((event) => /block-damaged|index-failed|archive-failed/.test(event))).toEqual([])
}, 120_000)

test('[RT8] a member that is behind the retention of all others ends a halt of the chain', async () => {
  const { height } = (await network.status(STEADY))!
  await network.node(AWAY[1]).kill()
  await writeUntilDropped([STEADY, 'c3-n1'], height)
  await network.node(KILLED).kill()
  const takenBefore = statesTaken()
  for (const name of AWAY) network.start(name)
  await network.client([STEADY]).execute(pair, { ...payment, key: 'after' }, { retryForMs: SLOWLY.timeout })
  expect(statesTaken()).toBeGreaterThan(takenBefore)
  network.start(KILLED)
  await network.agreed()
}, 280_000)
