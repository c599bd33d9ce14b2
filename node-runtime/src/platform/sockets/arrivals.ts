/**
 * New connections, before their TLS handshake. A handshake costs this thread about a millisecond, and anyone can cause it. So only a few begin in
 * each iteration of the event loop, and the client addresses are served round robin.
 */
import type { Socket } from 'node:net'

export class Arrivals {
  readonly #begin: (connection: Socket) => void
  readonly #waiting = new Map<string, Socket[]>()
  #isServing = false

  constructor(begin: (connection: Socket) => void) {
    this.#begin = begin
  }

  add(connection: Socket): void {
    const address = connection.remoteAddress ?? ''
    const others = this.#waiting.get(address)
    if (others === undefined) this.#waiting.set(address, [connection])
    else others.push(connection)
    if (this.#isServing) return
    this.#isServing = true
    setImmediate(this.#serve)
  }

  readonly #serve = (): void => {
    let begun = 0
    for (const [address, connections] of this.#waiting) {
      if (begun === HANDSHAKES_PER_ITERATION) break
      const connection = connections.shift()!
      // This address goes to the end of the queue.
      this.#waiting.delete(address)
      if (connections.length > 0) this.#waiting.set(address, connections)
      if (connection.destroyed) continue
      begun++
      this.#begin(connection)
    }
    this.#isServing = this.#waiting.size > 0
    if (this.#isServing) setImmediate(this.#serve)
  }
}

/** Handshakes begun in one iteration of the event loop. */
export const HANDSHAKES_PER_ITERATION = 4
