import { once } from 'node:events'
import { type AddressInfo, createServer, type Server } from 'node:net'
import { Worker } from 'node:worker_threads'
import { expect, onTestFinished, test } from 'vitest'
import { knockAt, probeAddress } from '../../../../node-runtime/src/daemon/links/transport/probe.ts'
import { nameLookups, type Resolver, THIS_PROCESS } from '../../../../node-runtime/src/platform/program/name-lookups.ts'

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

test('[EL14] a host answers a knock whether a process listens or not, also if the knocking process stalls', async () => {
  const { server, address } = await listening()
  const knockAndStall = async () => {
    const answer = knockAt(address, TIMEOUT_MS)
    await new Promise((resolve) => process.nextTick(resolve))
    stall()
    return answer
  }
  expect(await knockAndStall()).toBe('answered')
  // This waits for the end of the knock's connection.
  await new Promise((resolve) => server.close(resolve))
  expect(await knockAndStall()).toBe('answered')
})

test('[EL14] the kernel answers a knock for a paused process, and a knock that it drops is silent', async () => {
  const paused = new Worker(
    `const server = require('node:net').createServer().listen({ port: 0, host: '127.0.0.1', backlog: 1 }, () => {
      require('node:worker_threads').parentPort.postMessage(server.address().port)
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)
    })`,
    { eval: true },
  )
  onTestFinished(async () => void (await paused.terminate()))
  const [port] = await once(paused, 'message')
  const knock = () => knockAt(`127.0.0.1:${port}`, TIMEOUT_MS)
  expect(await knock()).toBe('answered')
  // The kernel drops a connect once the backlog is full.
  await expect.poll(knock, { timeout: 10_000 }).toBe('silent')
})

test('[EL14] a name that is slow or unknown does not make its host silent', async () => {
  const { address } = await listening()
  const knockBy = (name: string, resolve: Resolver['resolve']) => {
    nameLookups.resolver = { threads: 2, resolve }
    return knockAt(address.replace('127.0.0.1', name), TIMEOUT_MS)
  }
  onTestFinished(() => {
    nameLookups.resolver = THIS_PROCESS
  })
  const found = [{ address: '127.0.0.1', family: 4 }]
  expect([
    await knockBy('slow.test', () => new Promise((resolve) => setTimeout(resolve, 3 * TIMEOUT_MS, found))),
    await knockBy('unknown.test', () =>
      Promise.reject(Object.assign(new Error('no such name'), { code: 'ENOTFOUND' })),
    ),
    await knockAt('no address', TIMEOUT_MS),
  ]).toEqual(['answered', 'unknown', 'unknown'])
})
