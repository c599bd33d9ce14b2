/**
 * API37: the client in Chromium and in workerd, against the client on Node. All reach the nodes through one proxy with HTTP/1.1.
 *
 *     node test/bench/web/main.ts [RUNS]
 */
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { WebSocket } from 'ws'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { lockMachine } from '../../checks/lock.ts'
import { launch } from '../../console/browser.ts'
import { inWorkerd, passOn, postInPage, webProgram } from '../../support/e2e/web-platforms.ts'
import { withNetwork } from '../bench-network.ts'
import type { Row } from '../rows.ts'
import { median, round } from '../statistics.ts'
import onNode, { type Order } from './worker.ts'

const ENTRY = join(import.meta.dirname, 'worker.ts')
/** Longer than the grace time of an arbiter that has just started. */
const SETTLE_MS = 3_000
const CLIENTS_MAX = 30
const REQUESTS = { few: 2_000, many: 200_000, atOnce: 100, withinMs: 150_000 }
/** Cloudflare queues a request while six await their headers. Local workerd has no such limit. */
const SIX_CONNECTIONS = `{
  const [unlimited, waiting] = [fetch, new Set()]
  let open = 0
  globalThis.fetch = async (url, init) => {
    if (open < 6) open++
    else await new Promise((resolve, reject) => {
      waiting.add(resolve)
      init.signal.addEventListener('abort', () => waiting.delete(resolve) && reject(init.signal.reason))
    })
    return unlimited(url, init).finally(() => {
      const [next] = waiting
      if (waiting.delete(next)) next()
      else open--
    })
  }
}`

function measureWebClient(runs: number) {
  return withNetwork({ clusters: 1, nodesPerCluster: 3, injectFsyncMs: 0 }, async ({ network, folder }) => {
    const program = await webProgram(ENTRY, folder)
    /** The nodes that have got a call, which a probe is not. */
    const called = new Set<string>()
    await using proxy = await serve((request, response) => {
      const [, name, path] = /^\/([^/]*)(.*)/.exec(request.url!)!
      const node = network.nodes.find(({ files }) => files.node === name)
      if (node === undefined)
        response.setHeader('content-type', name === '' ? 'text/html' : 'text/javascript').end(name && program)
      else if (path === '/freeze') response.end(void node.freeze())
      else passOn(request, response, `http://${node.files.apiAddress}${path}`)
      if (path!.startsWith('/v1/')) called.add(name!)
    })
    await using browser = await launch()
    const page = await browser.newPage()
    await page.goto(proxy.url)
    const timeIn = (post: (body: string) => Promise<string>) => async (order: Order) =>
      JSON.parse(await post(JSON.stringify(order))) as number
    /** Each has a new realm, which knows of no silent node. */
    const platforms = {
      Node: async () =>
        timeIn(async (body) => (await onNode.fetch(new Request(proxy.url, { method: 'POST', body }))).text()),
      Chromium: () => page.reload().then(() => timeIn((body) => postInPage(page, body))),
      async workerd(stack: AsyncDisposableStack) {
        const url = await stack.adopt(inWorkerd(SIX_CONNECTIONS + program), (one) => one.dispose()).ready
        return timeIn(async (body) => (await fetch(url, { method: 'POST', body })).text())
      },
    }
    async function whole() {
      await network.whole()
      await sleep(SETTLE_MS)
      const { node: master } = await network.master('c1')
      const nodes = [master, ...network.nodes.filter((node) => node !== master)]
      const urls = nodes.map(({ files }) => `${proxy.url}/${files.node}`)
      return { nodes, urls, genesis: network.files.genesis }
    }

    const frozenMs: Record<string, number[]> = { Node: [], Chromium: [], workerd: [] }
    for (let run = 0; run < runs; run++) {
      for (const [name, start] of Object.entries(platforms)) {
        await using stack = new AsyncDisposableStack()
        const time = await start(stack)
        const { nodes, ...options } = await whole()
        frozenMs[name]!.push(round(await time({ scene: 'frozen', options, freeze: `${options.urls[0]}/freeze` }), 0))
        nodes[0]!.thaw()
      }
    }

    const perRequest = []
    for (const scene of ['write', 'read'] as const) {
      await using stack = new AsyncDisposableStack()
      const time = await platforms.workerd(stack)
      const { nodes, urls, genesis } = await whole()
      // The clients prefer a standby, so that no failover is part of their time.
      const [first, order] = [nodes.at(-1)!, { scene, options: { urls: urls.toReversed(), genesis } }]
      await time(order)
      const wellMs = await time(order)
      first.freeze()
      const clientsMs = [await time(order), await time(order), await time(order)]
      first.thaw()
      await network.whole()
      called.clear()
      let clients = 0
      for (; clients < CLIENTS_MAX && !called.has(first.files.node); clients++) await time(order).then(() => sleep(100))
      perRequest.push({ scene, wellMs, clientsMs, usedAgainBy: called.has(first.files.node) ? clients : null })
    }
    return { frozenMs, perRequest }
  })
}

function webClientRows({ frozenMs, perRequest }: Awaited<ReturnType<typeof measureWebClient>>): Row[] {
  return [
    ...Object.entries(frozenMs).map(([name, all]) => ({
      what: `frozen master → eight writes, ${name}: median; against Node`,
      measured: `${median(all)} ms (${all.join(', ')}); ${round(median(all) / median(frozenMs.Node!), 2)} times`,
    })),
    ...perRequest.flatMap(({ scene, wellMs, clientsMs, usedAgainBy }) => [
      {
        what: `a Worker's client for one ${scene}: usually; the first three with a frozen node`,
        measured: `${wellMs} ms; ${clientsMs.join(', ')} ms`,
      },
      {
        what: '… the first client that uses the node when it is back',
        measured: usedAgainBy === null ? `none of ${CLIENTS_MAX}` : `number ${usedAgainBy}`,
      },
    ]),
  ]
}

/** The heap of a Durable Object whose client reads from a mock. A slow machine makes fewer requests. */
async function measureWebMemory() {
  await using stack = new AsyncDisposableStack()
  const folder = stack.adopt(mkdtempSync(join(tmpdir(), 'baton-bench-')), (one) => rmSync(one, { recursive: true }))
  const node = stack.use(await serve((_, response) => response.end('{"height":1,"value":null}')))
  const toObject = `${(await webProgram(ENTRY, folder)).replace(/\w+ as default/, 'toObject as default')}
    const toObject = { fetch: (request, { READER }) => READER.get(READER.idFromName('one')).fetch(request) }`
  const config = {
    env: { READER: { type: 'durable-object', worker: 'program', exportName: 'Reader' } },
    exports: { Reader: { type: 'durable-object', storage: 'sqlite', unsafePreventEviction: true } },
  }
  const inspectorPort = (await freePorts(1))[0]!
  const url = await stack.adopt(inWorkerd(toObject, config, { inspectorPort }), (one) => one.dispose()).ready
  const body = JSON.stringify({ url: node.url, count: REQUESTS.atOnce })
  const figures = []
  let requests = 0
  for (const wanted of [REQUESTS.few, REQUESTS.many]) {
    for (
      const end = performance.now() + REQUESTS.withinMs;
      requests < wanted && performance.now() < end;
      requests += REQUESTS.atOnce
    ) {
      const answer = await fetch(url, { method: 'POST', body })
      if (!answer.ok) throw new Error(await answer.text())
    }
    figures.push({ requests, ...(await heapAt(`ws://127.0.0.1:${inspectorPort}/core:user:program`)) })
  }
  return figures
}

function webMemoryRows(figures: Awaited<ReturnType<typeof measureWebMemory>>): Row[] {
  return figures.map(({ requests, kilobytes, objects }) => ({
    what: `heap of a Durable Object after ${requests} requests`,
    measured: `${kilobytes} kB, ${objects} objects`,
  }))
}

/** A snapshot collects the garbage first, and also has workerd's native objects. */
async function heapAt(inspector: string) {
  const socket = new WebSocket(inspector)
  await once(socket, 'open')
  let text = ''
  await new Promise<void>((resolve, reject) => {
    socket.on('error', reject).on('message', (data) => {
      const { id, params } = JSON.parse(String(data))
      if (id === 1) resolve()
      else text += params?.chunk ?? ''
    })
    socket.send(JSON.stringify({ id: 1, method: 'HeapProfiler.takeHeapSnapshot' }))
  }).finally(() => socket.close())
  const { snapshot, nodes } = JSON.parse(text) as {
    snapshot: { node_count: number; meta: { node_fields: string[] } }
    nodes: number[]
  }
  const fields = snapshot.meta.node_fields
  const bytes = nodes.reduce((sum, value, at) => (fields[at % fields.length] === 'self_size' ? sum + value : sum), 0)
  return { kilobytes: round(bytes / 1_000, 0), objects: snapshot.node_count }
}

async function serve(answer: RequestListener) {
  const server = createServer(answer).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  return { url, [Symbol.asyncDispose]: async () => server.close().closeAllConnections() }
}

const print = (rows: readonly Row[]) =>
  console.log(rows.map(({ what, measured }) => `| ${what} | ${measured} |`).join('\n'))
await lockMachine('the benchmark of the web client')
print(webClientRows(await measureWebClient(Number(process.argv[2] ?? 5))))
print(webMemoryRows(await measureWebMemory()))
