import type { Instant, Jws, NodeId, UnixMs } from '@baton/shared/base/ids'
import { arbiterStep, startArbiter } from '@baton/shared/core/mastership/arbiter/machine'
import { describe, expect, test } from 'vitest'
import { CLUSTER, D, NETWORK, registeredNode } from '../registry/fixture.ts'
import { A, ArbiterNodes, B, C, foundedNodes, is, type Letter, POLICY, pass } from './fixture.ts'

const REFUSED = { kind: 'refused' } as const
const E = 'c1-e' as NodeId

/** A is down, and B and C have just lost their links to it. */
function withoutMaster(names?: readonly NodeId[]): ArbiterNodes {
  const nodes = foundedNodes(names)
  nodes.cut(A)
  nodes.deliver()
  return nodes
}

describe('votes', () => {
  test('[MJ1] a single node decides nothing: it keeps its own vote and answers that the outcome is unknown', () => {
    const nodes = foundedNodes()
    nodes.cut(B)
    const request = nodes.claim(B, REFUSED)
    nodes.advance(3_000)
    expect(nodes.outcomes.get(request)).toMatchObject({ ok: false, code: 'UNREACHABLE' })
    expect(nodes.known(C)).toMatchObject({ epoch: 1, master: A })
  })

  test('[MJ1] a promise is on disk before it is answered, so a restarted node refuses lower ballots', () => {
    const nodes = withoutMaster()
    nodes.claim(B, REFUSED)
    pass(nodes, is('prepare', C))
    const first = nodes.disks.get(C)!.promised!
    expect(first).toMatchObject({ node: B })
    nodes.letters.splice(0)
    nodes.restart(C)
    pass(nodes, is('recall', B))
    pass(nodes, is('memory', C))
    nodes.advance(300)
    const promised = nodes.disks.get(C)!.promised!
    expect(promised.counter).toBeGreaterThanOrEqual(first.counter)
    const lower = { counter: first.counter - 1, node: B }
    nodes.feed(C, { kind: 'message', from: B, message: { m: 'prepare', ballot: lower } })
    expect(nodes.letters.at(-1)).toMatchObject({ to: B, message: { m: 'refused', ballot: lower, promised } })
    const { value } = nodes.disks.get(C)!.accepted!
    nodes.feed(C, { kind: 'message', from: B, message: { m: 'accept', ballot: lower, value, founding: false } })
    expect(nodes.letters.at(-1)).toMatchObject({ to: B, message: { m: 'refused', ballot: lower, promised } })
  })

  test('[MJ1] a ballot is never promised twice, and never in the name of another node', () => {
    const nodes = withoutMaster()
    const ballot = { counter: 900, node: B }
    nodes.feed(C, { kind: 'message', from: B, message: { m: 'prepare', ballot } })
    nodes.feed(C, { kind: 'message', from: B, message: { m: 'prepare', ballot } })
    expect(nodes.letters.map(({ message: { m } }) => m)).toEqual(['promise', 'refused'])
    nodes.letters.splice(0)
    nodes.feed(C, { kind: 'message', from: B, message: { m: 'prepare', ballot: { counter: 901, node: A } } })
    expect(nodes.letters).toEqual([])
    expect(nodes.disks.get(C)!.promised).toEqual(ballot)
  })

  test('[MJ1] a value accepted without a majority is taken over by the next proposal', () => {
    const nodes = foundedNodes()
    nodes.reshape(A, [A, B, C])
    pass(nodes, is('prepare', B))
    pass(nodes, is('promise', A))
    pass(nodes, is('accept', B))
    // The master dies, and no node knows whether its value was decided.
    nodes.letters.splice(0)
    nodes.cut(A)
    const request = nodes.claim(C, REFUSED)
    nodes.deliver()
    // B has accepted it, so it counts, and the claim was based on an older version.
    expect(nodes.outcomes.get(request)).toMatchObject({ ok: false, code: 'STALE_VERSION' })
    expect(nodes.known(C).syncSet).toEqual([A, B, C])
    const again = nodes.claim(C, REFUSED)
    nodes.deliver()
    expect(nodes.outcomes.get(again)).toEqual({ ok: true })
  })

  test('[MJ1] a refusal is based on a decided value, so a proposal in progress is finished first', () => {
    const nodes = foundedNodes()
    nodes.reshape(A, [A, B, C])
    pass(nodes, is('prepare', B))
    pass(nodes, is('promise', A))
    pass(nodes, is('accept', B))
    nodes.letters.splice(0)
    nodes.cut(A)
    nodes.claim(C, REFUSED)
    pass(nodes, is('prepare', B))
    pass(nodes, is('promise', C))
    expect(nodes.letters.map(({ message: { m } }) => m)).toContain('accept')
    nodes.letters.splice(0)
    expect(nodes.outcomes.size).toBe(1)
  })

  test('[MJ1] votes of different ballots are never added up', () => {
    const nodes = foundedNodes([A, B, C, D, E])
    nodes.cut(A)
    nodes.deliver()
    const request = nodes.claim(B, REFUSED)
    pass(nodes, is('prepare'))
    pass(nodes, is('promise'))
    // One of four nodes accepts under the first ballot. Its answer is late.
    pass(nodes, is('accepted', B))
    pass(nodes, is('accept', C))
    const late = nodes.letters.filter(is('accepted', B))
    expect(late).toHaveLength(1)
    nodes.letters.splice(0)
    nodes.feed(B, { kind: 'timer', name: 'proposal' })
    pass(nodes, is('prepare', D))
    pass(nodes, is('prepare', E))
    pass(nodes, is('promise'))
    pass(nodes, is('accepted', B))
    for (const letter of late) nodes.arrive(letter)
    pass(nodes, is('accept', D))
    pass(nodes, is('accepted', B))
    // B and D under the second ballot, C under the first: no majority of five.
    expect(nodes.outcomes.get(request)).toBeUndefined()
    expect(nodes.known(B)).toMatchObject({ epoch: 1 })
    pass(nodes, is('accept', E))
    pass(nodes, is('accepted', B))
    expect(nodes.outcomes.get(request)).toEqual({ ok: true })
    expect([...nodes.proof(B).signers].sort()).toEqual([B, D, E])
  })

  test('[MJ1] the value with the highest ballot is taken over, not the one that most nodes have', () => {
    const nodes = foundedNodes([A, B, C, D, E])
    const basis = nodes.disks.get(C)!.accepted!
    const { value } = basis
    const marked = (version: number) => ({ ...value, registry: { ...value.registry, version: version as never } })
    const older = { counter: basis.ballot.counter + 10, node: C }
    const newer = { counter: basis.ballot.counter + 20, node: D }
    // Neither is decided: C and D accepted the older value, E the newer one.
    for (const to of [C, D]) {
      const message = { m: 'accept', ballot: older, value: marked(90), founding: false } as const
      nodes.feed(to, { kind: 'message', from: C, message })
    }
    nodes.feed(E, {
      kind: 'message',
      from: D,
      message: { m: 'accept', ballot: newer, value: marked(91), founding: false },
    })
    nodes.letters.splice(0)
    nodes.cut(A, B)
    const request = nodes.confirm(C, nodes.known(C))
    nodes.advance(1_000)
    expect(nodes.outcomes.get(request)).toMatchObject({ ok: false, code: 'NOT_CURRENT_MASTER' })
    expect(nodes.known(C).version).toBe(91)
  })

  test('[MJ1] a grant signed by a majority is proven once, and later decisions have the same proof', () => {
    const nodes = foundedNodes()
    const before = nodes.states.get(B)!.decided!.value.proof
    const request = nodes.reshape(A, [A, B, C])
    nodes.deliver()
    expect(nodes.outcomes.get(request)).toEqual({ ok: true })
    expect(nodes.states.get(B)!.decided!.value.proof).toBe(before)
  })

  test('[MJ1] an overtaken round does not give the proof of the decided grant to another grant of that epoch', () => {
    const nodes = withoutMaster()
    nodes.claim(B, REFUSED)
    pass(nodes, is('prepare', C))
    pass(nodes, is('promise', B))
    nodes.letters.splice(0)
    nodes.confirm(C, nodes.known(C))
    pass(nodes, is('prepare', B))
    const late = nodes.letters.splice(0).find(is('promise', C))!
    nodes.cut(B)
    nodes.mend(A)
    nodes.claim(A, { kind: 'own' })
    nodes.advance(100)
    expect(nodes.known(C)).toMatchObject({ epoch: 2, master: A })
    nodes.feed(C, { kind: 'message', from: B, message: late.message })
    expect(nodes.states.get(C)!.proposal).toMatchObject({ value: { registry: { epoch: 2, master: B }, proof: null } })
  })
})

describe('an arbiter node that has lost its disk', () => {
  test('[MJ1] does not vote until all others have reported what they hold', () => {
    const nodes = foundedNodes()
    nodes.cut(C)
    nodes.wipe(B)
    nodes.deliver()
    expect(nodes.states.get(B)!.votingStatus.kind).toBe('asking')
    const request = nodes.confirm(A, nodes.known(A))
    nodes.advance(3_000)
    // Only A has a vote, because B has forgotten its promises.
    expect(nodes.outcomes.get(request)).toMatchObject({ ok: false, code: 'UNREACHABLE' })
    nodes.mend(C)
    nodes.advance(1_000)
    expect(nodes.states.get(B)!.votingStatus.kind).toBe('seated')
    const again = nodes.confirm(A, nodes.known(A))
    nodes.advance(1_000)
    expect(nodes.outcomes.get(again)).toEqual({ ok: true })
  })

  test('[MJ1] promises what any other node has promised, so a ballot that it may have promised before stays valid', () => {
    const nodes = foundedNodes()
    const ballot = { counter: 500, node: C }
    nodes.feed(A, { kind: 'message', from: C, message: { m: 'prepare', ballot } })
    nodes.letters.splice(0)
    nodes.wipe(B)
    nodes.advance(1_000)
    // Its first proposal is above what it has taken over.
    expect(nodes.disks.get(B)!.promised).toEqual({ counter: ballot.counter + 1, node: B })
    expect(nodes.disks.get(B)!.accepted).not.toBeNull()
  })

  test('[MJ1] makes a node that it asks restart its own proposal, because the lost disk may have voted for it', () => {
    const nodes = withoutMasterOfFive()
    const request = nodes.claim(B, REFUSED)
    pass(nodes, is('prepare'))
    pass(nodes, is('promise'))
    pass(nodes, is('accepted', B))
    pass(nodes, is('accept', C))
    pass(nodes, is('accepted', B))
    // C has accepted and said so. Now it loses its disk.
    nodes.letters.splice(0)
    nodes.wipe(C)
    pass(nodes, is('recall', B))
    pass(nodes, is('accept', D))
    expect(nodes.states.get(B)!.proposal).toMatchObject({ kind: 'waiting' })
    expect(nodes.outcomes.get(request)).toBeUndefined()
  })
})

describe('a cluster that is being founded', () => {
  test('[MJ1] has its first value on two disks: if either of them is lost, and then the other, the value still exists', () => {
    const nodes = withoutAcceptance(C)
    const first = nodes.disks.get(A)!.accepted!.value.registry
    for (const lost of [B, A]) {
      nodes.wipe(lost)
      passAll(nodes, ({ message }) => message.m !== 'accept')
      expect(nodes.states.get(lost)!.votingStatus.kind).toBe('seated')
      expect(nodes.disks.get(lost)!.accepted!.value.registry).toEqual(first)
    }
  })

  test('[MJ1] gives a node that was left out the decision of the others', () => {
    const nodes = withoutAcceptance(C)
    nodes.feed(A, { kind: 'timer', name: 'proposal' })
    passAll(nodes, ({ to }) => to !== C)
    expect(nodes.known(A)).toMatchObject({ epoch: 1, master: A })
    expect(nodes.states.get(C)!.votingStatus.kind).toBe('fresh')
    pass(nodes, is('decided', C))
    expect(nodes.states.get(C)!.votingStatus.kind).toBe('seated')
    expect(nodes.disks.get(C)!.accepted).toEqual(nodes.states.get(A)!.decided)
  })

  test('[MJ1] keeps its promises when a disk is lost, although no node has a value yet', () => {
    const nodes = new ArbiterNodes()
    passAll(nodes, ({ message }) => message.m !== 'promise')
    const { promised } = nodes.disks.get(C)!
    expect(promised).toMatchObject({ node: A })
    nodes.letters.splice(0)
    nodes.wipe(C)
    pass(nodes, is('recall'))
    pass(nodes, is('memory', C))
    expect(nodes.states.get(C)!.votingStatus.kind).toBe('fresh')
    expect(nodes.disks.get(C)).toEqual({ promised, accepted: null })
  })
})

/** New nodes: all have promised, and the first value has reached all nodes but this one. */
function withoutAcceptance(node: NodeId): ArbiterNodes {
  const nodes = new ArbiterNodes()
  passAll(nodes, ({ message, to }) => message.m !== 'accept' || to !== node)
  nodes.letters.splice(0)
  expect(nodes.disks.get(node)!.accepted).toBeNull()
  return nodes
}

function passAll(nodes: ArbiterNodes, fits: (letter: Letter) => boolean): void {
  while (pass(nodes, fits) > 0);
}

function withoutMasterOfFive(): ArbiterNodes {
  return withoutMaster([A, B, C, D, E])
}

test('[MJ1] a proposal between distant nodes is not restarted before their answers can have arrived', () => {
  const policy = { ...POLICY, suspectAfterMs: 2_500 }
  const config = { self: registeredNode(B), network: NETWORK, cluster: CLUSTER, founder: A, policy, nodes: [A, B, C] }
  const { value } = foundedNodes().states.get(B)!.decided!
  const seat = { promised: { counter: 3, node: A }, accepted: { ballot: { counter: 3, node: A }, value } }
  const prove = () => 'a.b.c' as Jws
  const at = (ms: number) => ({ now: ms as Instant, wallClock: ms as UnixMs, prove })
  const told = [A, C].reduce(
    (state, from) => {
      const message = { m: 'memory', life: 'life', ...seat } as const
      return arbiterStep(state, { kind: 'message', from, message }, at(0)).state
    },
    startArbiter(config, seat, 'life', 0 as Instant),
  )
  const asked = arbiterStep(told, { kind: 'ask', ask: { kind: 'tick' } }, at(0))
  expect(asked.timers).toEqual([{ name: 'proposal', after: 1_250 }])
  // Within four round trips, a timeout of 250 ms would have ended eight times.
  expect(asked.state.proposal?.until).toBe(5_000)
})
