import { arbiterStep, startArbiter } from '@baton/shared/core/arbiter/machine'
import type { Instant, Jws, NodeId, UnixMs } from '@baton/shared/ids'
import { describe, expect, test } from 'vitest'
import { CLUSTER, D, member, NETWORK } from '../registry/fixture.ts'
import { A, B, C, foundedMembers, is, type Letter, Members, POLICY, pass } from './fixture.ts'

const REFUSED = { kind: 'refused' } as const
const E = 'c1-e' as NodeId

/** A is down, and B and C have just lost their links to it. */
function withoutMaster(names?: readonly NodeId[]): Members {
  const members = foundedMembers(names)
  members.cut(A)
  members.deliver()
  return members
}

describe('votes', () => {
  test('[MJ1] a single node decides nothing: it keeps its own vote and answers that the outcome is unknown', () => {
    const members = foundedMembers()
    members.cut(B)
    const request = members.claim(B, REFUSED)
    members.advance(3_000)
    expect(members.outcomes.get(request)).toMatchObject({ ok: false, code: 'UNREACHABLE' })
    expect(members.known(C)).toMatchObject({ epoch: 1, master: A })
  })

  test('[MJ1] a promise is on disk before it is answered, so a restarted node refuses lower ballots', () => {
    const members = withoutMaster()
    members.claim(B, REFUSED)
    pass(members, is('prepare', C))
    const first = members.disks.get(C)!.promised!
    expect(first).toMatchObject({ node: B })
    members.letters.splice(0)
    members.restart(C)
    pass(members, is('recall', B))
    pass(members, is('memory', C))
    members.advance(300)
    const promised = members.disks.get(C)!.promised!
    expect(promised.counter).toBeGreaterThanOrEqual(first.counter)
    const lower = { counter: first.counter - 1, node: B }
    members.feed(C, { kind: 'message', from: B, message: { m: 'prepare', ballot: lower } })
    expect(members.letters.at(-1)).toMatchObject({ to: B, message: { m: 'refused', ballot: lower, promised } })
    const { value } = members.disks.get(C)!.accepted!
    members.feed(C, { kind: 'message', from: B, message: { m: 'accept', ballot: lower, value, founding: false } })
    expect(members.letters.at(-1)).toMatchObject({ to: B, message: { m: 'refused', ballot: lower, promised } })
  })

  test('[MJ1] a ballot is never promised twice, and never in the name of another node', () => {
    const members = withoutMaster()
    const ballot = { counter: 900, node: B }
    members.feed(C, { kind: 'message', from: B, message: { m: 'prepare', ballot } })
    members.feed(C, { kind: 'message', from: B, message: { m: 'prepare', ballot } })
    expect(members.letters.map(({ message: { m } }) => m)).toEqual(['promise', 'refused'])
    members.letters.splice(0)
    members.feed(C, { kind: 'message', from: B, message: { m: 'prepare', ballot: { counter: 901, node: A } } })
    expect(members.letters).toEqual([])
    expect(members.disks.get(C)!.promised).toEqual(ballot)
  })

  test('[MJ1] a value accepted without a majority is taken over by the next proposal', () => {
    const members = foundedMembers()
    members.reshape(A, [A, B, C])
    pass(members, is('prepare', B))
    pass(members, is('promise', A))
    pass(members, is('accept', B))
    // The master dies, and no node knows whether its value was decided.
    members.letters.splice(0)
    members.cut(A)
    const request = members.claim(C, REFUSED)
    members.deliver()
    // B has accepted it, so it counts, and the claim was based on an older version.
    expect(members.outcomes.get(request)).toMatchObject({ ok: false, code: 'STALE_VERSION' })
    expect(members.known(C).syncSet).toEqual([A, B, C])
    const again = members.claim(C, REFUSED)
    members.deliver()
    expect(members.outcomes.get(again)).toEqual({ ok: true })
  })

  test('[MJ1] a refusal is based on a decided value, so a proposal in progress is finished first', () => {
    const members = foundedMembers()
    members.reshape(A, [A, B, C])
    pass(members, is('prepare', B))
    pass(members, is('promise', A))
    pass(members, is('accept', B))
    members.letters.splice(0)
    members.cut(A)
    members.claim(C, REFUSED)
    pass(members, is('prepare', B))
    pass(members, is('promise', C))
    expect(members.letters.map(({ message: { m } }) => m)).toContain('accept')
    members.letters.splice(0)
    expect(members.outcomes.size).toBe(1)
  })

  test('[MJ1] votes of different ballots are never added up', () => {
    const members = foundedMembers([A, B, C, D, E])
    members.cut(A)
    members.deliver()
    const request = members.claim(B, REFUSED)
    pass(members, is('prepare'))
    pass(members, is('promise'))
    // One of four nodes accepts under the first ballot. Its answer is late.
    pass(members, is('accepted', B))
    pass(members, is('accept', C))
    const late = members.letters.filter(is('accepted', B))
    expect(late).toHaveLength(1)
    members.letters.splice(0)
    members.feed(B, { kind: 'timer', name: 'proposal' })
    pass(members, is('prepare', D))
    pass(members, is('prepare', E))
    pass(members, is('promise'))
    pass(members, is('accepted', B))
    for (const letter of late) members.arrive(letter)
    pass(members, is('accept', D))
    pass(members, is('accepted', B))
    // B and D under the second ballot, C under the first: no majority of five.
    expect(members.outcomes.get(request)).toBeUndefined()
    expect(members.known(B)).toMatchObject({ epoch: 1 })
    pass(members, is('accept', E))
    pass(members, is('accepted', B))
    expect(members.outcomes.get(request)).toEqual({ ok: true })
    expect([...members.proof(B).signers].sort()).toEqual([B, D, E])
  })

  test('[MJ1] the value with the highest ballot is taken over, not the one that most nodes have', () => {
    const members = foundedMembers([A, B, C, D, E])
    const basis = members.disks.get(C)!.accepted!
    const { value } = basis
    const marked = (version: number) => ({ ...value, registry: { ...value.registry, version: version as never } })
    const older = { counter: basis.ballot.counter + 10, node: C }
    const newer = { counter: basis.ballot.counter + 20, node: D }
    // Neither is decided: C and D accepted the older value, E the newer one.
    for (const to of [C, D]) {
      const message = { m: 'accept', ballot: older, value: marked(90), founding: false } as const
      members.feed(to, { kind: 'message', from: C, message })
    }
    members.feed(E, {
      kind: 'message',
      from: D,
      message: { m: 'accept', ballot: newer, value: marked(91), founding: false },
    })
    members.letters.splice(0)
    members.cut(A, B)
    const request = members.confirm(C, members.known(C))
    members.advance(1_000)
    expect(members.outcomes.get(request)).toMatchObject({ ok: false, code: 'NOT_CURRENT_MASTER' })
    expect(members.known(C).version).toBe(91)
  })

  test('[MJ1] a grant signed by a majority is proven once, and later decisions have the same proof', () => {
    const members = foundedMembers()
    const before = members.states.get(B)!.decided!.value.proof
    const request = members.reshape(A, [A, B, C])
    members.deliver()
    expect(members.outcomes.get(request)).toEqual({ ok: true })
    expect(members.states.get(B)!.decided!.value.proof).toBe(before)
  })
})

describe('an arbiter node that has lost its disk', () => {
  test('[MJ1] does not vote until all others have reported what they hold', () => {
    const members = foundedMembers()
    members.cut(C)
    members.wipe(B)
    members.deliver()
    expect(members.states.get(B)!.standing.kind).toBe('asking')
    const request = members.confirm(A, members.known(A))
    members.advance(3_000)
    // Only A has a vote, because B has forgotten its promises.
    expect(members.outcomes.get(request)).toMatchObject({ ok: false, code: 'UNREACHABLE' })
    members.mend(C)
    members.advance(1_000)
    expect(members.states.get(B)!.standing.kind).toBe('seated')
    const again = members.confirm(A, members.known(A))
    members.advance(1_000)
    expect(members.outcomes.get(again)).toEqual({ ok: true })
  })

  test('[MJ1] promises what any other node has promised, so a ballot that it may have promised before stays valid', () => {
    const members = foundedMembers()
    const ballot = { counter: 500, node: C }
    members.feed(A, { kind: 'message', from: C, message: { m: 'prepare', ballot } })
    members.letters.splice(0)
    members.wipe(B)
    members.advance(1_000)
    expect(members.disks.get(B)!.promised).toEqual(ballot)
    expect(members.disks.get(B)!.accepted).not.toBeNull()
  })

  test('[MJ1] makes a node that it asks restart its own proposal, because the lost disk may have voted for it', () => {
    const members = withoutMasterOfFive()
    const request = members.claim(B, REFUSED)
    pass(members, is('prepare'))
    pass(members, is('promise'))
    pass(members, is('accepted', B))
    pass(members, is('accept', C))
    pass(members, is('accepted', B))
    // C has accepted and said so. Now it loses its disk.
    members.letters.splice(0)
    members.wipe(C)
    pass(members, is('recall', B))
    pass(members, is('accept', D))
    expect(members.states.get(B)!.proposal).toMatchObject({ kind: 'waiting' })
    expect(members.outcomes.get(request)).toBeUndefined()
  })
})

describe('a cluster that is being founded', () => {
  test('[MJ1] has its first value on two disks: if either of them is lost, and then the other, the value still exists', () => {
    const members = withoutAcceptance(C)
    const first = members.disks.get(A)!.accepted!.value.registry
    for (const lost of [B, A]) {
      members.wipe(lost)
      passAll(members, ({ message }) => message.m !== 'accept')
      expect(members.states.get(lost)!.standing.kind).toBe('seated')
      expect(members.disks.get(lost)!.accepted!.value.registry).toEqual(first)
    }
  })

  test('[MJ1] gives a node that was left out the decision of the others', () => {
    const members = withoutAcceptance(C)
    members.feed(A, { kind: 'timer', name: 'proposal' })
    passAll(members, ({ to }) => to !== C)
    expect(members.known(A)).toMatchObject({ epoch: 1, master: A })
    expect(members.states.get(C)!.standing.kind).toBe('fresh')
    pass(members, is('decided', C))
    expect(members.states.get(C)!.standing.kind).toBe('seated')
    expect(members.disks.get(C)!.accepted).toEqual(members.states.get(A)!.decided)
  })

  test('[MJ1] keeps its promises when a disk is lost, although no node has a value yet', () => {
    const members = new Members()
    passAll(members, ({ message }) => message.m !== 'promise')
    const { promised } = members.disks.get(C)!
    expect(promised).toMatchObject({ node: A })
    members.letters.splice(0)
    members.wipe(C)
    pass(members, is('recall'))
    pass(members, is('memory', C))
    expect(members.states.get(C)!.standing.kind).toBe('fresh')
    expect(members.disks.get(C)).toEqual({ promised, accepted: null })
  })
})

/** New nodes: all have promised, and the first value has reached all nodes but this one. */
function withoutAcceptance(node: NodeId): Members {
  const members = new Members()
  passAll(members, ({ message, to }) => message.m !== 'accept' || to !== node)
  members.letters.splice(0)
  expect(members.disks.get(node)!.accepted).toBeNull()
  return members
}

function passAll(members: Members, fits: (letter: Letter) => boolean): void {
  while (pass(members, fits) > 0);
}

function withoutMasterOfFive(): Members {
  return withoutMaster([A, B, C, D, E])
}

test('[MJ1] a proposal between distant nodes is not restarted before their answers can have arrived', () => {
  const policy = { ...POLICY, suspectAfterMs: 2_500 }
  const config = { member: member(B), network: NETWORK, cluster: CLUSTER, founder: A, policy, members: [A, B, C] }
  const { value } = foundedMembers().states.get(B)!.decided!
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
