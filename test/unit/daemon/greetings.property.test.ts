import type { Hash, NodeId } from '@baton/shared/base/ids'
import type { Hello } from '@baton/shared/formats/peer-messages'
import { decodePeer } from '@baton/shared/wire/peer-codec'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { Greetings } from '../../../node-runtime/src/daemon/links/greetings.ts'
import type { LoggedRefusal } from '../../../node-runtime/src/daemon/links/refusal-log.ts'
import { times } from '../../checks/long.ts'
import { seedOr } from '../../checks/seed.ts'
import { C1C } from '../../support/samples/arbiter-nodes.ts'
import { C1B, C2A, HASH_A, HASH_B } from '../../support/samples/fixed-network.ts'
import { mutations } from '../../support/spoiling/mutations.ts'
import { spoiltFrame } from '../../support/spoiling/spoilt-frame.ts'
import { testNode } from '../../support/test-node.ts'

const NODES = [C1B, C1C, C2A] as const
const ADDRESS = '192.0.2.1:7201'

function opened() {
  const refused: LoggedRefusal[] = []
  const refusals = { refused: (refusal: LoggedRefusal) => void refused.push(refusal) }
  const node = testNode({ genesisState: { members: { genesis: HASH_A } }, refusals })
  const greet = (from: NodeId, message: Hello) => node.emit('heard', from, message)
  return { greetings: new Greetings(node), greet, refused }
}

const hello = (program: string, genesis: Hash = HASH_A): Hello => ({
  t: 'hello',
  genesis,
  protocol: { min: 1, max: 5 },
  credentials: [],
  apiAddress: ADDRESS,
  program,
})

test('[PV2] counts the nodes per program version from their last greeting, and those without one as unknown', () => {
  const { greetings, greet } = opened()
  greet(C1B, hello('0.1.0'))
  greet(C1C, hello('0.1.0'))
  greet(C1C, hello('0.2.0'))
  greet(C2A, hello(''))
  expect(greetings.programsOf([...NODES, 'c2-z' as NodeId])).toEqual({ '0.1.0': 1, '0.2.0': 1, unknown: 2 })
  expect(greetings.programsOf([])).toEqual({})
})

test('[RG11] reports a node with a different genesis document, and its cluster', () => {
  const { greet, refused } = opened()
  greet(C1B, hello('0.1.0'))
  expect(refused).toEqual([])
  greet(C1C, hello('0.1.0', HASH_B))
  expect(refused).toMatchObject([{ event: 'other-genesis', source: C1C, why: expect.stringContaining(HASH_B) }])
})

test('[API3] a corrupted greeting changes only what is known of its sender, and only names and numbers are published', async () => {
  const { greetings, greet, refused } = opened()
  const last = new Map<NodeId, Hello>()
  const story = fc.record({
    from: fc.constantFrom(...NODES),
    way: fc.constantFrom('bytes', 'tree', 'leaves'),
    program: fc.constantFrom('0.1.0', '', '__proto__', 'constructor', 'hasOwnProperty', 'unknown'),
  })
  const property = fc.property(story, mutations, ({ from, way, program }, changes) => {
    const decoded = decodePeer(spoiltFrame(hello(program), way, changes))
    if (!decoded.ok || decoded.message.t !== 'hello') return
    greet(from, decoded.message)
    last.set(from, decoded.message)
    const addresses = [...last].map(([node, { apiAddress }]) => [node, apiAddress] as const)
    expect(greetings.apiAddresses).toEqual(new Map(addresses))
    // The address is sent to clients in a header.
    for (const [, address] of addresses) new Headers({ 'x-baton-master-address': address })
    const counts = Object.entries(greetings.programsOf(NODES))
    expect(counts.reduce((sum, [, count]) => sum + count, 0)).toBe(NODES.length)
    const expected = NODES.map((node) => last.get(node)?.program || 'unknown')
    expect(counts.flatMap(([name, count]) => Array(count).fill(name)).sort()).toEqual(expected.sort())
    const others = refused.splice(0).map(({ event, source }) => [event, source])
    expect(others).toEqual(decoded.message.genesis === HASH_A ? [] : [['other-genesis', from]])
  })
  await fc.assert(property, { seed: seedOr(1), numRuns: times(20_000, 2_000) })
  expect(last.size).toBe(NODES.length)
})
