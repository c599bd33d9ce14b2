/** The connections of the client to one origin on Node, with undici. `web/transport.ts` takes the place of this file elsewhere. */

import { setMaxListeners } from 'node:events'
import { buildConnector, Client, type Dispatcher, Pool } from 'undici'
import { type ForwardProxy, proxyFor } from '../platform/http/forward-proxy/proxy-for.ts'
import { openTunnel } from '../platform/http/forward-proxy/tunnel-agent.ts'
import { lookup } from '../platform/program/name-lookups.ts'
import { USER_AGENT } from '../platform/program/version.ts'
import { formatAddress } from '../platform/sockets/address.ts'
import { CONNECT_MS, type Connections, type Transport } from './connections.ts'

export const transport: Transport = {
  headers: USER_AGENT,
  takesCertificates: true,
  connect(origin, { count, tls: { ca, certificate: cert, key }, mayUseProxy }): Connections {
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
    const options = {
      // These would count only silence. Each request has a deadline for its whole answer.
      headersTimeout: 0,
      bodyTimeout: 0,
      connect: proxy === null ? direct : throughProxy(proxy, direct, signal),
      keepAliveTimeout: 30_000,
    }
    const through: Dispatcher =
      count === 1 ? new Client(origin, options) : new Pool(origin, { ...options, connections: count })
    return {
      request: (request) => through.request(request),
      async close() {
        const destroyed = through.destroy()
        closed.abort()
        await destroyed
      },
    }
  },
}

function throughProxy(
  proxy: ForwardProxy,
  tls: buildConnector.BuildOptions,
  signal: AbortSignal,
): buildConnector.connector {
  const secure = buildConnector(tls)
  return (wanted, done) => {
    const isSecure = wanted.protocol === 'https:'
    const host = wanted.hostname.replace(/^\[|\]$/g, '')
    const target = formatAddress({ host, port: Number(wanted.port || (isSecure ? 443 : 80)) })
    openTunnel(proxy, target, signal).then(
      (httpSocket) => (isSecure ? secure({ ...wanted, httpSocket }, done) : done(null, httpSocket)),
      (error: Error) => done(error, null),
    )
  }
}
