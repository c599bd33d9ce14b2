/** Who may use the server of `baton console`, and where its tokens go. The servers behind it only note what they are asked. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { beforeEach, expect, onTestFinished, test } from 'vitest'
import { startLocalConsole } from '../../../node-runtime/src/operator/console/local/server.ts'
import { Sources } from '../../../node-runtime/src/operator/console/local/sources.ts'
import { exchange } from '../../../node-runtime/src/platform/http/http-exchange.ts'
import { serve } from '../../support/connections/serve.ts'
import { answerOf, overviewOf } from './overviews.ts'

const OPERATIONS = '/v1/networks/trade/clusters/c1/acts'
let asked: string[]
let url: URL

async function behind(name: string, answer: object, stale?: string): Promise<string> {
  const server = createServer((request, response) => {
    asked.push(`${name} ${request.headers.authorization}`)
    if (stale !== undefined) response.setHeader('x-baton-stale', stale)
    response.end(answerOf(name, answer, request.url))
  })
  onTestFinished(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

beforeEach(async () => {
  asked = []
  const overview = overviewOf({ 'c2-n1': { apiAddress: await behind('learned', { network: 'trade', clusters: 7 }) } })
  const sources = new Sources({
    authorityUrl: `http://${await behind('authority', overview)}`,
    tokens: [{ text: 'operator', operator: { network: 'trade', cluster: 'c1', name: 'ann', role: 'owner' } as never }],
    urls: [await behind('given', overview)],
    credentials: { token: 'api' },
  })
  const server = await startLocalConsole({
    port: 0,
    sources,
    genesis: null,
    steer: async (fault) => asked.push(fault),
    report: (error) => asked.push(String(error)),
  })
  url = new URL(server.url)
  return () => server.stop()
})

function ask(path: string, body?: object, headers: Record<string, string> = {}) {
  const all = { authorization: `Bearer ${url.hash.slice('#key='.length)}`, origin: url.origin, ...headers }
  return exchange(url.origin + path, {
    headers: all,
    answerBytesMax: 1e6,
    signal: new AbortController().signal,
    ...(body && { body: JSON.stringify(body) }),
  })
}

const everything = async (headers = {}) => [
  (await ask('/v1/query?path=x', undefined, headers)).status,
  (await ask(`${OPERATIONS}/resume`, { against: 5 }, headers)).status,
  (await ask('/v1/demo', { fault: 'heal', cluster: 'c1' }, headers)).status,
]

test('its own page reads, acts and steers', async () => {
  expect(await everything()).toEqual([200, 200, 200])
  expect(asked).toEqual(['given Bearer api', 'authority Bearer operator', 'heal'])
})

test.each([
  [{ authorization: '' }, 401],
  [{ authorization: 'Bearer guessed' }, 401],
  [{ origin: 'http://127.0.0.1:1' }, 403],
  [{ origin: 'null' }, 403],
  [{ host: 'localhost.example.org', origin: 'http://localhost.example.org' }, 403],
])('a request with %j reaches nothing', async (headers, status) => {
  expect(await everything(headers)).toEqual([status, status, status])
  expect(asked).toEqual([])
})

test.each([
  [`${OPERATIONS}/allow-data-loss`, { against: 5 }, 404],
  [`${OPERATIONS}/freeze`, { against: 5 }, 404],
  [`${OPERATIONS}/resume`, {}, 400],
  [`${OPERATIONS.replace('c1', 'c2')}/resume`, { against: 5 }, 403],
  ['/v1/transactions', {}, 404],
  ['/v1/demo', { fault: 'constructor', cluster: 'c1' }, 400],
])('POST %s %j is not passed on', async (path, body, status) => {
  expect([(await ask(path, body)).status, asked]).toEqual([status, []])
})

test('[API12] the token of the API goes only to given nodes, and a node with a wrong answer is left out', async () => {
  const { json } = await ask('/v1/overview')
  expect(json).toMatchObject({ network: 'trade', operators: [{ name: 'ann' }] })
  await expect
    .poll(() => new Set(asked))
    .toEqual(new Set(['authority Bearer operator', 'given Bearer api', 'learned undefined']))
})

test.each([
  [['former-member', undefined], undefined],
  [['former-member', 'cut-off'], 'cut-off'],
])('[API25] of nodes that say %j, the better one is read, and the page is told %s', async (said, told) => {
  const urls = await Promise.all(said.map((stale, at) => behind(`node-${at}`, overviewOf({}), stale)))
  const sources = new Sources({ authorityUrl: null, tokens: [], urls, onlyGiven: true, credentials: {} })
  const server = await startLocalConsole({ port: 0, sources, genesis: null, report: () => undefined })
  onTestFinished(() => server.stop())
  url = new URL(server.url)
  expect((await ask('/v1/overview')).headers['x-baton-stale']).toBe(told)
  asked = []
  await ask('/v1/query?path=x')
  expect(asked).toEqual(['node-1 undefined'])
})

test('[DG2] a poll asks a node once, and for its other answers only after a change or while the chain has stalled', async () => {
  let [overview, paths] = [overviewOf(), [] as string[]]
  const address = await serve((request, response) => {
    paths.push(request.url!)
    response.end(answerOf('c1-n1', request.url === '/health' ? overviewOf() : overview, request.url))
  })
  const sources = new Sources({ authorityUrl: null, tokens: [], urls: [address], credentials: {} })
  onTestFinished(() => sources.close())
  const poll = async (changes: Record<string, object>, height: number, stands = false) => {
    overview = overviewOf(changes, { chain: { height, lastBlockMsAgo: height, stands } })
    paths = []
    return { seen: await sources.look(), requests: paths.length }
  }
  expect((await poll({}, 9)).requests).toBe(4)
  const { seen } = await poll({ 'c1-n1': { height: 12 }, 'c1-n2': { lag: 3 } }, 12)
  expect(paths).toEqual(['/v1/overview'])
  expect(seen.chain).toEqual({ height: 12, lastBlockMsAgo: 12, stands: false })
  expect(seen.clusters[0]!.nodes).toMatchObject([{ height: 12 }, { lag: 3 }, {}])
  const lost = { 'c1-n2': { up: false } }
  expect((await poll(lost, 13)).requests).toBe(4)
  expect((await poll(lost, 14)).requests).toBe(1)
  expect((await poll(lost, 14, true)).requests).toBe(4)
  // Here `/health` lacks the alert, as if that had begun between the two answers.
  const alerted = { 'c1-n1': { health: [{ code: 'disk-fills', why: 'why' }] } }
  for (const height of [15, 16]) expect((await poll(alerted, height)).requests).toBe(4)
})

test('[DG2] a poll asks a node that stays silent once, also if it is both given and named', async () => {
  let requests = 0
  const silent = await serve(({ socket }) => {
    requests += 1
    socket.destroy()
  })
  const masters = { masters: [], nodes: [{ cluster: 'c1', node: 'c1-n2', apiAddress: silent }] }
  const address = await serve(({ url }, response) =>
    response.end(url === '/v1/masters' ? JSON.stringify(masters) : answerOf('c1-n1', overviewOf(), url)),
  )
  const sources = new Sources({ authorityUrl: null, tokens: [], urls: [address, silent], credentials: {} })
  onTestFinished(() => sources.close())
  await sources.look()
  await expect.poll(() => requests).toBe(4)
  await sources.look()
  expect(requests).toBe(5)
})

test('the page comes with a strict content security policy', async () => {
  const { headers } = await ask('/console/', undefined, { authorization: '' })
  expect(headers['content-security-policy']).toMatch(/^default-src 'none'; script-src 'self';.*frame-ancestors 'none'/)
}, 120_000)
