import { readArbiterMessage, writeArbiterMessage } from '@baton/shared/wire/arbiter/messages'
import { expect, test } from 'vitest'
import { A, type ArbiterNodes, B, C, foundedNodes, is, pass } from './fixture.ts'

/** B asks for a pause. C has accepted it if `isAccepted`, but B has not heard so. */
function unfinished(isAccepted: boolean): ArbiterNodes {
  const nodes = foundedNodes()
  nodes.events.splice(0)
  nodes.pause(B, 60_000)
  pass(nodes, is('prepare', C))
  pass(nodes, is('promise', B))
  if (isAccepted) pass(nodes, is('accept', C))
  nodes.letters.splice(0)
  return nodes
}

/** B's request is out of time when its round ends. */
function giveUp(nodes: ArbiterNodes): void {
  nodes.now += 30_000
  nodes.ring(`${B} proposal`)
  expect(nodes.events).toEqual([])
}

const told = ({ events }: ArbiterNodes) => events.map(({ event }) => event)

test('[MJ1, RG11] a change that was given up is told once when the next change of its node is based on it', () => {
  const nodes = unfinished(true)
  giveUp(nodes)
  nodes.pause(B, -1)
  nodes.advance(1_000)
  expect(told(nodes)).toEqual(['paused', 'resumed'])
})

test('[MJ1, RG11] a change that was given up is told when another node decides it', () => {
  const nodes = unfinished(true)
  giveUp(nodes)
  nodes.confirm(C, nodes.known(C))
  for (let letter = nodes.letters.shift(); letter !== undefined; letter = nodes.letters.shift()) {
    const read = readArbiterMessage(writeArbiterMessage(letter.message))
    if (!read.ok) throw new Error(read.why)
    nodes.arrive({ ...letter, message: read.value })
  }
  expect(told(nodes).filter((event) => event === 'paused')).toHaveLength(1)
})

test('[MJ1, RG11] a change that was given up is never told when another one takes its version', () => {
  const nodes = unfinished(false)
  giveUp(nodes)
  nodes.cut(B)
  nodes.pause(A, 90_000)
  nodes.advance(1_000)
  nodes.mend(B)
  nodes.advance(1_000)
  expect(nodes.known(B).version).toBe(nodes.known(A).version)
  expect(nodes.events.map(({ event, who }) => [event, who])).toEqual([['paused', A]])
})

test.each([
  ['another node', C],
  ['its own node', B],
])(
  '[MJ1, RG11] a change that was given up is told once when a change of %s has followed, and left it in force',
  (_, node) => {
    const nodes = unfinished(true)
    giveUp(nodes)
    nodes.cut(A)
    nodes.ask(node, (request) => ({
      kind: 'operator',
      from: { channel: node, request },
      by: node,
      why: 'off',
      action: { act: 'allow-data-loss', node },
    }))
    nodes.advance(1_000)
    expect(told(nodes).toSorted()).toEqual(['data-loss-allowed', 'paused'])
  },
)

test('[MJ1, RG11] a change that another node has decided is told when its own round is given up afterwards', () => {
  const nodes = unfinished(true)
  nodes.confirm(C, nodes.known(C))
  nodes.deliver()
  nodes.now += 30_000
  nodes.ring(`${B} proposal`)
  expect(told(nodes).filter((event) => event === 'paused')).toHaveLength(1)
})
