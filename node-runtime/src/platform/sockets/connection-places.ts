/** LM3: the connections that a port accepts. When they are too many, one of the address with the most is closed, so that others can always connect. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { Crowd } from '@baton/shared/base/crowd'

interface Place {
  readonly connection: Socket
  isBusy: () => boolean
}

export class ConnectionPlaces {
  readonly #most: number
  readonly #onClosed: (connection: Socket) => void
  /** By `endsOf`. */
  readonly #places = new Map<string, Place>()
  readonly #crowd = new Crowd<Place>()

  /** @param onClosed called just before a connection is closed for want of places */
  constructor(most: number, onClosed: (connection: Socket) => void) {
    this.#most = most
    this.#onClosed = onClosed
  }

  /** Takes a new TCP connection. That one is closed itself if all others are busy and no address has more. */
  add(connection: Socket): void {
    const source = connection.remoteAddress
    // It was reset before it was accepted.
    if (source === undefined) return void connection.destroy()
    const ends = endsOf(connection)
    const place = { connection, isBusy: () => false }
    this.#places.set(ends, place)
    this.#crowd.add(place, source)
    connection.once('close', () => {
      this.#crowd.delete(place)
      if (this.#places.get(ends) === place) this.#places.delete(ends)
    })
    if (this.#crowd.size <= this.#most) return
    const gone = this.#crowd.givesWay(source, ({ isBusy }) => !isBusy()) ?? place
    this.#crowd.delete(gone)
    this.#onClosed(gone.connection)
    gone.connection.destroy()
  }

  /** A connection is busy from the end of its request until the answer is made. */
  serves(request: IncomingMessage, response: ServerResponse, source?: string): void {
    this.use(request.socket, () => request.complete && !response.writableEnded, source)
  }

  /** @param source the client, if a proxy has named it */
  use(socket: Socket, isBusy: () => boolean, source: string = socket.remoteAddress ?? ''): void {
    const place = this.#places.get(endsOf(socket))
    if (place === undefined || place.connection.destroyed) return
    place.isBusy = isBusy
    this.#crowd.add(place, source)
  }

  /** The connection stays open, and no longer takes a place here. */
  release(socket: Socket): void {
    const place = this.#places.get(endsOf(socket))
    if (place !== undefined) this.#crowd.delete(place)
  }
}

/** Names an open connection. A TLS socket has the ends of the connection below it. */
export function endsOf({ localAddress, localPort, remoteAddress, remotePort }: Socket): string {
  return `${localAddress} ${localPort} ${remoteAddress} ${remotePort}`
}
