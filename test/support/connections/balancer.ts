/** A load balancer on loopback that gives each connection to the next of its targets, and notices no failure. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { pipeline } from 'node:stream'
import { onTestFinished } from 'vitest'

/** Returns its address. It is closed when the test ends. @param targets addresses on loopback */
export async function balancerOf(targets: readonly string[]): Promise<string> {
  let turn = 0
  const server = createServer({ noDelay: true }, (near) => {
    const port = Number(targets[turn++ % targets.length]!.split(':')[1])
    pipeline(near, connect({ host: '127.0.0.1', port, noDelay: true }), near, () => undefined)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}
