/** TLS over a connection that is already open, for one HTTP request or WebSocket. */
import type { Socket } from 'node:net'
import { type ConnectionOptions, connect, type TLSSocket } from 'node:tls'

/** Undocumented interface of Node. */
interface WithHandle {
  readonly _handle?: { hasPendingRead?: () => boolean } | null
}

/**
 * Node 24.24 fails a request with "socket hang up" if its connection has unread bytes, because on a reused connection they could be a forged answer.
 * On a new one they are the server's handshake or session tickets, so the check is turned off. Never put the result into a pool.
 */
export function tlsOver(options: ConnectionOptions & { readonly socket: Socket }): TLSSocket {
  const secured = connect(options)
  const handle = (secured as WithHandle)._handle
  if (handle?.hasPendingRead !== undefined) handle.hasPendingRead = () => false
  return secured
}
