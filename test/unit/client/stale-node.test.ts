import type { Hash } from '@baton/shared/base/ids'
import { expect, onTestFinished, test } from 'vitest'
import type { Stale } from '../../../node-runtime/src/api/stale.ts'
import { BatonClient, type BatonClientOptions } from '../../../node-runtime/src/client/baton-client.ts'
import { openWire } from '../../support/connections/wire.ts'
import { GENESIS } from '../../support/samples/fixed-network.ts'
import { createMemoryService } from '../api/memory-service.ts'
import { startApi } from '../api/start-api.ts'

/** The node at each place has as many blocks as its place says, so a height shows who has answered. */
async function startNode(stale: Stale | null, place: number, genesis?: Hash) {
  const service = Object.assign(createMemoryService(`c${place}-n1`), { stale: () => stale })
  for (let block = 0; block < place; block++) await service.submit(new TextEncoder().encode(`block ${block}`))
  const reports = { report: () => {}, refused: () => {}, stale: service.stale, ...(genesis && { genesis }) }
  const api = await startApi(service, { listen: { host: '127.0.0.1', port: 0 }, ...reports })
  onTestFinished(() => api.stop(0))
  return openWire(api.address.port)
}

function open(nodes: readonly { readonly address: string }[], options: Partial<BatonClientOptions> = {}) {
  const told: Stale[] = []
  const urls = nodes.map(({ address }) => address)
  const client = new BatonClient({ urls, attemptMs: 600_000, onStale: ({ stale }) => told.push(stale), ...options })
  onTestFinished(() => client.close())
  return { client, told }
}

const start = (...states: readonly (Stale | null)[]) => Promise.all(states.map((one, place) => startNode(one, place)))

test('[API25] each answer of a node that cannot know says so, also an error', async () => {
  const [stale, well] = await start('former-member', null)
  for (const path of ['/v1/query?path=record/a', '/v1/blocks/7', '/v1/status', '/nothing', '/v1/transactions']) {
    const method = path === '/v1/transactions' ? 'POST' : 'GET'
    const said = async (address: string) => (await fetch(`http://${address}${path}`, { method })).headers
    expect((await said(stale!.address)).get('x-baton-stale'), path).toBe('former-member')
    expect((await said(well!.address)).get('x-baton-stale'), path).toBeNull()
  }
})

test.each(['former-member', 'other-chain', 'cut-off', 'behind', 'of-a-later-version'])(
  '[API25] a read leaves a node that says %s, also when its answer is NOT_FOUND',
  async (stale) => {
    const nodes = await start(stale, 'cut-off', null)
    const { client, told } = open(nodes, { retryForMs: 0 })
    expect(await client.query('record/a')).toEqual(expect.not.objectContaining({ stale: expect.anything() }))
    expect(await open(nodes).client.block(2)).toMatchObject({ height: 2 })
    expect(await open(nodes).client.chainFacts()).toMatchObject({ height: 2 })
    expect(await open(nodes).client.status()).toMatchObject({ node: 'c0-n1' })
    expect(told).toEqual([])
  },
)

test('[API25] with allowStale, the best node answers, and the caller is told; a silent node does not hold the read', async () => {
  const nodes = await start('former-member', null, 'cut-off')
  nodes[1]!.cut('there', 'back')
  const { client, told } = open(nodes, { allowStale: true })
  expect(await client.query('record/a')).toMatchObject({ height: 2, stale: 'cut-off' })
  expect(told).toEqual(['cut-off'])
})

test('[API25] if no node knows, a read fails with STALE, also for what is absent, unless its call allows that', async () => {
  const { client, told } = open(await start('behind', 'cut-off'), { retryForMs: 0 })
  for (const read of [() => client.query('record/a'), () => client.block(7)])
    await expect(read()).rejects.toMatchObject({ code: 'STALE' })
  expect(told).toEqual([])
  expect(await client.query('record/a', { allowStale: true })).toHaveProperty('stale')
})

test('[ID10] a client with genesis reads nothing from a node that has another one', async () => {
  const rehearsal = await startNode(null, 0, 'ab'.repeat(32) as Hash)
  const [alone, both] = [[rehearsal], [rehearsal, await startNode(null, 1)]].map((nodes) =>
    open(nodes, { genesis: GENESIS }).client.query('record/a'),
  )
  await expect(alone).rejects.toMatchObject({ code: 'PROOF_INVALID', message: /another genesis/ })
  expect(await both).toMatchObject({ height: 1 })
})
