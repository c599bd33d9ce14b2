/** What an arbiter node does after a start before it votes. Its disk may be an older copy, and it cannot tell from the disk itself. */
import type { Seat } from '@baton/shared/core/arbiter/types'
import type { NodeId } from '@baton/shared/ids'
import { describe, expect, test } from 'vitest'
import { D } from '../registry/fixture.ts'
import { A, B, C, foundedMembers, is, type Members, pass } from './fixture.ts'

const REFUSED = { kind: 'refused' } as const
const E = 'c1-e' as NodeId

function standing(members: Members, node: NodeId): string {
  return members.states.get(node)!.standing.kind
}

/** B has taken over from A. `copies` are the disks from before that. */
function afterFailover(names?: readonly NodeId[]) {
  const members = foundedMembers(names)
  const copies = new Map<NodeId, Seat>(members.disks)
  members.cut(A)
  const claimed = members.claim(B, REFUSED)
  members.advance(500)
  expect(members.outcomes.get(claimed)).toEqual({ ok: true })
  return { members, copies }
}

/** Expects that all available nodes hold and report the same value. */
function agreeOn(members: Members, names: readonly NodeId[], registry: object): void {
  members.advance(1_000)
  for (const name of names) members.report(name)
  members.advance(1_000)
  for (const name of names) expect(members.known(name)).toMatchObject(registry)
}

describe('an arbiter node that starts', () => {
  test('[MJ1] does not vote until a majority, including itself, has reported what it holds', () => {
    const members = foundedMembers()
    members.restart(C)
    members.letters.splice(0)
    expect(standing(members, C)).toBe('asking')
    const before = members.disks.get(C)
    const ballot = { counter: 900, node: B }
    members.feed(C, { kind: 'message', from: B, message: { m: 'prepare', ballot } })
    const { value } = before!.accepted!
    members.feed(C, { kind: 'message', from: B, message: { m: 'accept', ballot, value, founding: false } })
    expect(members.letters.filter(is('promise'))).toEqual([])
    expect(members.disks.get(C)).toBe(before)
    members.advance(1_000)
    expect(standing(members, C)).toBe('seated')
  })

  test('[MJ1] with a seat that was put back takes the newest value that others report, and promises as much as they do', () => {
    const { members, copies } = afterFailover()
    members.mend(A)
    members.advance(1_000)
    const { promised, accepted } = members.disks.get(B)!
    members.putBack(C, copies.get(C)!)
    members.deliver()
    expect(members.disks.get(C)).toEqual({ promised, accepted })
    expect(accepted!.value.registry).toMatchObject({ epoch: 2, master: B })
  })

  test('[MJ1] takes over a value that others have accepted but not decided yet, because its own vote may have decided it', () => {
    const members = foundedMembers()
    const copy = members.disks.get(C)!
    members.cut(A)
    members.deliver()
    members.claim(B, REFUSED)
    for (const m of ['prepare', 'promise', 'accept'] as const) pass(members, is(m))
    const { accepted } = members.disks.get(C)!
    expect(accepted).toEqual(members.disks.get(B)!.accepted)
    // B does not learn of it.
    members.letters.splice(0)
    members.putBack(C, copy)
    for (const m of ['recall', 'memory'] as const) pass(members, is(m))
    members.ring(`${C} recall`)
    expect(members.disks.get(C)!.accepted).toEqual(accepted)
  })

  test("[MJ1] waits for the third node when two were put back, because each would take the other's value for the newest", () => {
    const { members, copies } = afterFailover()
    members.mend(A)
    members.advance(1_000)
    for (const node of [A, B]) members.disks.set(node, copies.get(node)!)
    members.restartTogether(A, B)
    // They hear each other first.
    while (pass(members, ({ from, to }) => from !== C && to !== C) > 0);
    for (const node of [A, B]) expect(standing(members, node)).toBe('asking')
    members.deliver()
    agreeOn(members, [A, B, C], { epoch: 2, master: B })
  })

  test('[MJ1] can start together with others that are starting too, whichever minority is missing', () => {
    const { members } = afterFailover()
    // All hosts lose power, and that of A does not come back.
    members.restartTogether(B, C)
    members.advance(1_000)
    const request = members.confirm(B, members.known(B))
    members.advance(1_000)
    expect(members.outcomes.get(request)).toEqual({ ok: true })
  })

  test('[MJ1] keeps its promise when it has promised more than another node has accepted', () => {
    const members = foundedMembers([A, B, C, D, E])
    members.cut(E)
    const { value, ballot: old } = members.disks.get(C)!.accepted!
    const [lower, higher] = [
      { counter: old.counter + 10, node: D },
      { counter: old.counter + 20, node: B },
    ]
    members.feed(C, { kind: 'message', from: B, message: { m: 'prepare', ballot: higher } })
    members.feed(D, { kind: 'message', from: D, message: { m: 'accept', ballot: lower, value, founding: false } })
    members.letters.splice(0)
    members.restart(C)
    members.advance(1_000)
    // With the promise, B learned that C had not accepted under the lower ballot. So C must never accept it.
    expect(members.disks.get(C)!.accepted!.ballot).not.toEqual(lower)
    expect(standing(members, C)).toBe('seated')
  })

  test("[MJ1] reads another node's values once: later messages of that node change nothing that was decided", () => {
    const { members } = afterFailover()
    members.mend(A)
    members.restart(C)
    members.advance(1_000)
    expect(standing(members, C)).toBe('seated')
    const before = members.disks.get(C)!
    const { life } = members.states.get(C)!
    const ballot = { counter: before.promised!.counter + 50, node: B }
    const accepted = { ballot, value: before.accepted!.value }
    members.feed(C, { kind: 'message', from: B, message: { m: 'memory', life, promised: ballot, accepted } })
    members.advance(1_000)
    expect(members.disks.get(C)).toBe(before)
  })

  test('[MJ1] counts as having lost its disk when others know a ballot of its own that it does not have: all of them must answer', () => {
    const { members, copies } = afterFailover()
    // B made the last ballots. C has them on its disk, and B's copy does not.
    members.putBack(B, copies.get(B)!)
    members.advance(5_000)
    expect(standing(members, B)).toBe('asking')
    members.mend(A)
    members.advance(1_000)
    expect(standing(members, B)).toBe('seated')
    agreeOn(members, [A, B, C], { epoch: 2, master: B })
  })

  test.each([
    ['longer', 9, null],
    ['not as long', 0, { lastClean: { syncSet: [] } }],
  ])(
    '[MJ1] restores its decision to others that lost their memory and restarted without it, when it had voted %s',
    (_, votes, recovery) => {
      const { members, copies } = afterFailover()
      members.mend(A)
      for (let n = 0; n < votes; n++) {
        members.confirm(B, members.known(B))
        members.advance(100)
      }
      members.cut(B)
      for (const node of [A, C]) members.disks.set(node, copies.get(node)!)
      members.restartTogether(A, C)
      members.advance(1_000)
      for (let n = 1; n < 5; n++) {
        const forgot = members.pause(A, 100)
        members.advance(1_000)
        expect(members.outcomes.get(forgot)).toEqual({ ok: true })
      }
      expect(members.known(C)).toMatchObject({ epoch: 1, master: A })
      members.mend(B)
      agreeOn(members, [A, B, C], { epoch: 2, master: B, recovery })
    },
  )

  test('[MJ1, PV2] gets answers from nodes of the previous version, so that an upgrade one by one never lacks a majority', () => {
    const members = foundedMembers()
    const asOf6bc14a0 = (node: NodeId) => {
      members.restart(node)
      members.states.set(node, { ...members.states.get(node)!, standing: { kind: 'seated' } })
    }
    for (const node of members.names) asOf6bc14a0(node)
    members.advance(1_000)
    for (const upgraded of [C, B, A]) {
      members.restart(upgraded)
      members.deliver()
      expect(standing(members, upgraded)).toBe('seated')
      for (const node of members.names) members.report(node)
      const request = members.confirm(A, members.known(A))
      members.advance(1_000)
      expect(members.outcomes.get(request)).toEqual({ ok: true })
    }
  })
})
