/** Four members whose nodes all keep the same small size, under load and kills. */
import { appendFileSync } from 'node:fs'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import type { Hash } from '@baton/shared/base/ids'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { BatonClient } from '../../../node-runtime/src/client/baton-client.ts'
import { baton } from '../../support/e2e/command.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'

const [STEADY, KILLED, AWAY] = ['c1-n1', 'c2-n1', ['c4-n1', 'c4-n2']] as const
const SLOWLY = { timeout: 90_000, interval: 200 }
const pair = await generateKeyPair()
const payment = { kind: 'put', key: 'invoice', value: 'paid' } as const
let network: E2eNetwork
let early: { readonly id: Hash }

const firstOf = async (name: string) => (await network.status(name))?.blocks?.first ?? 0

/** 120 kB in each block, for a state that does not grow. */
async function write(blocks: number): Promise<void> {
  const client = network.client([STEADY])
  for (let block = 0; block < blocks; block++) {
    const value = `${block}`.padEnd(30_000, 'x')
    const report = (at: number) => [0, 1].map((part) => ({ kind: 'put', key: `report/${at}/${part}`, value }) as const)
    await Promise.all([0, 1].map((at) => client.execute(pair, report(at))))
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

test('[RT6] every node warns before the last copy goes', async () => {
  const warnings = async () => (await network.client([STEADY]).health()).warnings?.map(({ code }) => code)
  await expect.poll(warnings, SLOWLY).toContain('last-copy')
  expect(await firstOf(STEADY)).toBe(1)
})

test('[RT1, RT7] nodes drop blocks, and a member that was away for longer takes the state', async () => {
  for (const name of AWAY) await network.node(name).kill()
  await write(200)
  await expect.poll(() => firstOf(STEADY), SLOWLY).toBeGreaterThan(100)
  for (const name of AWAY) network.start(name)
  await vi.waitUntil(async () => (await Promise.all(AWAY.map(firstOf))).every((first) => first > 100), SLOWLY)
  await network.whole()
  // Now the chain needs its vote.
  await network.node(KILLED).kill()
  await write(3)
  network.start(KILLED)
  await network.agreed()
}, 280_000)

test('[RT2, RT3] what is dropped is not here, and still executes once', async () => {
  const { apiAddress } = network.node(STEADY).files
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
  const { output: stdout } = await baton('status', '--url', apiAddress)
  console.log(stdout)
  expect(stdout).toMatch(/History: the network has the chain from block \d+ on/)
  for (const { files } of network.nodes) expect(network.logOf(files.node)).not.toMatch(/block-damaged|index-failed/)
}, 120_000)
