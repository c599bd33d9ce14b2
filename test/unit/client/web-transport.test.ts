/** The web file of the client, with a mock in place of `fetch`. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterAll, expect, onTestFinished, test, vi } from 'vitest'
import { writeClientBundles } from '../../../node-runtime/scripts/library-bundles.ts'
import type * as library from '../../../node-runtime/src/client/index.ts'
import { sleep, unlessAborted } from '../../../node-runtime/src/client/waiting.ts'
import { HASH_A } from '../../support/samples/fixed-network.ts'

const folder = mkdtempSync(join(tmpdir(), 'baton-web-'))
afterAll(() => rmSync(folder, { recursive: true }))
await writeClientBundles(folder)
const { BatonClient }: typeof library = await import(pathToFileURL(join(folder, 'client-web.js')).href)

const BYTES = new Uint8Array(100)
const CONNECTIONS = 6
const ANSWER_MS = 10
const eventOf = (height: number) =>
  `event: block\ndata: {"height":${height},"hash":"a${height}","header":{"previous":"a${height - 1}"}}\n\n`
let origins = 0

/** Three nodes behind a new origin. As in a browser, a request waits until one of six connections is free. */
function platform() {
  const origin = `https://127.0.0.1:${++origins}`
  const state = {
    tip: 0,
    subrequests: Infinity,
    frozen: new Set<string>(),
    distant: '',
    asked: [] as string[],
    mostOpen: 0,
  }
  const open = new Set<object>()
  const mock = vi.spyOn(globalThis, 'fetch').mockImplementation(async (url, init) => {
    if (state.asked.length >= state.subrequests) throw new Error('Too many subrequests.')
    const [signal, { pathname, searchParams }] = [init!.signal!, new URL(String(url))]
    const node = pathname.split('/')[1]!
    state.asked.push(pathname)
    while (open.size >= CONNECTIONS) await unlessAborted(sleep(1), signal)
    state.mostOpen = Math.max(state.mostOpen, open.add(signal).size)
    signal.addEventListener('abort', () => open.delete(signal))
    do await unlessAborted(sleep(node === state.distant ? 10 * ANSWER_MS : ANSWER_MS), signal)
    while (state.frozen.has(node))
    if (!pathname.endsWith('/stream')) {
      open.delete(signal)
      return Response.json({ id: HASH_A, node })
    }
    let next = Number(searchParams.get('from'))
    const body = new ReadableStream<string>({
      async pull(stream) {
        do await unlessAborted(sleep(ANSWER_MS), signal)
        while (state.frozen.has(node))
        stream.enqueue(next <= state.tip ? eventOf(next++) : `: tip ${state.tip}\n\n`)
      },
      cancel: () => void open.delete(signal),
    })
    return new Response(body.pipeThrough(new TextEncoderStream()))
  })
  onTestFinished(() => mock.mockRestore())
  function newClient() {
    // No attempt ends by its timeout within a test.
    const client = new BatonClient({ urls: ['n1', 'n2', 'n3'].map((node) => `${origin}/${node}`), attemptMs: 600_000 })
    onTestFinished(() => client.close())
    return client
  }
  /** As a Worker serves one request. */
  function nodeOfNewClient() {
    const client = newClient()
    return client.status().then(({ node }) => client.close().then(() => node))
  }
  return Object.assign(state, { open, newClient, nodeOfNewClient })
}

const times = <Value>(count: number, make: () => Value) => Array.from({ length: count }, make)

async function take(blocks: AsyncIterator<{ readonly height: number }>, count: number): Promise<number[]> {
  const heights: number[] = []
  while (heights.length < count) heights.push((await blocks.next()).value.height)
  return heights
}

test('[API37] eight writes leave a frozen node', async () => {
  const web = platform()
  const client = web.newClient()
  await client.status()
  web.frozen.add('n1')
  expect(await Promise.all(times(8, () => client.submit(BYTES)))).toMatchObject(times(8, () => ({ node: 'n2' })))
})

test('[API37] steady writes leave a connection free, and none goes to preparing other nodes', async () => {
  const web = platform()
  const client = web.newClient()
  for (let round = 0; round < 10; round++) await Promise.all(times(8, () => client.submit(BYTES)))
  expect(web.mostOpen).toBeLessThan(CONNECTIONS)
  expect(web.asked.filter((path) => /n[23]\/master/.test(path))).toEqual([])
})

test('[API37] questions to a frozen standby do not starve a write', async () => {
  const web = platform()
  const client = web.newClient()
  web.frozen.add('n3')
  for (const state of times(4, () => client.transactionState(HASH_A))) state.catch(() => undefined)
  await expect.poll(() => web.asked.filter((path) => path.startsWith('/n3/v1'))).toHaveLength(4)
  // With its two probes, the frozen node has all connections.
  await expect
    .poll(() => web.asked.filter((path) => path === '/n3/master').length, { timeout: 10_000 })
    .toBeGreaterThanOrEqual(2)
  expect(await client.submit(BYTES, { signal: AbortSignal.timeout(15_000) })).toMatchObject({ node: 'n1' })
})

test('[API37] two frozen nodes do not starve a write', async () => {
  const web = platform()
  const client = web.newClient()
  web.frozen.add('n2').add('n3')
  for (const state of times(2, () => client.transactionState(HASH_A))) state.catch(() => undefined)
  await expect.poll(() => web.open.size, { timeout: 10_000 }).toBe(CONNECTIONS)
  expect(await client.submit(BYTES, { signal: AbortSignal.timeout(15_000) })).toMatchObject({ node: 'n1' })
})

test.each(['n2', 'n1'])(
  '[API37] later clients skip a silent n1, and use it again when it is back; %s is distant',
  async (distant) => {
    const web = Object.assign(platform(), { distant })
    web.frozen.add('n1')
    expect(await web.nodeOfNewClient()).toBe('n2')
    web.asked.length = 0
    expect([await web.nodeOfNewClient(), await web.nodeOfNewClient()]).toEqual(['n2', 'n2'])
    expect(web.asked).not.toContain('/n1/v1/status')
    web.frozen.clear()
    await expect.poll(web.nodeOfNewClient, { timeout: 45_000 }).toBe('n1')
  },
)

test.each([
  ['wait for a block', 0],
  ['are busy with a block', 1],
])('[API37] eight subscriptions that %s do not starve a write', async (_, tip) => {
  const web = Object.assign(platform(), { tip })
  for (const client of times(8, web.newClient))
    client
      .subscribe({ from: 1 })
      .next()
      .catch(() => undefined)
  await expect.poll(() => web.asked.length).toBeGreaterThanOrEqual(8)
  expect(await web.newClient().submit(BYTES, { signal: AbortSignal.timeout(15_000) })).toMatchObject({ id: HASH_A })
})

test('[API37, API24] a polled subscription yields every block once, also when its node freezes', async () => {
  const web = Object.assign(platform(), { tip: 2 })
  const streams = () => web.asked.filter((path) => path === '/n1/v1/blocks/stream').length
  await take(web.newClient().subscribe({ from: 1 }), 1)
  const heights = take(web.newClient().subscribe({ from: 1 }), 6)
  await expect.poll(streams).toBeGreaterThan(2)
  web.tip = 4
  await expect.poll(streams).toBeGreaterThan(streams() + 1)
  web.frozen.add('n1')
  web.tip = 6
  expect(await heights).toEqual([1, 2, 3, 4, 5, 6])
})

test('[API37] a polled subscription that is far behind yields every block once', async () => {
  const web = Object.assign(platform(), { tip: 70 })
  await take(web.newClient().subscribe({ from: 70 }), 1)
  expect(await take(web.newClient().subscribe({ from: 1 }), 70)).toEqual(Array.from({ length: 70 }, (_, at) => at + 1))
})

test('[API38] the limit of subrequests ends a call and a subscription with that cause', async () => {
  const client = Object.assign(platform(), { subrequests: 0 }).newClient()
  const error = { code: 'UNREACHABLE', message: expect.stringContaining('limit of subrequests') }
  await expect(client.submit(BYTES, { retryForMs: Infinity })).rejects.toMatchObject(error)
  await expect(client.subscribe({ from: 1 }, { retryForMs: Infinity }).next()).rejects.toMatchObject(error)
  expect(fetch).toHaveBeenCalledTimes(6)
})

test('[API38] a node is not blamed for a probe that the limit of subrequests has stopped', async () => {
  const web = Object.assign(platform(), { subrequests: 1 })
  web.frozen.add('n1')
  const client = web.newClient()
  client.status().catch(() => undefined)
  const probes = () => vi.mocked(fetch).mock.calls.filter(([url]) => String(url).endsWith('/n1/master')).length
  await expect.poll(probes).toBeGreaterThan(1)
  await client.close()
  web.subrequests = Infinity
  web.frozen.clear()
  expect(await web.nodeOfNewClient()).toBe('n1')
})
