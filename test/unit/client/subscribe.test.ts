import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { LIMITS } from '@baton/shared/base/limits'
import { expect, onTestFinished, test } from 'vitest'
import { BatonClient, type BatonClientOptions } from '../../../node-runtime/src/client/baton-client.ts'
import type { ShownBlock } from '../../../node-runtime/src/client/block-range.ts'
import { balancerOf } from '../../support/connections/balancer.ts'
import { openWire } from '../../support/connections/wire.ts'
import { streamingNode } from '../api/streaming-node.ts'

function clientOf(nodes: readonly { readonly url: string }[], options: Partial<BatonClientOptions> = {}) {
  const client = new BatonClient({ urls: nodes.map(({ url }) => url), ...options })
  onTestFinished(() => client.close())
  return client
}

async function take(blocks: AsyncIterator<ShownBlock>, count: number): Promise<number[]> {
  const heights: number[] = []
  while (heights.length < count) heights.push((await blocks.next()).value.height)
  return heights
}

/** A server that is no node of this version. */
async function other(answer: RequestListener) {
  const server = createServer(answer).listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => void server.close().closeAllConnections())
  return { url: `127.0.0.1:${(server.address() as AddressInfo).port}` }
}
const eventOf = (height: number) =>
  `id: ${height}\nevent: block\ndata: {"height":${height},"hash":"a${height}","header":{"previous":"a${height - 1}"}}\n\n`

test('[API24] goes on at the next height when its node stops, also at a node that is behind', async () => {
  const [first, second] = [await streamingNode({ tip: 4 }), await streamingNode({ tip: 2 })]
  const blocks = clientOf([first, second]).subscribe({ from: 2 })
  expect(await take(blocks, 3)).toEqual([2, 3, 4])
  await first.api.stop(0)
  const rest = take(blocks, 2)
  second.chain.tip = 6
  expect(await rest).toEqual([5, 6])
  expect(second.read).toEqual([5, 6])
})

test('[API24] leaves a node that answers and gets no blocks', async () => {
  const nodes = [await streamingNode({ tip: 2 }), await streamingNode({ tip: 2 }), await streamingNode({ tip: 4 })]
  expect(await take(clientOf(nodes).subscribe({ from: 1 }), 4)).toEqual([1, 2, 3, 4])
  expect(nodes.map(({ read }) => read)).toEqual([[1, 2], [], [3, 4]])
})

test.each([
  ['is cut off in an event', eventOf(2).slice(0, -1)],
  ['repeats a block', eventOf(1)],
  ['leaves out a block', eventOf(3)],
  ['sends no JSON', 'event: block\ndata: {\n\n'],
  ['has another chain', eventOf(2).replace('"a1"', '"b1"')],
])('[API24] takes the next block elsewhere when a stream %s', async (_, rest) => {
  const wrong = await other((request, response) => response.end(request.url!.endsWith('=1') ? eventOf(1) + rest : rest))
  const node = await streamingNode({ tip: 3 })
  expect(await take(clientOf([wrong, node]).subscribe({ from: 1 }), 3)).toEqual([1, 2, 3])
  expect(node.read).toEqual([2, 3])
})

test('[API24, LE34] reads a block whose receipts have many values at the deepest level', async () => {
  const data = `${'['.repeat(LIMITS.receiptLevels)}${Array(60_000).fill(0)}${']'.repeat(LIMITS.receiptLevels)}`
  const event = eventOf(1).replace('{', `{"executed":[${Array(4).fill(`{"receipt":{"data":${data}}}`)}],`)
  const node = await other((_, response) => response.end(event))
  expect(await take(clientOf([node], { retryForMs: 0 }).subscribe({ from: 1 }), 1)).toEqual([1])
})

test('[API24] passes nodes that lack the block, and says so when none is left', async () => {
  const [late, whole] = [await streamingNode({ tip: 9, first: 5 }), await streamingNode({ tip: 9 })]
  expect(await take(clientOf([late, whole]).subscribe({ from: 4 }), 2)).toEqual([4, 5])
  const first = (node: { url: string }) => clientOf([node], { retryForMs: Infinity }).subscribe({ from: 4 }).next()
  await expect(first(late)).rejects.toMatchObject({ code: 'NOT_FOUND', message: 'this node has no block at height 4' })
})

test('[API24] ends with an error when no node serves it in time', async () => {
  const node = await streamingNode({ tip: 1 })
  const blocks = clientOf([node], { retryForMs: 200 }).subscribe({ from: 1 })
  await take(blocks, 1)
  await node.api.stop(0)
  await expect(blocks.next()).rejects.toMatchObject({ code: 'UNREACHABLE' })
})

test('[API24] `close` ends the loop, a signal ends it with its reason, and `break` frees the place at the node', async () => {
  const node = await streamingNode({ tip: 1 }, { streamBounds: { subscribers: 1 } })
  const client = clientOf([node], { connections: 1 })
  for await (const _ of client.subscribe({ from: 1 })) {
    expect(await client.status()).toMatchObject({ height: 1 })
    break
  }
  const abort = new AbortController()
  const aborted = client.subscribe({ from: 1 }, { signal: abort.signal })
  await take(aborted, 1)
  const waiting = aborted.next()
  abort.abort(new Error('enough'))
  await expect(waiting).rejects.toThrow('enough')
  const closed = client.subscribe({ from: 1 })
  await take(closed, 1)
  const last = closed.next()
  await client.close()
  expect(await last).toEqual({ done: true, value: undefined })
})

test.each(['each address', 'one address'])(
  '[API24] with %s, it leaves a silent node long before `attemptMs`',
  async (given) => {
    const [first, second] = [await streamingNode({ tip: 1 }), await streamingNode({ tip: 1 })]
    const wire = await openWire(first.port)
    const urls = given === 'each address' ? [wire.address, second.url] : [await balancerOf([wire.address, second.url])]
    const blocks = clientOf([], { urls, attemptMs: 600_000 }).subscribe({ from: 1 })
    await take(blocks, 1)
    first.chain.tip = 2
    await take(blocks, 1)
    wire.cut('there', 'back')
    second.chain.tip = 3
    expect(await take(blocks, 1)).toEqual([3])
  },
)

test('[API24] a node that needs longer for a block than a silent one is waited for, still serves it', async () => {
  const slow = await other((_, response) => void setTimeout(() => response.write(eventOf(1)), 1_700))
  expect(
    await take(clientOf([slow, { url: `${slow.url}/again` }], { retryForMs: 0 }).subscribe({ from: 1 }), 1),
  ).toEqual([1])
})
