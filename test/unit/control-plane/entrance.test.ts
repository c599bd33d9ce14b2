import { once } from 'node:events'
import { createServer, type IncomingHttpHeaders, request, type Server, type ServerResponse } from 'node:http'
import { type AddressInfo, connect, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest'
import { openEntrance } from '../../../node-runtime/src/operator/control-plane/entrance.ts'

/** Stands for workerd: answers with the path and the headers that reach it, and accepts every upgrade. */
let inner: Server
let entrance: Server
beforeEach(async () => {
  inner = createServer(({ url, headers }, answer) => answer.end(JSON.stringify({ url, headers })))
  inner.on('upgrade', ({ headers }, socket) => {
    socket.write('HTTP/1.1 101 Switching Protocols\r\nupgrade: websocket\r\nconnection: upgrade\r\n\r\n')
    socket.end(JSON.stringify(headers))
  })
  inner.listen(0, '127.0.0.1')
  await once(inner, 'listening')
})
afterEach(() => {
  for (const server of [entrance, inner]) {
    server.close()
    server.closeAllConnections()
  }
})

const portOf = (server: Server) => (server.address() as AddressInfo).port

async function open(clientAddressHeader: string | null = null): Promise<void> {
  const listen = { host: '127.0.0.1', port: 0 }
  entrance = await openEntrance({ listen, port: portOf(inner), tls: null, clientAddressHeader })
}

test('[RG14] while no decision can be stored, /healthz fails, and a failed request names the disk', async () => {
  const disk = { low: 0, cannotStore: false }
  const listen = { host: '127.0.0.1', port: 0 }
  entrance = await openEntrance({ listen, port: portOf(inner), tls: null, clientAddressHeader: null, disk })
  inner.prependListener('request', ({ url }, answer) => Object.assign(answer, url === '/fails' && { statusCode: 500 }))
  const statuses = () => Promise.all(['/healthz', '/fails', '/works'].map(async (path) => (await ask(path)).status))
  expect(await statuses()).toEqual([200, 500, 200])
  disk.cannotStore = true
  expect(await statuses()).toEqual([507, 507, 200])
  expect((await ask('/healthz?live')).status).toBe(200)
  expect((await ask('/fails')).body).toMatchObject({ error: 'STORAGE_FULL', message: expect.stringContaining('disk') })
})

async function ask(path: string, headers: Record<string, string> = {}): Promise<{ status: number; body: never }> {
  const asked = request({ port: portOf(entrance), path, headers })
  asked.end()
  const [answer] = await once(asked, 'response')
  const body = (await answer.toArray()).join('')
  return { status: answer.statusCode, body: JSON.parse(body) as never }
}

async function addressSeen(headers: Record<string, string>): Promise<string> {
  const { body } = await ask('/healthz', headers)
  return (body as { readonly headers: IncomingHttpHeaders }).headers['cf-connecting-ip'] as string
}

test('[CP2] a client cannot choose the address under which it is known, nor give orders to miniflare', async () => {
  await open()
  const forged = {
    'CF-Connecting-IP': '9.9.9.9',
    'X-Forwarded-For': '9.9.9.9',
    'MF-Route-Override': 'x',
    'cf-worker': 'x',
  }
  const { body } = await ask('/healthz', forged)
  const { headers } = body as { readonly headers: IncomingHttpHeaders }
  expect(headers['cf-connecting-ip']).toBe('127.0.0.1')
  expect(Object.keys(headers).filter((name) => /^(mf|cf)-/.test(name))).toEqual(['cf-connecting-ip'])
})

test('[CP2] behind a proxy, the address is the one that this proxy has added', async () => {
  await open('X-Forwarded-For')
  expect(await addressSeen({ 'X-Forwarded-For': '9.9.9.9, 10.1.2.3' })).toBe('10.1.2.3')
  expect(await addressSeen({})).toBe('127.0.0.1')
})

test('[CP2] the routes of miniflare cannot be reached, however the path is written', async () => {
  await open()
  for (const path of ['/cdn-cgi/x', '/a/../cdn-cgi/x', '/./cdn-cgi/x', '/\\../cdn-cgi\\x', 'http://other/cdn-cgi/x']) {
    expect(await ask(path), path).toMatchObject({ status: 404, body: { error: 'NOT_FOUND' } })
  }
  expect(await ask('/v1/cdn-cgi/')).toMatchObject({ status: 200, body: { url: '/v1/cdn-cgi/' } })
})

test('[CP2] passes WebSockets on, with the address of the client', async () => {
  await open()
  const headers = { upgrade: 'websocket', connection: 'upgrade', 'cf-connecting-ip': '9.9.9.9' }
  const asked = request({ port: portOf(entrance), path: '/v1', headers })
  asked.end()
  const [, socket, head] = await once(asked, 'upgrade')
  const seen = JSON.parse([head, ...(await socket.toArray())].join('')) as IncomingHttpHeaders
  expect(seen).toMatchObject({ 'cf-connecting-ip': '127.0.0.1', upgrade: 'websocket' })
})

test('[CP2] says in time that workerd does not answer', async () => {
  await open()
  inner.close()
  inner.closeAllConnections()
  expect(await ask('/healthz')).toMatchObject({ status: 503, body: { error: 'UNREACHABLE' } })
})

test('[CP2] the session of a node is closed when the node falls silent, and not before', async () => {
  const silentMs = 1_200
  let isOpen = true
  inner.removeAllListeners('upgrade').on('upgrade', (_, socket) => {
    socket.write('HTTP/1.1 101 Switching Protocols\r\nupgrade: websocket\r\nconnection: upgrade\r\n\r\n')
    socket.resume().on('end', () => {
      isOpen = false
      socket.destroy()
    })
  })
  const listen = { host: '127.0.0.1', port: 0 }
  entrance = await openEntrance({ listen, port: portOf(inner), tls: null, clientAddressHeader: null, silentMs })
  const asked = request({ port: portOf(entrance), headers: { connection: 'upgrade', upgrade: 'websocket' } }).end()
  const [, node] = (await once(asked, 'upgrade')) as [unknown, Socket]
  for (let sent = 0; sent < 12; sent++) {
    node.write('ping')
    await sleep(silentMs / 8)
  }
  expect(isOpen).toBe(true)
  await expect.poll(() => isOpen).toBe(false)
  node.destroy()
})

function send(text: string): Socket {
  const socket = connect(portOf(entrance), '127.0.0.1').on('error', () => {})
  onTestFinished(() => void socket.destroy())
  socket.resume().write(text)
  return socket
}

/** Leaves each POST unanswered. Returns those that wait. */
function holdPosts(): ReadonlySet<ServerResponse> {
  const held = new Set<ServerResponse>()
  inner.removeAllListeners('request').on('request', ({ method }, answer) => {
    if (method !== 'POST') return void answer.end('{}')
    held.add(answer)
    answer.once('close', () => held.delete(answer))
  })
  return held
}

const FINISHED = 'POST /v1 HTTP/1.1\r\nhost: x\r\ncontent-length: 2\r\n\r\n{}'
const UNFINISHED = 'POST /v1 HTTP/1.1\r\nhost: x\r\ncontent-length: 10\r\n\r\n{'

test('[LM3] unfinished requests do not reach workerd, and neither they nor slow ones hold up another request', async () => {
  const held = holdPosts()
  await open()
  for (let count = 0; count < 300; count++) for (const text of [UNFINISHED, FINISHED]) await once(send(text), 'connect')
  await expect.poll(() => held.size).toBe(300)
  expect(await ask('/healthz')).toMatchObject({ status: 200 })
  expect(held.size).toBe(300)
})

test('[LM2] the request of a client that has left counts until workerd has answered it', async () => {
  const held = holdPosts()
  const listen = { host: '127.0.0.1', port: 0 }
  entrance = await openEntrance({ listen, port: portOf(inner), tls: null, clientAddressHeader: null, connections: 2 })
  for (let count = 1; count <= 6; count++) {
    const socket = send(FINISHED)
    await once(entrance, 'request')
    await expect.poll(() => held.size).toBe(Math.min(count, 2))
    await once(socket.end(), 'close')
  }
  const next = ask('/healthz')
  expect(held.size).toBe(2)
  for (const answer of held) answer.end()
  expect(await next).toMatchObject({ status: 200 })
  expect(held.size).toBe(0)
})

test('[CP2] a refused WebSocket gets the answer of the Worker, and what follows on its connection does not reach workerd', async () => {
  const paths: unknown[] = []
  inner.removeAllListeners('upgrade').removeAllListeners('request')
  inner.on('request', ({ url }, answer) => answer.writeHead(404).end(`no ${paths.push(url)}`))
  await open()
  const socket = connect(portOf(entrance), '127.0.0.1')
  socket.write(
    'GET /a?b HTTP/1.1\r\nhost: x\r\nconnection: upgrade\r\nupgrade: websocket\r\n\r\nGET /cdn-cgi/x HTTP/1.1\r\nhost: x\r\n\r\n',
  )
  expect((await socket.toArray()).join('')).toMatch(/^HTTP\/1.1 404 .*no 1/s)
  expect(paths).toEqual(['/a?b'])
})

test('[LM2, LM3] when connections run out, unfinished requests and silent WebSockets give way, at workerd too, and a session stays', async () => {
  const held = holdPosts()
  const upgraded = new Set<unknown>()
  inner.removeAllListeners('upgrade').on('upgrade', (_, socket) => {
    upgraded.add(socket)
    socket.write('HTTP/1.1 101 Switching Protocols\r\nupgrade: websocket\r\nconnection: upgrade\r\n\r\n')
    socket.on('end', () => upgraded.delete(socket)).pipe(socket)
  })
  const listen = { host: '127.0.0.1', port: 0 }
  entrance = await openEntrance({ listen, port: portOf(inner), tls: null, clientAddressHeader: null, connections: 4 })
  const upgrade = 'GET /v1 HTTP/1.1\r\nhost: x\r\nconnection: upgrade\r\nupgrade: websocket\r\n\r\n'
  const [session, silent] = [send(upgrade), send(upgrade)]
  await Promise.all([once(session, 'data'), once(silent, 'data')])
  session.write('hello')
  await once(session, 'data')
  const unfinished = Array.from({ length: 20 }, () => send(UNFINISHED))
  await expect.poll(() => unfinished.filter(({ destroyed }) => !destroyed).length).toBe(3)
  await expect.poll(() => [held.size, upgraded.size, silent.destroyed]).toEqual([0, 1, true])
  expect(await ask('/healthz')).toMatchObject({ status: 200 })
  expect(session.destroyed).toBe(false)
})

test('[LM2] pipelined requests use one connection to workerd', async () => {
  let [running, most, answered] = [0, 0, 0]
  inner.removeAllListeners('request').on('request', (_, answer) => {
    most = Math.max(most, ++running)
    setTimeout(() => answer.end(`${running--} ${answered++}`), 5)
  })
  await open()
  send('GET / HTTP/1.1\r\nhost: x\r\n\r\n'.repeat(8))
  await expect.poll(() => answered).toBe(8)
  expect(most).toBe(1)
})

test('[CP2] a request for a WebSocket behind an unanswered request ends only its connection', async () => {
  holdPosts()
  await open()
  const upgrade = 'GET / HTTP/1.1\r\nhost: x\r\nconnection: upgrade\r\nupgrade: websocket\r\n\r\n'
  for (const before of [FINISHED, 'GET / HTTP/1.1\r\nhost: x\r\nexpect: more\r\n\r\n']) {
    await new Promise((resolve) => send(before + upgrade).once('close', resolve))
  }
  expect(await ask('/healthz')).toMatchObject({ status: 200 })
})
