/** The API over TLS. A client that speaks plain HTTP to this port is told so, instead of losing its connection without a word. */
import type { RequestListener } from 'node:http'
import { createServer, type Server, type ServerOptions } from 'node:https'
import type { Socket } from 'node:net'
import type { SecureContextOptions } from 'node:tls'
import { BatonError } from '@baton/shared/base/errors'
import { Arrivals } from '../../platform/sockets/arrivals.ts'
import { rawAnswer } from '../refuse-broken.ts'

/** The first byte of every TLS connection. No HTTP method begins with it. */
const HANDSHAKE = 0x16

export function createTlsServer(
  options: ServerOptions & { readonly headersTimeout: number },
  tls: SecureContextOptions,
  listener: RequestListener,
): Server {
  const asks = {
    requestCert: tls.ca !== undefined,
    // Without a certificate a client still gets an answer that says what is missing (`credentials.ts`).
    rejectUnauthorized: false,
    handshakeTimeout: options.headersTimeout,
  }
  const server = createServer({ ...options, ...tls, ...asks }, listener)
  const handshakes = server.listeners('connection')
  server.removeAllListeners('connection')
  const arrivals = new Arrivals((socket) => {
    for (const handshake of handshakes) handshake.call(server, socket)
  })
  // Node does not close a connection whose handshake has timed out.
  server.prependListener('tlsClientError', (_, socket) => socket.destroy())
  const connections = new Set<Socket>()
  server.on('connection', (socket: Socket) => {
    connections.add(socket)
    socket.once('close', () => connections.delete(socket))
    socket.on('error', () => socket.destroy())
    socket.setTimeout(options.headersTimeout, () => socket.destroy())
    socket.once('readable', () => {
      const first = socket.read() as Buffer | null
      if (first === null) socket.destroy()
      else if (first[0] === HANDSHAKE) {
        socket.setTimeout(0)
        socket.unshift(first)
        arrivals.add(socket)
      } else {
        // The rest of the request is read and dropped: otherwise the connection would be reset before the client has read the answer.
        socket.resume().end(rawAnswer(503, plainHttp()))
      }
    })
  })
  // Node's own method knows a connection only after its handshake.
  server.closeAllConnections = () => {
    for (const socket of connections) socket.destroy()
  }
  return server
}

/** With this code, clients of other members go on with the next node. */
function plainHttp(): BatonError {
  return new BatonError('UNREACHABLE', 'this port of the node speaks HTTPS, and the request was plain HTTP', {
    remedy:
      'use https://HOST:PORT; baton commands and the client library also need a context (BATON_CONTEXT=FILE) or the CA file (BATON_API_CA=FILE)',
  })
}
