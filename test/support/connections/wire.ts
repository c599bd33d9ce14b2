/** A TCP proxy on loopback that fails as a wire between sites does: it passes nothing on, and closes nothing. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { onTestFinished } from 'vitest'

/** `there`: from the side that connects to the side that listens. */
type Direction = 'there' | 'back'

export interface Wire {
  readonly address: string
  /** Nothing passes in these directions, also not on new connections. A connection that has lost bytes never passes any again. */
  cut(...directions: readonly Direction[]): void
  mend(): void
  /** From now on, a connection on which more bytes come at once never passes any again. */
  loseAbove(bytes: number): void
  /** Bytes take this long in each direction from now on. */
  delay(ms: number): void
  /** As a firewall that loses its table: nothing passes on the present connections, and new ones work. */
  forget(): void
  /** Ends the present connections at both sides. */
  reset(): void
  close(): void
}

/** It is closed when the test ends. @param bytesPerSecond of each connection and direction */
export async function openWire(port: number, bytesPerSecond?: number): Promise<Wire> {
  const wire = await layWire(port, bytesPerSecond)
  onTestFinished(() => wire.close())
  return wire
}

/** For several tests: the caller closes it. */
export async function layWire(port: number, bytesPerSecond = Number.POSITIVE_INFINITY): Promise<Wire> {
  const sockets = new Set<Socket>()
  /** Sockets whose bytes and whose end are not passed on. */
  const lost = new Set<Socket>()
  let cut: readonly Direction[] = []
  let delayMs = 0
  let bytesMax = Number.POSITIVE_INFINITY

  function carry(from: Socket, to: Socket, direction: Direction): void {
    const passes = () => !(cut.includes(direction) ? lost.add(from) : lost).has(from)
    let inOrder: Promise<unknown> = Promise.resolve()
    const deliver = (arrive: () => void) => {
      inOrder = Promise.all([inOrder, delayMs > 0 && sleep(delayMs)]).then(arrive)
    }
    sockets.add(from)
    from.on('error', () => undefined)
    from.on('close', () => passes() && deliver(() => to.end()))
    from.on('end', () => passes() && deliver(() => to.end()))
    from.on('data', (bytes) => {
      if (bytes.length > bytesMax) lost.add(from)
      if (!passes()) return
      deliver(() => to.write(bytes))
      if (bytesPerSecond === Number.POSITIVE_INFINITY) return
      from.pause()
      void sleep((1_000 * bytes.length) / bytesPerSecond).then(() => from.resume())
    })
  }

  const server = createServer({ allowHalfOpen: true, noDelay: true }, (near) => {
    const far = connect({ port, host: '127.0.0.1', allowHalfOpen: true, noDelay: true })
    carry(near, far, 'there')
    carry(far, near, 'back')
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  function reset(): void {
    for (const socket of sockets) socket.destroy()
    sockets.clear()
  }
  return {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    cut(...directions) {
      cut = directions
    },
    mend() {
      cut = []
    },
    loseAbove(bytes) {
      bytesMax = bytes
    },
    delay(ms) {
      delayMs = ms
    },
    forget() {
      for (const socket of sockets) lost.add(socket)
    },
    reset,
    close() {
      server.close()
      reset()
    },
  }
}
