import { type AddressInfo, createServer, type Server } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { probeAddress } from '../../../../node-runtime/src/daemon/links/transport/probe.ts'

const TIMEOUT_MS = 50

async function listening(): Promise<{ readonly server: Server; readonly address: string }> {
  const server = createServer((socket) => socket.on('error', () => {}))
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => void server.close())
  return { server, address: `127.0.0.1:${(server.address() as AddressInfo).port}` }
}

/** Holds the thread, as a busy host does, for longer than a probe waits. */
const stall = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3 * TIMEOUT_MS)

test('[EL1] a probe during which its own process stalled still tells that nobody listens', async () => {
  const { server, address } = await listening()
  await new Promise((resolve) => server.close(resolve))
  const answer = probeAddress(address, TIMEOUT_MS)
  // The connection is started in a later iteration of the loop.
  await new Promise((resolve) => setImmediate(resolve))
  stall()
  expect(await answer).toBe('refused')
})

test('[EL1] a probe during which its own process stalled still finds a listening peer', async () => {
  const { address } = await listening()
  const answer = probeAddress(address, TIMEOUT_MS)
  await new Promise((resolve) => setImmediate(resolve))
  stall()
  expect(await answer).toBe('open')
})
