/** The Java library in the JVM of a company: its proxy, its log, and settings that change what the JDK does. */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer, type RequestListener, request as send } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import { type AddressInfo, connect, type Server, type Socket } from 'node:net'
import { join } from 'node:path'
import { exportPrivateJwk } from '@baton/shared/base/crypto/keys'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { makeAuthority } from '../../support/connections/x509.ts'
import { startJava } from '../../support/java/driver.ts'
import { provingNode, SELLER, sellInvoice } from '../../unit/client/proving-node.ts'

const node = await provingNode()
await sellInvoice(node)
const { genesis } = node
const key = written('seller.json', await exportPrivateJwk(SELLER))
const put = (reference: string) => ({ key, reference, actions: [{ kind: 'put', key: reference, value: '' }] })
afterAll(() => node.stop())

function written(name: string, text: string): string {
  writeFileSync(join(node.folder, name), text)
  return join(node.folder, name)
}

async function jvm(...options: string[]) {
  const java = await startJava(...options)
  onTestFinished(java.stop)
  return java
}

async function portOf(server: Server): Promise<number> {
  const sockets: Socket[] = []
  await once(server.on('connection', (socket) => sockets.push(socket)).listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => {
    server.close()
    for (const socket of sockets) socket.destroy()
  })
  return (server.address() as AddressInfo).port
}
const serving = async (answer: RequestListener) => `127.0.0.1:${await portOf(createServer(answer))}`

const pass: RequestListener = (request, response) => {
  const { method, headers } = request
  const path = request.url!.replace(/^http:\/\/[^/]+/, '')
  const onward = send(`http://${node.url}${path}`, { method, headers }, (answer) =>
    answer.pipe(response.writeHead(answer.statusCode!, answer.headers)),
  )
  request.pipe(onward.on('error', () => response.destroy()))
  response.once('close', () => onward.destroy())
}

test('[API31] calls and streams go through the proxy that is given, also with TLS, and through no other', async () => {
  const asked: string[] = []
  const authority = await makeAuthority('ours')
  const { certificate: cert, key } = await authority.issue('localhost')
  const tlsPort = await portOf(createTlsServer({ cert, key }, pass))
  const proxy = createServer((request, response) => {
    asked.push(`${request.method} ${request.url}`)
    pass(request, response)
  }).on('connect', ({ url }, near: Socket) => {
    asked.push(`CONNECT ${url}`)
    const far = connect(tlsPort, '127.0.0.1')
    near.write('HTTP/1.1 200 OK\r\n\r\n')
    near.pipe(far).pipe(near)
    for (const end of [near, far]) end.on('error', () => end.destroy())
  })
  const proxyPort = await portOf(proxy)
  const java = await jvm('-Dhttp.proxyHost=127.0.0.1', `-Dhttp.proxyPort=${proxyPort}`, '-Dhttp.nonProxyHosts=')
  await (await java.client({ genesis, nodes: [node.url] })).call('block', 2)
  expect(asked).toEqual([])

  const client = await java.client({ genesis, nodes: [node.url], proxyPort })
  expect(await client.call('execute', put('proxied'))).toMatchObject({ ok: true })
  expect(await (await client.follow('1')).call('take', 1)).toMatchObject([{ item: { height: 2 } }])
  const tls = [written('ca.pem', authority.ca)]
  await (await java.client({ genesis, nodes: [`127.0.0.1:${tlsPort}`], proxyPort, tls })).call('block', 2)
  expect(asked).toEqual(
    expect.arrayContaining([
      `POST http://${node.url}/v1/transactions`,
      `GET http://${node.url}/v1/blocks/stream?from=2`,
      `CONNECT 127.0.0.1:${tlsPort}`,
    ]),
  )
})

test('[API31] a failover is logged once with its cause, and so is the return; an answer of the ledger is not', async () => {
  let isFull = false
  const first = await serving((request, response) => {
    if (!isFull) return pass(request, response)
    response.writeHead(507).end(JSON.stringify({ error: 'STORAGE_FULL', message: 'no {0}\nspace' }))
  })
  const java = await jvm()
  const client = await java.client({ genesis, nodes: [first, node.url], token: 'secret' })
  expect(await client.call('state', '0'.repeat(64))).toBe('UNKNOWN')
  expect(await java.call('logged')).toEqual([])
  isFull = true
  await Promise.all([2, 3, 4].map((height) => client.call('block', height)))
  isFull = false
  await expect
    .poll(() => client.call('block', 2).then(() => java.call('logged')), { timeout: 30_000 })
    .toEqual([
      `WARNING left http://${first}: STORAGE_FULL: http://${first}: no {0} space`,
      `INFO http://${first} serves again`,
    ])
})

test.each([
  ['breaks', 'end', 'connection closed'],
  ['falls silent', 'write', 'its stream is silent'],
] as const)('[API31] the failover of a subscription whose stream %s is logged', async (_, how, cause) => {
  const first = await serving((request, response) =>
    request.url!.includes('/stream') ? void response[how](': tip 0\n\n') : pass(request, response),
  )
  const java = await jvm()
  await (await (await java.client({ genesis, nodes: [first, node.url] })).follow('1')).call('take', 1)
  expect((await java.call('logged'))[0]).toMatch(new RegExp(`^WARNING left http://${first}: .*${cause}`))
})

test('[API32] where the JDK sends a transaction again by itself, the refusal of the second one is not certain', async () => {
  let posts = 0
  const balancer = await serving((request, response) => {
    if (request.method !== 'POST') return pass(request, response)
    request.resume().once('end', () => {
      if (++posts === 1) response.destroy()
      else
        response.writeHead(409).end(JSON.stringify({ error: 'TRANSACTION_REJECTED', message: 'QUOTA_EXCEEDED: used' }))
    })
  })
  const java = await jvm('-Djdk.httpclient.enableAllMethodRetry')
  // The library makes only one attempt.
  const client = await java.client({ genesis, nodes: [balancer], retryForMs: 0, attemptMs: 60_000 })
  const { type } = await client.call('execute', { ...put('resent'), reference: null }).catch((error) => error)
  expect([posts, type]).toEqual([2, 'OutcomeUnknownException'])
})

test('[API31] a runtime without Ed25519, as in FIPS mode, is refused when the client is built', async () => {
  const providers = written(
    'java.security',
    'security.provider.1=SUN\nsecurity.provider.2=SunRsaSign\nsecurity.provider.3=SunJSSE\nsecurity.provider.4=\n',
  )
  const java = await jvm(`-Djava.security.properties=${providers}`)
  await expect(java.client({ genesis, nodes: [node.url] })).rejects.toMatchObject({
    type: 'IllegalStateException',
    message: expect.stringMatching(/no Ed25519.*FIPS/),
  })
})
