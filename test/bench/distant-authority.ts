/** Puts the control plane of a network at a distance from its nodes. */
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import type { DemoNetwork } from '../../node-runtime/src/trial/local-network/network.ts'

/** Call it before the nodes start, and close the server after they have stopped. */
export async function distantAuthority({ authorityUrl, files }: DemoNetwork, roundTripMs: number): Promise<Server> {
  // Timers of one length fire in the order in which they were set.
  const carry = (from: Socket, to: Socket) => {
    from.on('error', () => undefined)
    from.on('data', (bytes) => setTimeout(() => to.write(bytes), roundTripMs / 2))
    from.on('close', () => setTimeout(() => to.end(), roundTripMs / 2))
  }
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ host: '127.0.0.1', port: Number(new URL(authorityUrl).port), noDelay: true })
    carry(near, far)
    carry(far, near)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  for (const { configFile } of files.nodes) {
    writeFileSync(configFile, readFileSync(configFile, 'utf8').replace(authorityUrl, url))
  }
  return server
}
