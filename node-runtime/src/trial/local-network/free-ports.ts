import { randomInt } from 'node:crypto'
import { createServer } from 'node:net'
import { BatonError } from '@baton/shared/base/errors'

/** Below the ports that systems assign: a listener on port 0 or an outgoing connection could take one of those while its node is down. */
const PORTS = { first: 12_000, count: 20_000 } as const
let next = randomInt(PORTS.count)

/**
 * Free ports on the loopback interface. Each call gives new ones, because the users of earlier ones may not listen yet.
 * @throws BatonError PORT_TAKEN
 */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = []
  for (let tried = 0; ports.length < count; tried++) {
    if (tried === PORTS.count) throw new BatonError('PORT_TAKEN', `there are no ${count} free ports`)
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
