import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { BatonClient, type BatonClientOptions } from '../../../node-runtime/src/client/baton-client.ts'
import { streamingNode } from '../api/streaming-node.ts'

const BYTES = new Uint8Array(100)

/** Answers each request with the next of these, and then with the last one. Probes do not count. */
async function proxy(...answers: (readonly [status: number, page?: string])[]) {
  const paths: string[] = []
  const server = createServer(({ url }, response) => {
    if (url === '/master') return response.end('{}')
    const [status, page] = answers[paths.push(url!) - 1] ?? answers.at(-1)!
    return response.writeHead(status, { location: '/login' }).end(page)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  return { paths, url: `127.0.0.1:${(server.address() as AddressInfo).port}` }
}

function clientOf(nodes: readonly { readonly url: string }[], options: Partial<BatonClientOptions> = {}) {
  const client = new BatonClient({ urls: nodes.map(({ url }) => url), retryForMs: Infinity, ...options })
  onTestFinished(() => client.close())
  return client
}

test.each([
  [302, '', /redirect/, /log in again/],
  [307, '', /redirect/, /log in again/],
  [401, '<h1>Login</h1>', /proxy has refused.*401/, /login/],
  [403, '{"message":"Forbidden"}', /proxy has refused.*403/, /rules/],
  [407, '', /proxy has refused.*407/, /login/],
  [403, 'error code: 1003', /IP address \[error 1003\]/, /public name/],
  [530, '<span>Error</span> <span>1016</span>', /resolve the name \[error 1016\]/, /public name/],
  [525, '', /handshake \[error 525\]/, /public certificate/],
  [526, '', /certificate \[error 526\]/, /public certificate/],
])('[API38] status %i with "%s" ends a call after one request to each node', async (status, page, message, remedy) => {
  const nodes = [await proxy([status, page]), await proxy([status, page])]
  const client = clientOf(nodes)
  const error = { code: 'UNREACHABLE', message: expect.stringMatching(message), remedy: expect.stringMatching(remedy) }
  await expect(client.status()).rejects.toMatchObject(error)
  await expect(client.submit(BYTES)).rejects.toMatchObject(error)
  await expect(client.subscribe({ from: 1 }).next()).rejects.toMatchObject(error)
  for (const { paths } of nodes) expect(paths).toEqual(['/v1/status', '/v1/transactions', '/v1/blocks/stream?from=1'])
})

test.each([521, 522, 523, 524])(
  '[API38] status %i may be a restart, so it is retried and explained',
  async (status) => {
    expect(await clientOf([await proxy([status], [200, '{"node":"back"}'])]).status()).toEqual({ node: 'back' })
    await expect(clientOf([await proxy([status])], { retryForMs: 0 }).status()).rejects.toMatchObject({
      message: expect.stringMatching(`Cloudflare does not reach it: .*error ${status}`),
      remedy: expect.stringContaining('public name'),
    })
  },
)

test("[API38] a node's own 401 keeps its code", async () => {
  const node = await proxy([401, '{"error":"UNAUTHENTICATED","message":"no token"}'])
  await expect(clientOf([node]).status()).rejects.toMatchObject({ code: 'UNAUTHENTICATED' })
})

test('[API38] calls and subscriptions use the node that no proxy blocks', async () => {
  const client = clientOf([await proxy([403]), await streamingNode({ tip: 1 })])
  expect(await client.status()).toMatchObject({ height: 1 })
  expect((await client.subscribe({ from: 1 }).next()).value).toMatchObject({ height: 1 })
})

test('[API38] a blocked node does not end the retries at a node that restarts', async () => {
  const [blocked, restarting] = [await proxy([403]), await proxy([502], [502], [200, '{"node":"back"}'])]
  expect(await clientOf([blocked, restarting]).status()).toEqual({ node: 'back' })
  expect(blocked.paths).toHaveLength(1)
})

test('[API38, API32] a refusal after a proxy has answered leaves the outcome of a write unknown', async () => {
  const refusing = await proxy([422, '{"error":"TRANSACTION_REJECTED","message":"FROZEN: the key"}'])
  await expect(clientOf([await proxy([302]), refusing]).submit(BYTES)).rejects.toMatchObject({ code: 'NOT_HELD' })
})

test('[API38, API32] the error of a write that a node may have taken does not say that it never arrived', async () => {
  const client = clientOf([await proxy([504], [403])])
  await expect(client.submit(BYTES)).rejects.toMatchObject({
    code: 'UNREACHABLE',
    message: expect.stringMatching(/^(?!.*did not reach).*status 403/),
  })
})
