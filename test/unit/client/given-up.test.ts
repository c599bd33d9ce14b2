/** RC5: tokens say whether what a client has seen is given up. The date of a continuation says nothing. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { BatonClient } from '../../../node-runtime/src/client/baton-client.ts'
import { checkProof } from '../../../node-runtime/src/operator/console/page/proof/check.ts'
import { provenChangesOf } from '../../support/samples/signed-chain.ts'
import { type Json, provingNode, SELLER } from './proving-node.ts'

const node = await provingNode()
afterAll(() => node.stop())
const { genesis, liar } = node
const YEAR_2096 = 4e12

test.each([
  ['goes on after a block with the token of a continuation', 2, YEAR_2096, 'the connection closed'],
  ['ends after a block with a lower token', 3, 0, 'block 500 of this subscription is rolled back'],
])('[RC5] a subscription %s', async (_what, epoch, time, end) => {
  const continuations = [await provenChangesOf(genesis).continueFrom(0, { epoch, time })]
  const votes = [
    { cluster: 'c1', generation: 0, epoch: 2, signed: true },
    { cluster: 'c2', generation: 0, epoch: 0, signed: false },
  ]
  const event = `event: block\ndata: ${JSON.stringify({ height: 500, header: { time: 1 }, votes })}\n\n`
  const server = createServer(({ url }, response) => {
    if (url === '/v1/masters') response.end(JSON.stringify({ masters: [], nodes: [], continuations }))
    else response.end(url!.endsWith('=500') ? event : '')
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => void server.close().closeAllConnections())
  const urls = [`127.0.0.1:${(server.address() as AddressInfo).port}`]
  const client = new BatonClient({ urls, genesis, retryForMs: 0, attemptMs: 60_000 })
  onTestFinished(() => client.close())
  expect((await client.provenMembers()).continuations).toHaveLength(1)
  const blocks = client.subscribe({ from: 500 })
  await blocks.next()
  await expect(blocks.next()).rejects.toThrow(end)
})

test('[RC5] a continuation that keeps the state that a client has seen lets no older state in', async () => {
  const write = (value: string) => node.decide([SELLER, { kind: 'put', key: 'k', value }]).then(() => node.decide())
  await write('old')
  const old: Json = await (await fetch(`http://${node.url}/v1/query?path=record/k`)).json()
  await write('new')
  const continuations = [await provenChangesOf(genesis).continueFrom(0, { epoch: 1, time: YEAR_2096 })]
  await node.read(async (client) => {
    await client.provenQuery('record/k')
    liar.lie = (path, body) => (path.startsWith('/v1/query') ? old : { ...body, continuations })
    expect((await client.provenMembers()).continuations).toHaveLength(1)
    await expect(client.provenQuery('record/k')).rejects.toThrow('and height 4 is needed')
  })
})

test('[RC5] a header that a client has verified proves nothing once it is given up', async () => {
  await node.decide()
  const continuations = [await provenChangesOf(genesis).continueFrom(0, { epoch: 2 })]
  await node.read(async (client) => {
    liar.lie = (_, body) => body
    await client.provenQuery('record/k')
    liar.lie = (_, body) => ({ ...body, continuations })
    await client.provenMembers()
    await expect(client.provenQuery('record/k')).rejects.toThrow('is rolled back')
  })
})

test('[RC5] the console proves nothing from given-up blocks, or from a node with another chain', async () => {
  const [transaction] = await node.decide([SELLER, { kind: 'put', key: 'shown', value: 'v' }])
  await node.decide()
  const check = async (epoch: number, stale: string | null) => {
    const said = { notices: [], continuations: [await provenChangesOf(genesis).continueFrom(0, { epoch })] }
    const ask = async (path: string) => ({ value: await (await fetch(`http://${node.url}/v1/${path}`)).json(), stale })
    return checkProof(JSON.stringify(genesis), said, { transaction: transaction! }, ask)
  }
  expect((await check(1, 'behind')).text).not.toContain('baton-continuation')
  await expect(check(2, null)).rejects.toThrow('is rolled back')
  await expect(check(1, 'other-chain')).rejects.toThrow('blocks or results that the network has not')
})
