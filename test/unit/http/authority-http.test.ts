import { createServer, type RequestListener, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { NetworkId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { afterEach, expect, test } from 'vitest'
import { z } from 'zod'
import { AuthorityClient } from '../../../node-runtime/src/client/authority-client.ts'
import { Endpoint } from '../../../node-runtime/src/client/endpoint.ts'
import { postSigned } from '../../../node-runtime/src/daemon/mastership/control-link/over-http.ts'
import {
  Session,
  type SessionHandler,
  type SessionIdentity,
} from '../../../node-runtime/src/daemon/mastership/control-link/session.ts'
import { AuthorityHttp } from '../../../node-runtime/src/platform/http/authority-http.ts'
import { VERSION } from '../../../node-runtime/src/platform/program/version.ts'
import { IdentityClient } from '../../../node-runtime/src/setup/identity/identity-client.ts'

const servers: Server[] = []
afterEach(async () => {
  for (const server of servers.splice(0)) {
    server.closeAllConnections()
    await new Promise((closed) => server.close(closed))
  }
})

/** Starts a server on the loopback interface. Returns its address with a path, as behind a proxy. */
async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener)
  servers.push(server)
  await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening))
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/edge/`
}

function answering(status: number, body: unknown): Promise<string> {
  const text = typeof body === 'string' ? body : JSON.stringify(body)
  return serve((_request, response) => response.writeHead(status).end(text))
}

const ANSWER = z.object({ ok: z.literal(true) })

test('[ID7] a request has the operator token and a body, and its path is below that of the address', async () => {
  const seen: unknown[] = []
  const url = await serve(async (request, response) => {
    const chunks = await request.toArray()
    const { method, headers } = request
    seen.push([method, request.url, headers.authorization, headers['content-type'], Buffer.concat(chunks).toString()])
    response.end('{"ok":true}')
  })
  const operator = new AuthorityHttp(url, { token: 't' })
  expect(await operator.ask(ANSWER, '/v1/a')).toEqual({ ok: true })
  expect(await operator.ask(ANSWER, '/v1/b', { body: { why: 'x' } })).toEqual({ ok: true })
  expect(await new AuthorityHttp(url).ask(ANSWER, '/v1/c')).toEqual({ ok: true })
  expect(seen).toEqual([
    ['GET', '/edge/v1/a', 'Bearer t', undefined, ''],
    ['POST', '/edge/v1/b', 'Bearer t', 'application/json', '{"why":"x"}'],
    ['GET', '/edge/v1/c', undefined, undefined, ''],
  ])
})

test('operators and nodes get the same error, with its code, what to do and when to repeat the request', async () => {
  const url = await answering(409, {
    error: 'PAUSED',
    message: 'Ann did',
    remedy: 'resume',
    retryAfterMs: 50,
    state: {},
  })
  const told = { code: 'PAUSED', message: 'Ann did', remedy: 'resume', details: { retryAfterMs: 50 } }
  const network = 'n' as NetworkId
  await expect(new AuthorityClient({ url, network, token: 't' }).status('c1')).rejects.toMatchObject(told)
  await expect(new IdentityClient(url, network).notices()).rejects.toMatchObject(told)
})

test.each<[string, number, unknown, string]>([
  ['a proxy', 502, '<html>', 'it answered HTTP 502'],
  ['a code of a newer version', 409, { error: 'FROM_2031', message: 'new' }, 'it answered HTTP 409: FROM_2031: new'],
  ['something else', 200, { hello: 'world' }, 'its answer is not that of a control plane'],
  ['text', 200, 'hello', 'its answer is not that of a control plane'],
  [
    'an endless answer',
    200,
    `{"ok":true${' '.repeat(LIMITS.controlAnswerBytes)}}`,
    'its answer is not that of a control plane',
  ],
])('%s is not accepted as an answer of the authority', async (_what, status, body, why) => {
  const url = await answering(status, body)
  await expect(new AuthorityHttp(url).ask(ANSWER, '/')).rejects.toMatchObject({
    code: 'UNREACHABLE',
    message: `no answer from the control plane at ${url.replace(/\/$/, '')}: ${why}`,
    remedy: expect.stringContaining('--authority-url'),
  })
})

test('an answer that does not arrive or does not end is given up after a timeout', async () => {
  for (const listener of [() => undefined, (_request, response) => void response.write('{')] as RequestListener[]) {
    const http = new AuthorityHttp(await serve(listener), { answerMs: 80 })
    await expect(http.ask(ANSWER, '/')).rejects.toMatchObject({
      code: 'UNREACHABLE',
      message: expect.stringContaining('timeout after 80 ms'),
    })
    await expect(http.ask(ANSWER, '/', { waitMs: 40 })).rejects.toMatchObject({
      message: expect.stringContaining('timeout after 120 ms'),
    })
  }
})

test('a port without a listener is reported as such', async () => {
  const refused = new AuthorityHttp('http://127.0.0.1:1').ask(ANSWER, '/')
  await expect(refused).rejects.toMatchObject({ code: 'UNREACHABLE', message: expect.stringContaining('ECONNREFUSED') })
})

test.each<[number, string, RegExp]>([
  [429, 'error code: 1027\n', /free plan .*error 1027.*Workers Paid$/],
  [429, '<html><h2 class="cf-subheadline">Error 1027</h2></html>', /free plan/],
  [429, '<h1>\n  <span data-translate="error">Error</span>\n  <span>1027</span></h1>', /free plan/],
  [403, 'error code: 1103', /spending limit/],
  [429, 'error code: 1016', /it answered HTTP 429$/],
  [200, 'error code: 1027', /not that of a control plane$/],
  [500, '{"error":"UNREACHABLE","message":"Error 1027"}', /^Error 1027$/],
])('[CP5] only a page of Cloudflare is taken for a limit of the account: %i %j', async (status, page, message) => {
  const asked = new AuthorityHttp(await answering(status, page)).ask(ANSWER, '/healthz')
  await expect(asked).rejects.toMatchObject({ code: 'UNREACHABLE', message: expect.stringMatching(message) })
})

const STOPS: [string, Record<string, string>, string][] = [
  ['a challenge for browsers', { 'cf-mitigated': 'challenge' }, '<html><title>Just a moment...</title></html>'],
  ['its Browser Integrity Check', {}, 'error code: 1010'],
  ['a firewall rule', {}, 'error code: 1020'],
]

test.each(STOPS)(
  '[CP7] commands, nodes and clients say who they are, and name the cause if Cloudflare stops them with %s',
  async (cause, headers, page) => {
    const agents: unknown[] = []
    const url = await serve((request, response) => {
      agents.push(request.headers['user-agent'])
      response.writeHead(403, headers).end(page)
    })
    const endpoint = new Endpoint(url, { connections: 1, attemptMs: 5_000, isControlPlane: true })
    const said = await Promise.all([
      new AuthorityHttp(url).ask(ANSWER, '/healthz').catch(String),
      endpoint.request({ method: 'GET', path: 'healthz' }).catch(String),
      postSigned(url, {} as never, 5_000).then((reply) => JSON.stringify(reply)),
      new Promise((onEnd) => {
        new Session(
          url.replace('http', 'ws'),
          {} as SessionIdentity,
          { onEnd, onRefused() {} } as unknown as SessionHandler,
        )
      }),
    ])
    await endpoint.close()
    expect(said).toEqual(said.map(() => expect.stringContaining(`Cloudflare has stopped the request with ${cause}`)))
    expect(agents).toEqual(said.map(() => `baton/${VERSION}`))
  },
)
