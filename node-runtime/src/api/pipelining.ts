/**
 * Bounds pipelined requests. Node reads up to 64 KiB from a connection at once, and 18 bytes can be a request: up to 3,600 in one iteration, and no
 * setting limits that. The parser stops when `onIncoming` returns 2, which means an upgrade.
 */
import type { Socket } from 'node:net'

const STOP = 2

/** Undocumented interface of Node. If it is missing, the connection is still closed, but only after the iteration. */
interface Parsed {
  readonly parser?: { onIncoming?: (request: unknown, keepAlive: boolean) => number } | null
}

/** Closes the connection when a request arrives while `isFull` returns true. */
export function limitPipelining(socket: Socket, isFull: () => boolean): void {
  const { parser } = socket as Parsed
  const take = parser?.onIncoming
  if (!parser || take === undefined) return
  parser.onIncoming = (request, keepAlive) => {
    if (!isFull()) return take(request, keepAlive)
    socket.destroy()
    return STOP
  }
}
