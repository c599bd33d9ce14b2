import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import type { SecureVersion, TLSSocket } from 'node:tls'
import type { UnixMs } from '@baton/shared/base/ids'
import { boundTo } from '@baton/shared/trust/binding'
import { signStatement } from '@baton/shared/trust/statements'
import { expect, onTestFinished, test } from 'vitest'
import { ApiToken } from '../../../node-runtime/src/client/api-token.ts'
import { AuthorityClient } from '../../../node-runtime/src/client/authority-client.ts'
import { BatonClient, type BatonClientOptions, loadContext } from '../../../node-runtime/src/client/index.ts'
import { keepApiCertificate } from '../../../node-runtime/src/setup/identity/api-certificate.ts'
import { makeAuthority } from '../../support/connections/x509.ts'
import { NETWORK, OUTSIDER } from '../../support/samples/fixed-network.ts'
import { closedNetwork } from '../api/closed-network.ts'

/** A server that shows this certificate, and notes the token of each request. */
async function showing(pem: string, maxVersion: SecureVersion = 'TLSv1.3') {
  const [tokens, sockets] = [[] as (string | undefined)[], new Set<TLSSocket>()]
  const server = createServer({ cert: pem, key: pem, maxVersion }, (request, response) => {
    tokens.push(request.headers.authorization?.replace('Bearer ', ''))
    response.setHeader('content-type', 'application/json').end('{"node":"n"}')
  })
  server.on('secureConnection', (socket) => sockets.add(socket)).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close().closeAllConnections())
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  return { url: `https://127.0.0.1:${port}`, port, tokens, sockets }
}

function open(options: BatonClientOptions): BatonClient {
  const client = new BatonClient({ retryForMs: 0, ...options })
  onTestFinished(() => client.close())
  return client
}

test('[ID12] a client knows a node by the owner key or by api-ca.pem, and by nothing less', async () => {
  const { files, serve } = await closedNetwork()
  const { url, read } = await serve('c1-n1')
  const token = files.context.clusters[0]!.apiToken!
  await open(await loadContext(files.contextFile)).status()
  await open({ urls: [url], token, tls: { ca: read('api-ca.pem') } }).status()
  await expect(open({ urls: [url], token }).status()).rejects.toThrow(/certificate/)
})

test('[ID12] the certificate is kept at a restart, and renewed with that of the node under the same issuer', async () => {
  const { files, ownerOf, prepare } = await closedNetwork()
  const before = (await prepare('c1-n1')).read('api.pem')
  const node = await prepare('c1-n1')
  const { read, carried } = node
  const ca = read('api-ca.pem')
  expect(read('api.pem')).toBe(before)
  const certificate = { ...carried.identity.certificate, expiresAt: Date.UTC(2099, 0) as UnixMs }
  const { privateKey } = await ownerOf('c1')
  const certificateJws = await signStatement('certificate', certificate, privateKey, boundTo(files.genesis))
  carried.identity = { ...carried.identity, certificate, certificateJws }
  await node.prepare()
  expect(new X509Certificate(read('api.pem')).validToDate.getTime()).toBe(certificate.expiresAt)
  expect(read('api-ca.pem')).toBe(ca)
  await open({ urls: [(await showing(read('api.pem'))).url], tls: { ca } }).status()
})

test('[ID12] no request goes to a node of another cluster, to a copied statement, or to a certificate for another name', async () => {
  const { files, prepare } = await closedNetwork()
  const [own, other, authority] = [await prepare('c1-n1'), await prepare('c2-n1'), await makeAuthority('ours')]
  rmSync(own.config.api.files.certificate!)
  await keepApiCertificate(own.config, { ...own.carried.identity, keys: OUTSIDER })
  const named = await authority.issue('elsewhere.example.org')
  for (const pem of [other.read('api.pem'), own.read('api.pem'), `${named.certificate}\n${named.key}`]) {
    // TLS 1.2 gives the client a session within the handshake.
    const { port, tokens } = await showing(pem, 'TLSv1.2')
    const [urls, [c1, c2]] = [[`https://localhost:${port}`], files.context.clusters]
    const client = open({ urls, clusters: [{ ...c1!, urls }, c2!], tls: { ca: authority.ca } })
    // A resumed session would skip the check of the name.
    for (const _ of [1, 2, 3]) await expect(client.status()).rejects.toThrow(/certificate/)
    expect(tokens).toEqual([])
  }
})

test('[ID12] a replaced owner key vouches for no node after its window', async () => {
  const { files, prepare } = await closedNetwork()
  const urls = [(await showing((await prepare('c1-n1')).read('api.pem'))).url]
  const c1 = files.context.clusters[0]!
  const asked = (until: number) =>
    open({ urls, clusters: [{ ...c1, urls, ownerKeys: [{ key: c1.ownerKeys[0]!.key, until }] }] }).status()
  await asked(Date.now() + 60_000)
  await expect(asked(Date.now())).rejects.toThrow(/certificate/)
})

test('[ID12, ID13] an address that no cluster lists gets only the token of the cluster that it proves', async () => {
  const { files, prepare } = await closedNetwork()
  const [{ clusters }, authority] = [files.context, await makeAuthority('ours')]
  const issued = await authority.issue('localhost')
  for (const [pem, token] of [
    [(await prepare('c2-n1')).read('api.pem'), clusters[1]!.apiToken],
    [`${issued.certificate}\n${issued.key}`, undefined],
  ] as const) {
    const { url, tokens } = await showing(pem)
    await open({ urls: [url], clusters, tls: { ca: authority.ca } }).status()
    expect(tokens).toEqual([undefined, token])
  }
})

test('[ID13] a client in use keeps connections to the next two nodes, and a single call opens none', async () => {
  const { files, prepare } = await closedNetwork()
  const pem = (await prepare('c1-n1')).read('api.pem')
  const servers = await Promise.all([1, 2, 3, 4].map(() => showing(pem)))
  const urls = servers.map(({ url }) => url)
  const client = open({ urls, clusters: [{ ...files.context.clusters[0]!, urls }] })
  const connected = () => servers.map(({ sockets }) => sockets.size > 0)
  await client.status()
  // A slow first answer would make the client ask the second node too.
  expect(connected()[2]).toBe(false)
  await client.status()
  await expect.poll(connected).toEqual([true, true, true, false])
})

test('[API12] no token goes over plain HTTP to another host', async () => {
  const urls = ['http://node.invalid:7101']
  expect(() => open({ urls, token: 'a-token-of-an-application' })).toThrow('no token is sent')
  const token = new ApiToken({ clusters: [{ cluster: 'c1', urls, ownerKeys: [], apiToken: 'secret' }] }, urls)
  expect(token.for(urls[0]!)).toBeUndefined()
  const operator = async () => new AuthorityClient({ url: urls[0]!, network: NETWORK, token: 'a.b.c' }).status('c1')
  await expect(operator()).rejects.toThrow('no token is sent')
})
