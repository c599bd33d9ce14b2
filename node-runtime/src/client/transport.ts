/** The connections of the client to one origin on Node, with undici. `web/transport.ts` takes the place of this file elsewhere. */

import { setMaxListeners } from 'node:events'
import { createSecureContext, type SecureContextOptions, type TLSSocket } from 'node:tls'
import { buildConnector, Client, type Dispatcher, Pool } from 'undici'
import { type ForwardProxy, proxyFor } from '../platform/http/forward-proxy/proxy-for.ts'
import { openTunnel } from '../platform/http/forward-proxy/tunnel-agent.ts'
import { lookup } from '../platform/program/name-lookups.ts'
import { USER_AGENT } from '../platform/program/version.ts'
import { bareHost, formatAddress } from '../platform/sockets/address.ts'
import { notAuthorized } from '../platform/sockets/not-authorized.ts'
import { type ClusterAccess, CONNECT_MS, type Connections, type NodeTrust, type Transport } from './connections.ts'
import { provenCluster } from './node-identity.ts'

export const transport: Transport = {
  headers: USER_AGENT,
  takesCertificates: true,
  connect(origin, { count, tls: { ca, certificate: cert, key }, mayUseProxy, nodes }): Connections {
    // Closing a pool does not end the sockets that still connect, and they would keep the process alive.
    const closed = new AbortController()
    const { signal } = closed
    setMaxListeners(0, signal)
    const direct = {
      timeout: CONNECT_MS,
      signal,
      lookup,
      ...(ca && { ca }),
      ...(cert && { cert }),
      ...(key && { key }),
    }
    const proxy = mayUseProxy ? proxyFor(new URL(origin), process.env) : null
    const gate = nodes?.clusters.length && origin.startsWith('https:') ? nodeGate(direct, nodes) : null
    const options = {
      // These would count only silence. Each request has a deadline for its whole answer.
      headersTimeout: 0,
      bodyTimeout: 0,
      connect: proxy === null ? (gate?.connect ?? direct) : throughProxy(proxy, direct, signal),
      keepAliveTimeout: 30_000,
    }
    const through: Dispatcher =
      count === 1 ? new Client(origin, options) : new Pool(origin, { ...options, connections: count })
    return {
      async request(request) {
        if (gate === null || !nodes?.isTokenByProof) return through.request(request)
        // The headers of a request are fixed before it has a connection.
        if (gate.cluster() === undefined)
          await (await through.request({ origin, method: 'GET', path: '/live', signal: request.signal })).body.dump()
        const token = gate.cluster()?.apiToken
        return through.request({
          ...request,
          headers: { ...request.headers, ...(token && { authorization: `Bearer ${token}` }) },
        })
      },
      async close() {
        const destroyed = through.destroy()
        closed.abort()
        await destroyed
      },
    }
  },
}

/** ID12: lets a connection pass if a certificate authority vouches for the server, or if the server is a node of these clusters. */
function nodeGate(tls: buildConnector.BuildOptions & SecureContextOptions, { clusters, isTokenByProof }: NodeTrust) {
  // Node does not check the host name of a resumed session, and would resume one that has failed that check.
  const secureContext = createSecureContext(tls)
  const secure = buildConnector({ ...tls, secureContext, rejectUnauthorized: false, maxCachedSessions: 0 })
  /** What the first server has proven. If that decides the token, every later one must prove the same. */
  let first: ClusterAccess | null | undefined
  async function admit(socket: TLSSocket): Promise<TLSSocket> {
    const proven = socket.authorized && !isTokenByProof ? null : await provenCluster(socket, clusters)
    const isTrusted = socket.authorized || proven !== null
    if (isTrusted && first === undefined) first = proven
    if (socket.destroyed) throw new Error('the connection closed')
    if (isTrusted && (!isTokenByProof || first === proven)) return socket
    socket.destroy()
    throw notAuthorized(socket)
  }
  const connect: buildConnector.connector = (wanted, done) =>
    secure(wanted, (error, socket) => {
      if (error !== null) return done(error, null)
      admit(socket as TLSSocket).then(
        (admitted) => done(null, admitted),
        (refusal: Error) => done(refusal, null),
      )
    })
  return { connect, cluster: () => first }
}

function throughProxy(
  proxy: ForwardProxy,
  tls: buildConnector.BuildOptions,
  signal: AbortSignal,
): buildConnector.connector {
  const secure = buildConnector(tls)
  return (wanted, done) => {
    const isSecure = wanted.protocol === 'https:'
    const host = bareHost(wanted.hostname)
    const target = formatAddress({ host, port: Number(wanted.port || (isSecure ? 443 : 80)) })
    openTunnel(proxy, target, signal).then(
      (httpSocket) => (isSecure ? secure({ ...wanted, httpSocket }, done) : done(null, httpSocket)),
      (error: Error) => done(error, null),
    )
  }
}
