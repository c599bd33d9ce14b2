import { once } from 'node:events'
import { createServer as httpServer } from 'node:http'
import { type AddressInfo, createServer, type Server } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { answersAt } from '../../../node-runtime/src/daemon/mastership/api-probes.ts'

async function addressOf(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

test('[PL1] an HTTP server answers a probe, and sees no request', async () => {
  const requests: unknown[] = []
  const server = httpServer((request) => requests.push(request))
  expect([await answersAt(await addressOf(server), 30_000), requests]).toEqual([true, []])
})

test('[PL1] a port that accepts connections and reads nothing does not answer, nor does a closed one', async () => {
  const server = createServer({ pauseOnConnect: true, allowHalfOpen: true }, (socket) => socket.unref())
  const address = await addressOf(server)
  expect(await answersAt(address, 100)).toBe(false)
  server.close()
  expect(await answersAt(address, 30_000)).toBe(false)
})
