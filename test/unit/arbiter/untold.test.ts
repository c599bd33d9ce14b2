import type { UnixMs } from '@baton/shared/base/ids'
import { readArbiterMessage, writeArbiterMessage } from '@baton/shared/wire/arbiter/messages'
import { expect, test } from 'vitest'
import { A, type ArbiterNodes, B, C, foundedNodes, is, POLICY, pass } from './fixture.ts'

/** B asks for a change, by default a pause. C has accepted it if `isAccepted`, but B has not heard so. */
function unfinished(isAccepted: boolean, ask = (nodes: ArbiterNodes) => nodes.pause(B, 60_000)): ArbiterNodes {
  const nodes = foundedNodes()
  nodes.events.splice(0)
  ask(nodes)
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
])('[MJ1, RG11] a policy that was given up is told once when a change of %s has followed', (_, node) => {
  const policy = {
    kind: 'policy',
    sequence: 1,
    issuedAt: 1 as UnixMs,
    why: 'a test',
    policy: { ...POLICY, switchesPerHour: 2 },
  } as const
  const nodes = unfinished(true, (nodes) => nodes.ask(B, () => policy))
  giveUp(nodes)
  nodes.cut(A)
  nodes.pause(node, 60_000)
  nodes.advance(1_000)
  expect(told(nodes).toSorted()).toEqual(['paused', 'policy-changed'])
})

test('[MJ1, RG11] a request that was never decided is not told when another one has had the same effect', () => {
  const nodes = unfinished(false, (nodes) => {
    nodes.pause(A, 600_000)
    nodes.advance(1_000)
    nodes.events.splice(0)
    return nodes.pause(B, -1)
  })
  giveUp(nodes)
  nodes.cut(B)
  nodes.pause(A, -1)
  nodes.ask(A, (request) => ({
    kind: 'operator',
    from: { channel: A, request },
    by: A,
    why: 'off',
    action: { act: 'allow-data-loss', node: A },
  }))
  nodes.advance(1_000)
  nodes.mend(B)
  nodes.advance(1_000)
  expect(nodes.events.map(({ event, who }) => [event, who])).toEqual([
    ['resumed', A],
    ['data-loss-allowed', A],
  ])
})

test('[MJ1, RG11] a change that another node has decided is told when its own round is given up afterwards', () => {
  const nodes = unfinished(true)
  nodes.confirm(C, nodes.known(C))
  nodes.deliver()
  nodes.now += 30_000
  nodes.ring(`${B} proposal`)
  expect(told(nodes).filter((event) => event === 'paused')).toHaveLength(1)
})
