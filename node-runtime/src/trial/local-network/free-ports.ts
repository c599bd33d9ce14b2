import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type Server } from 'node:net'
import { BatonError } from '@baton/shared/base/errors'

/** Below the ports that systems assign: a listener on port 0 or an outgoing connection could take one of those while its node is down. */
const PORTS = { first: 12_000, count: 20_000 } as const
/** A process uses the ports of a block only while it listens on the first one. So parallel tests never get the same port, also not that of a dead node. */
const BLOCK = 40
const owned = new Set<number>()
let next = BLOCK * randomInt(PORTS.count / BLOCK)
let searching: Promise<unknown> = Promise.resolve()

/**
 * Free ports on the loopback interface. Each call gives new ones, because the users of earlier ones may not listen yet.
 * @throws BatonError PORT_TAKEN
 */
export function freePorts(count: number): Promise<number[]> {
  const found = searching.then(() => search(count))
  searching = found.catch(() => undefined)
  return found
}

async function search(count: number): Promise<number[]> {
  const ports: number[] = []
  for (let tried = 0; ports.length < count; tried++) {
    if (tried === PORTS.count) throw new BatonError('PORT_TAKEN', `there are no ${count} free ports`)
    const port = PORTS.first + (next++ % PORTS.count)
    if (owned.has(port)) continue
    const server = await listening(port)
    if (port % BLOCK !== 0) {
      if (server !== null) await once(server.close(), 'close').then(() => ports.push(port))
    } else if (server === null) next += BLOCK - 1
    else {
      server.unref()
      owned.add(port)
    }
  }
  return ports
}

function listening(port: number): Promise<Server | null> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy()).once('error', () => resolve(null))
    server.listen({ port, host: '127.0.0.1', exclusive: true }, () => resolve(server))
  })
}
