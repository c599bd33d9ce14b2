/** Connections to the peer port that never prove their identity. */
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { LIMITS } from '@baton/shared/base/limits'
import { expect, onTestFinished, test } from 'vitest'
import { STRANGERS_MAX } from '../../../../node-runtime/src/platform/sockets/open-files.ts'
import { untilTrue } from '../../../support/until-true.ts'
import { introduce, peersOf, startNode, type TestNode } from './mesh.ts'

/** A connection that sends nothing. */
async function stranger(to: TestNode, localAddress = '127.0.0.1'): Promise<Socket> {
  const socket = connect({ host: '127.0.0.1', port: to.links.port(), localAddress })
  socket.on('error', () => {})
  socket.resume()
  onTestFinished(() => void socket.destroy())
  await once(socket, 'connect')
  return socket
}

test('[ID5] any number of silent connections cannot keep a peer out or end a link: the oldest of them are closed', async () => {
  const [a, b, c] = await Promise.all([
    startNode('c1-a'),
    startNode('c1-b'),
    startNode('c1-c', { handshakeMs: 60_000 }),
  ])
  introduce(a, c)
  await untilTrue('the first link', () => c.links.isOpen(a.id))
  const silent: Socket[] = []
  for (let count = 0; count < STRANGERS_MAX; count += 1) silent.push(await stranger(c))
  expect(silent.filter(({ destroyed }) => destroyed)).toEqual([])
  introduce(a, b, c)
  await untilTrue('the second link', () => c.links.isOpen(b.id))
  await untilTrue('the oldest is closed', () => silent[0]?.destroyed === true)
  expect(silent.slice(1).filter(({ destroyed }) => destroyed)).toEqual([])
  expect(c.events).toEqual(['+c1-a', '+c1-b'])
  expect(c.refused).toMatchObject([
    { reason: 'timeout', by: 'us', why: expect.stringContaining('the oldest was closed') },
  ])
})

test('[ID5] a connection that sends nothing is closed after a timeout', async () => {
  const node = await startNode('c1-b', { handshakeMs: 50 })
  const silent = await stranger(node)
  await untilTrue('closed', () => silent.destroyed)
  expect(node.refused).toMatchObject([{ reason: 'tls', by: 'us', direction: 'inbound' }])
})

test('[LM3] the connections of one address do not displace a slow one of another address', async () => {
  const node = await startNode('c1-b', { handshakeMs: 60_000, strangers: 4 })
  const slow = await stranger(node, '127.0.0.2')
  const many: Socket[] = []
  for (let count = 0; count < 10; count += 1) many.push(await stranger(node))
  await untilTrue('seven are closed', () => many.filter(({ destroyed }) => destroyed).length === 7)
  expect(slow.destroyed).toBe(false)
})

test('[LM3] a cluster has no more links than it may have nodes, however many its owner certifies', async () => {
  const node = await startNode('c1-z')
  const names = Array.from({ length: LIMITS.nodesPerCluster + 1 }, (_, at) => `c1-n${at}`)
  for (const other of await Promise.all(names.map((name) => startNode(name)))) other.links.setPeers(peersOf([node]))
  await untilTrue('a refusal', () => node.refused.some(({ why }) => why.includes('have a link already')))
  expect(node.links.open()).toHaveLength(LIMITS.nodesPerCluster)
})
