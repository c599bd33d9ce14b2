import { randomInt } from 'node:crypto'
import { createServer } from 'node:net'
import { BatonError } from '@baton/shared/errors'

/** Below the ports that systems assign. */
const PORTS = { first: 12_000, count: 14_000 } as const
let next = randomInt(PORTS.count)

/**
 * Free ports on the loopback interface for a chain beside a network. `freePorts` could name one that it has given to a node that does not listen yet.
 * @throws BatonError PORT_TAKEN
 */
export async function chainPorts(count: number): Promise<number[]> {
  const ports: number[] = []
  for (let tried = 0; ports.length < count; tried++) {
    if (tried === PORTS.count) throw new BatonError('PORT_TAKEN', `there are no ${count} free ports for the chain`)
    const port = PORTS.first + (next++ % PORTS.count)
    if (await isFree(port)) ports.push(port)
  }
  return ports
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer().once('error', () => resolve(false))
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)))
  })
}
