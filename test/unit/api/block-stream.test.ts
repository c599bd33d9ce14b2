import { once } from 'node:events'
import { get, type IncomingMessage, type RequestOptions } from 'node:http'
import { connect } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { knownNames } from '../../../node-runtime/src/api/access/names.ts'
import { digestOf } from '../../../node-runtime/src/setup/config/api-secrets.ts'
import { untilTrue } from '../../support/until-true.ts'
import { type StreamingNode, streamingNode } from './streaming-node.ts'

/** More than the buffers of a connection take. */
const LARGE = 12 * 2 ** 20

/** The answer is not read until `read` is called. */
async function subscribe({ port }: StreamingNode, query = '', options: RequestOptions = {}) {
  const request = get({ host: '127.0.0.1', port, path: `/v1/blocks/stream${query}`, agent: false, ...options })
  onTestFinished(() => void request.destroy())
  const [response] = (await once(request, 'response')) as [IncomingMessage]
  response.on('error', () => {})
  const seen = { text: '', hasEnded: false }
  response.once('close', () => (seen.hasEnded = true))
  const heights = () => [...seen.text.matchAll(/^id: (\d+)\nevent: block\ndata: .*\n\n/gm)].map(([, id]) => Number(id))
  return {
    response,
    seen,
    heights,
    async read(what: string | null) {
      if (response.listenerCount('data') === 0) response.on('data', (bytes) => (seen.text += bytes))
      await untilTrue(what ?? 'the end', () => (what === null ? seen.hasEnded : seen.text.slice(-500).includes(what)))
    },
  }
}

test('[API19] sends the stored blocks, then says that it is at the tip, then sends new blocks', async () => {
  const node = await streamingNode({ tip: 4 })
  const stream = await subscribe(node, '?from=3')
  expect(stream.response.headers).toMatchObject({ 'content-type': 'text/event-stream', 'cache-control': 'no-store' })
  await stream.read(': tip 4\n\n: tip 4\n\n')
  node.chain.tip = 6
  await stream.read(': tip 6')
  expect(stream.heights()).toEqual([3, 4, 5, 6])
  expect(stream.seen.text).toContain(`data: ${await (await fetch(`http://${node.url}/v1/blocks/5`)).text()}\n`)
})

test('[API19] Last-Event-ID replaces `from`, and a height above the tip is waited for', async () => {
  const node = await streamingNode({ tip: 4 })
  const stream = await subscribe(node, '?from=1', { headers: { 'last-event-id': '6' } })
  await stream.read(': tip 4')
  node.chain.tip = 8
  await stream.read(': tip 8')
  expect(stream.heights()).toEqual([7, 8])
})

test('[API19, API2] a wrong request, and a height that the node lacks, get an error and no stream', async () => {
  const node = await streamingNode({ tip: 9, first: 5 })
  const statusOf = async (query: string, options = {}) => (await subscribe(node, query, options)).response.statusCode
  for (const query of ['?from=0', '?from=', '?from=1e3', '?form=5', '?from=5&from=6'])
    expect(await statusOf(query)).toBe(400)
  expect(await statusOf('', { headers: { 'last-event-id': 'x' } })).toBe(400)
  expect(await statusOf('?from=4')).toBe(404)
  expect(await statusOf('?from=5', { method: 'HEAD' })).toBe(200)
  expect(node.read).toEqual([])
})

test('[API19] a block that is missing later ends the stream with the reason', async () => {
  const node = await streamingNode({ tip: 1 })
  const stream = await subscribe(node)
  await stream.read(': tip 1')
  Object.assign(node.chain, { first: 5, tip: 9 })
  await stream.read(null)
  expect(stream.heights()).toEqual([1])
  expect(stream.seen.text).toMatch(/\nevent: end\ndata: \{"error":"NOT_FOUND",.*height 2.*\n\n$/)
})

test('[API19] a block is read once for all subscribers at the tip', async () => {
  const node = await streamingNode({})
  const streams = await Promise.all(Array.from({ length: 20 }, () => subscribe(node)))
  node.chain.tip = 3
  for (const stream of streams) await stream.read(': tip 3')
  expect(streams.map(({ heights }) => heights())).toEqual(Array(20).fill([1, 2, 3]))
  expect(node.read).toEqual([1, 2, 3])
})

test('[API19] nothing is queued for a reader that is silent, and it loses its memory to one that reads', async () => {
  const node = await streamingNode({ tip: 50, bytes: LARGE }, { streamBounds: { bytes: LARGE, holdMs: 50 } })
  const silent = await subscribe(node)
  expect((await fetch(`http://${node.url}/v1/query?path=record/a`)).status).toBe(200)
  expect(node.read).toEqual([1])
  const reader = await subscribe(node, '?from=50')
  await reader.read(': tip 50')
  await silent.read(null)
  expect([silent.heights(), reader.heights(), node.read]).toEqual([[], [50], [1, 50]])
})

test('[API19] readers of old blocks do not hold up a reader at the tip', async () => {
  const node = await streamingNode({ tip: 19, bytes: LARGE }, { streamBounds: { bytes: 2 * LARGE, holdMs: 3_600_000 } })
  const atTip = await subscribe(node, '?from=20')
  await subscribe(node, '?from=1')
  const waiting = subscribe(node, '?from=2')
  await atTip.read(': tip 19\n\n: tip 19\n\n: tip 19')
  Object.assign(node.chain, { tip: 22, bytes: 4 })
  await atTip.read(': tip 22')
  expect(node.read).toEqual([1, 20, 21, 22])
  await Promise.allSettled([waiting, node.api.stop(0)])
})

test('[API19] places are bounded and shared between addresses, and other requests need none', async () => {
  const node = await streamingNode({}, { streamBounds: { subscribers: 3 } })
  const own = [await subscribe(node), await subscribe(node), await subscribe(node)]
  expect((await subscribe(node)).response).toMatchObject({ statusCode: 503, headers: { 'retry-after': '1' } })
  expect((await fetch(`http://${node.url}/v1/blocks/summaries`)).status).toBe(200)
  const other = () => subscribe(node, '', { localAddress: '127.0.0.2' })
  expect((await other()).response.statusCode).toBe(200)
  await own[2]!.read(null)
  expect((await other()).response.statusCode).toBe(503)
})

test('[API19] a connection that closes frees all its places, also those of pipelined requests', async () => {
  const node = await streamingNode({ tip: 1 }, { streamBounds: { subscribers: 2 } })
  for (let round = 0; round < 5; round++) {
    const socket = connect(node.port, '127.0.0.1')
    socket.write('GET /v1/blocks/stream HTTP/1.1\r\nhost: x\r\n\r\n'.repeat(2))
    await once(socket, 'data')
    socket.destroy()
  }
  await expect.poll(async () => (await subscribe(node)).response.statusCode, { timeout: 15_000 }).toBe(200)
  await expect.poll(async () => (await subscribe(node)).response.statusCode, { timeout: 15_000 }).toBe(200)
})

test('[API19, API8] a stop does not wait for subscribers', async () => {
  const node = await streamingNode({ tip: 1, bytes: LARGE })
  const streams = [await subscribe(node), await subscribe(node, '?from=2')]
  await node.api.stop(3_600_000)
  for (const stream of streams) await stream.read(null)
  expect(streams.map(({ heights }) => heights())).toEqual([[], []])
})

test('[API19, API12] a stream needs a token, and ends when the token is withdrawn', async () => {
  let tokens = [digestOf('good')]
  const address = { host: '127.0.0.1', port: 0 }
  const config = { api: { names: [] }, listen: { api: address }, advertise: { api: '127.0.0.1:1' } }
  const access = { names: knownNames(config as never, () => {}), secrets: () => ({ tls: null, tokens }) as never }
  const node = await streamingNode({ tip: 1 }, { access })
  expect((await subscribe(node)).response.statusCode).toBe(401)
  const stream = await subscribe(node, '', { headers: { authorization: 'Bearer good' } })
  await stream.read(': tip 1')
  tokens = [digestOf('next')]
  node.chain.tip = 2
  await stream.read(null)
  expect(stream.heights()).toEqual([1])
  expect(stream.seen.text).toContain('event: end\ndata: {"error":"UNAUTHENTICATED"')
})
