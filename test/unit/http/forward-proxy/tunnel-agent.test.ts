import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import { type AddressInfo, connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { getCACertificates, setDefaultCACertificates } from 'node:tls'
import { expect, onTestFinished, test, vi } from 'vitest'
import { WebSocketServer } from 'ws'
import { z } from 'zod'
import { BatonClient } from '../../../../node-runtime/src/client/baton-client.ts'
import { Endpoint } from '../../../../node-runtime/src/client/endpoint.ts'
import { Session, type SessionHandler } from '../../../../node-runtime/src/daemon/mastership/control-link/session.ts'
import { AuthorityHttp } from '../../../../node-runtime/src/platform/http/authority-http.ts'
import { unusedProxy } from '../../../../node-runtime/src/platform/http/forward-proxy/proxy-for.ts'
import { C1, C1A, NETWORK, NODE, OPAQUE_JWS } from '../../../support/samples/fixed-network.ts'

/** Only the proxy knows where this is. */
const HOST = 'control.test'

async function listen(server: Server): Promise<number> {
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => {
    server.closeAllConnections()
    server.close()
  })
  return (server.address() as AddressInfo).port
}

/** Starts a proxy and sets the variables for it. Returns the targets and the authorizations that it sees. */
async function behindProxy(status = 200, answerHeaders = ''): Promise<string[]> {
  const seen: string[] = []
  const proxy = createServer((request, response) => {
    seen.push(`${request.method}`)
    response.end()
  })
  proxy.on('connect', ({ url, headers }, socket) => {
    seen.push(`${url!.split(':')[0]} ${headers['proxy-authorization']}`)
    socket.on('error', () => undefined)
    if (!headers['user-agent']?.startsWith('baton/')) return socket.end('HTTP/1.1 400 Who\r\n\r\n')
    if (status >= 300) return socket.end(`HTTP/1.1 ${status} No\r\n${answerHeaders}\r\n`)
    const onward = connect(Number(url!.split(':')[1]), '127.0.0.1', () => {
      socket.write(`HTTP/1.1 ${status} Connection established\r\n\r\n`)
      onward.pipe(socket).pipe(onward)
    })
    onward.on('error', () => socket.destroy())
    return undefined
  })
  const address = `http://ann:sec%20ret@127.0.0.1:${await listen(proxy)}`
  for (const name of ['HTTP_PROXY', 'HTTPS_PROXY', 'http_proxy', 'https_proxy']) vi.stubEnv(name, address)
  vi.stubEnv('NO_PROXY', '')
  vi.stubEnv('no_proxy', '')
  onTestFinished(() => void vi.unstubAllEnvs())
  return seen
}

const THROUGH = `${HOST} Basic ${Buffer.from('ann:sec ret').toString('base64')}`
const OK = z.object({ ok: z.literal(true) })

test.each([200, 204])(
  '[WAY1] a request to the control plane goes through a proxy that answers %i, with and without TLS',
  async (status) => {
    const seen = await behindProxy(status)
    const folder = mkdtempSync(join(tmpdir(), 'baton-proxy-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const [key, cert] = [join(folder, 'key.pem'), join(folder, 'cert.pem')]
    const options = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 -subj /CN=${HOST}`
    const names = ['-addext', `subjectAltName=DNS:${HOST}`, '-keyout', key, '-out', cert]
    execFileSync('openssl', [...options.split(' '), ...names], { stdio: 'ignore' })
    const before = getCACertificates()
    setDefaultCACertificates([...before, readFileSync(cert, 'utf8')])
    onTestFinished(() => setDefaultCACertificates(before))
    const answer = (_: unknown, response: { end(text: string): void }) => response.end('{"ok":true}')
    const plain = await listen(createServer(answer))
    const secure = await listen(createTlsServer({ key: readFileSync(key), cert: readFileSync(cert) }, answer))
    for (const url of [`http://${HOST}:${plain}`, `https://${HOST}:${secure}`]) {
      expect(await new AuthorityHttp(url).ask(OK, '/v1/a')).toEqual({ ok: true })
      const endpoint = new Endpoint(url, { connections: 1, attemptMs: 5_000, isControlPlane: true })
      expect(await endpoint.request({ method: 'GET', path: '/v1/a' })).toEqual({ ok: true })
      await endpoint.close()
    }
    expect(seen).toEqual([THROUGH, THROUGH, THROUGH, THROUGH])
  },
)

test('[WAY1] a session with the control plane goes through the proxy', async () => {
  const seen = await behindProxy()
  const server = createServer()
  new WebSocketServer({ server }).on('connection', (socket) => socket.close(4_000, 'reached'))
  const url = `ws://${HOST}:${await listen(server)}`
  const said = { peerAddress: '127.0.0.1:1', apiAddress: '127.0.0.1:2', priority: 0, noFailover: false }
  const identity = {
    certificate: OPAQUE_JWS,
    privateKey: NODE.privateKey,
    proof: { network: NETWORK, cluster: C1, node: C1A, ...said },
  }
  const why = await new Promise<string>((resolve) => {
    const handler: Partial<SessionHandler> = { onTime() {}, onEnd: resolve }
    new Session(url, identity, handler as SessionHandler)
  })
  expect(why).toBe('closed by the authority (4000 reached)')
  expect(seen).toEqual([THROUGH])
})

test('[WAY1] a client asks the control plane through the proxy, and nodes directly', async () => {
  const seen = await behindProxy()
  const port = await listen(createServer((_, response) => void response.writeHead(404).end('{}')))
  const authorityUrl = `http://${HOST}:${port}`
  const client = new BatonClient({ urls: [`127.0.0.2:${port}`], authorityUrl, network: NETWORK, route: 'masters' })
  expect(await client.masters()).toEqual([])
  await client.close()
  expect(new Set(seen)).toEqual(new Set([THROUGH]))
})

test('[WAY1] a refusal of the proxy is reported with the name of the proxy, and without its password', async () => {
  await behindProxy(407)
  const asked = new AuthorityHttp(`https://${HOST}`).ask(OK, '/v1/a')
  await expect(asked).rejects.toThrow(
    /^no answer from the control plane at https:\/\/control\.test: the proxy 127\.0\.0\.1:\d+ wants another user name and password for control\.test:443$/,
  )
})

test.each([
  [['Negotiate', 'NTLM'], 'wants a login by Negotiate or NTLM for control.test:443, and Baton has only Basic'],
  [['Digest realm="a, Basic b", qop="auth"'], 'wants a login by Digest for'],
  [['NTLM, basic realm="bank"'], 'wants another user name and password'],
])('[WAY1] a proxy that offers %j is reported with what can help', async (offers, why) => {
  await behindProxy(407, offers.map((offer) => `Proxy-Authenticate: ${offer}\r\n`).join(''))
  await expect(new AuthorityHttp(`https://${HOST}`).ask(OK, '/v1/a')).rejects.toThrow(why)
})

test('[WAY1] a SOCKS proxy is not used, and a failure says so', () => {
  const environment = { https_proxy: 'socks5://127.0.0.1:1080' }
  expect(unusedProxy(`wss://${HOST}`, environment)).toContain('HTTPS_PROXY is a SOCKS proxy')
  expect([unusedProxy(`http://${HOST}`, environment), unusedProxy('https://127.0.0.1', environment)]).toEqual(['', ''])
})
