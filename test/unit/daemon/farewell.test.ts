import type { NodeId } from '@baton/shared/base/ids'
import { expect, test } from 'vitest'
import { Greetings } from '../../../node-runtime/src/daemon/links/greetings.ts'
import { HASH_A } from '../../support/samples/fixed-network.ts'
import { testNode } from '../../support/test-node.ts'
import { untilTrue } from '../../support/until-true.ts'
import { introduce, startNode } from '../adapters/peer-links/mesh.ts'

test('a node that ends by itself tells the others why, when it closes its links', async () => {
  const [a, b] = [await startNode('c1-a'), await startNode('c1-b')]
  introduce(a, b)
  await untilTrue('a link', () => a.links.isOpen(b.id) && b.links.isOpen(a.id))
  await a.links.stop('STORAGE_FULL')
  await untilTrue('the end of the link', () => b.events.length > 1)
  expect(b.events).toEqual(['+c1-a', '-c1-a closed: STORAGE_FULL'])
})

test('the last error of a node is known until it greets again, and only if this program knows its code', () => {
  const node = 'c1-a' as NodeId
  const host = testNode({ genesisState: { members: { genesis: HASH_A } } })
  const greetings = new Greetings(host)
  for (const said of ['STORAGE_FULL', '', 'toString', 'OF_A_NEWER_VERSION']) host.emit('linkClosed', node, said)
  expect([...greetings.ended]).toEqual([[node, 'STORAGE_FULL']])
  host.emit('heard', node, {
    t: 'hello',
    genesis: HASH_A,
    protocol: { min: 1, max: 1 },
    credentials: [],
    apiAddress: 'a:1',
    program: '1',
  })
  expect(greetings.ended.size).toBe(0)
})
