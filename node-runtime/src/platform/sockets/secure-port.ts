/** A TLS port that anybody can connect to: a flood of connections and handshakes does not affect those that have proved who they are (LM3). */
import { createServer, type Server, type Socket } from 'node:net'
import { createServer as createTlsServer, type TLSSocket, type Server as TlsServer } from 'node:tls'
import { remoteAddress } from './address.ts'
import { Arrivals } from './arrivals.ts'
import { ConnectionPlaces } from './connection-places.ts'
import type { TlsIdentity } from './tls-options.ts'
import { secureContext } from './tls-options.ts'

export interface SecurePortOptions {
  readonly tls: TlsIdentity
  readonly handshakeMs: number
  /** Connections that have not been released. */
  readonly strangers: number
  /** The certificate of the client is not checked, and may be missing. */
  readonly onSecured: (socket: TLSSocket) => void
  readonly onFailed: (failure: { reason: 'tls' | 'timeout'; why: string; address: string }) => void
}

export class SecurePort {
  /** The owner makes it listen. */
  readonly server: Server
  readonly #secure: TlsServer
  readonly #strangers: ConnectionPlaces
  readonly #arrivals = new Arrivals((connection) => this.#secure.emit('connection', connection))
  /** Every connection below TLS, even if it never sends anything. */
  readonly #connections = new Set<Socket>()

  constructor({ tls, handshakeMs, strangers, onSecured, onFailed }: SecurePortOptions) {
    this.server = createServer({ pauseOnConnect: true }, (connection) => this.take(connection))
    this.#strangers = new ConnectionPlaces(strangers, (gone) => {
      const why = `more than ${strangers} connections had not proved who they are: of the address with the most, the oldest was closed`
      onFailed({ reason: 'timeout', why, address: remoteAddress(gone) })
    })
    const checks = { requestCert: true, rejectUnauthorized: false, handshakeTimeout: handshakeMs }
    this.#secure = createTlsServer({ ...secureContext(tls), ...checks }, (socket) => {
      socket.setNoDelay(true)
      socket.on('error', () => socket.destroy())
      onSecured(socket)
    })
    this.#secure.on('tlsClientError', (error: NodeJS.ErrnoException, socket) => {
      // Node does not close a connection whose handshake has timed out.
      socket.destroy()
      // A client that connects and leaves is a probe.
      if (error.code !== 'ECONNRESET') onFailed({ reason: 'tls', why: error.message, address: remoteAddress(socket) })
    })
  }

  /** Takes a paused connection, on which the other side begins a handshake. */
  take(connection: Socket): void {
    this.#connections.add(connection)
    connection.once('close', () => this.#connections.delete(connection))
    connection.on('error', () => connection.destroy())
    this.#strangers.add(connection)
    this.#arrivals.add(connection)
  }

  /** The other side has proved who it is, and counts as a stranger no more. */
  release(socket: TLSSocket): void {
    this.#strangers.release(socket)
  }

  /** Shows this certificate on new connections. */
  show(tls: TlsIdentity): void {
    this.#secure.setSecureContext(secureContext(tls))
  }

  /** Closes all connections. */
  stop(): Promise<void> {
    return new Promise((resolve) => {
      this.server.close(() => resolve())
      for (const connection of this.#connections) connection.destroy()
    })
  }
}
