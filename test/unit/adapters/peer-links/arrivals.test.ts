import { Socket } from 'node:net'
import { expect, test } from 'vitest'
import { Arrivals, HANDSHAKES_PER_ITERATION } from '../../../../node-runtime/src/platform/sockets/arrivals.ts'

const iteration = () => new Promise((resolve) => setImmediate(resolve))
const from = (remoteAddress: string) => Object.defineProperty(new Socket(), 'remoteAddress', { value: remoteAddress })

test('[ID5] only a few of many new connections begin a handshake per iteration, and another address does not wait for all of them', async () => {
  const begun: Socket[] = []
  const arrivals = new Arrivals((connection) => begun.push(connection))
  const flood = Array.from({ length: 10 * HANDSHAKES_PER_ITERATION }, () => from('192.0.2.1'))
  const [gone, peer] = [from('192.0.2.2'), from('192.0.2.3')]
  gone.destroy()
  for (const connection of [...flood, gone, peer]) arrivals.add(connection)
  await iteration()
  expect(begun).toHaveLength(HANDSHAKES_PER_ITERATION)
  expect(begun).toContain(peer)
  while (begun.length < flood.length + 1) await iteration()
  expect(new Set(begun)).toEqual(new Set([...flood, peer]))
})
