/** What an arbiter node does after a start before it votes. Its disk may be an older copy, and it cannot tell from the disk itself. */

import type { NodeId } from '@baton/shared/base/ids'
import { valueToShow } from '@baton/shared/core/mastership/arbiter/learner'
import type { Seat } from '@baton/shared/core/mastership/arbiter/types'
import { describe, expect, test } from 'vitest'
import { D } from '../registry/fixture.ts'
import { A, type ArbiterNodes, B, C, foundedNodes, is, pass } from './fixture.ts'

const REFUSED = { kind: 'refused' } as const
const E = 'c1-e' as NodeId

function votingStatus(nodes: ArbiterNodes, node: NodeId): string {
  return nodes.states.get(node)!.votingStatus.kind
}

/** B has taken over from A. `copies` are the disks from before that. */
function afterFailover(names?: readonly NodeId[]) {
  const nodes = foundedNodes(names)
  const copies = new Map<NodeId, Seat>(nodes.disks)
  nodes.cut(A)
  const claimed = nodes.claim(B, REFUSED)
  nodes.advance(500)
  expect(nodes.outcomes.get(claimed)).toEqual({ ok: true })
  return { nodes, copies }
}

/** Expects that all available nodes hold and report the same value. */
function agreeOn(nodes: ArbiterNodes, names: readonly NodeId[], registry: object): void {
  nodes.advance(1_000)
  for (const name of names) nodes.report(name)
  nodes.advance(1_000)
  for (const name of names) expect(nodes.known(name)).toMatchObject(registry)
}

describe('an arbiter node that starts', () => {
  test('[MJ1, RG2] shows its node nothing before it has read from a majority, also if a peer tells it an older decision', () => {
    const { nodes } = afterFailover()
    nodes.cut(C)
    nodes.restart(B)
    nodes.told.splice(0)
    const decided = nodes.states.get(A)!.decided!
    nodes.feed(B, { kind: 'message', from: A, message: { m: 'decided', decided } })
    expect(nodes.known(B)).toMatchObject({ epoch: 1 })
    expect([nodes.told, valueToShow(nodes.states.get(B)!)]).toEqual([[], null])
    nodes.mend(C)
    nodes.advance(1_000)
    const shown = nodes.told.filter(({ node }) => node === B)
    expect(shown[0]?.decided.value.registry).toMatchObject({ epoch: 2 })
  })

  test('[MJ1] does not vote until a majority, including itself, has reported what it holds', () => {
    const nodes = foundedNodes()
    nodes.restart(C)
    nodes.letters.splice(0)
    expect(votingStatus(nodes, C)).toBe('asking')
    const before = nodes.disks.get(C)
    const ballot = { counter: 900, node: B }
    nodes.feed(C, { kind: 'message', from: B, message: { m: 'prepare', ballot } })
    const { value } = before!.accepted!
    nodes.feed(C, { kind: 'message', from: B, message: { m: 'accept', ballot, value, founding: false } })
    expect(nodes.letters.filter(is('promise'))).toEqual([])
    expect(nodes.disks.get(C)).toBe(before)
    nodes.advance(1_000)
    expect(votingStatus(nodes, C)).toBe('seated')
  })

  test('[MJ1] with a seat that was put back takes the newest value that others report, and promises as much as they do', () => {
    const { nodes, copies } = afterFailover()
    nodes.mend(A)
    nodes.advance(1_000)
    const { promised, accepted } = nodes.disks.get(B)!
    nodes.putBack(C, copies.get(C)!)
    nodes.deliver()
    // Its first proposal is above what it has taken over.
    expect(nodes.disks.get(C)).toEqual({ promised: { counter: promised!.counter + 1, node: C }, accepted })
    expect(accepted!.value.registry).toMatchObject({ epoch: 2, master: B })
  })

  test('[MJ1] takes over a value that others have accepted but not decided yet, because its own vote may have decided it', () => {
    const nodes = foundedNodes()
    const copy = nodes.disks.get(C)!
    nodes.cut(A)
    nodes.deliver()
    nodes.claim(B, REFUSED)
    for (const m of ['prepare', 'promise', 'accept'] as const) pass(nodes, is(m))
    const { accepted } = nodes.disks.get(C)!
    expect(accepted).toEqual(nodes.disks.get(B)!.accepted)
    // B does not learn of it.
    nodes.letters.splice(0)
    nodes.putBack(C, copy)
    for (const m of ['recall', 'memory'] as const) pass(nodes, is(m))
    nodes.ring(`${C} recall`)
    expect(nodes.disks.get(C)!.accepted).toEqual(accepted)
  })

  test("[MJ1] waits for the third node when two were put back, because each would take the other's value for the newest", () => {
    const { nodes, copies } = afterFailover()
    nodes.mend(A)
    nodes.advance(1_000)
    for (const node of [A, B]) nodes.disks.set(node, copies.get(node)!)
    nodes.restartTogether(A, B)
    // They hear each other first.
    while (pass(nodes, ({ from, to }) => from !== C && to !== C) > 0);
    for (const node of [A, B]) expect(votingStatus(nodes, node)).toBe('asking')
    nodes.deliver()
    agreeOn(nodes, [A, B, C], { epoch: 2, master: B })
  })

  test('[MJ1] can start together with others that are starting too, whichever minority is missing', () => {
    const { nodes } = afterFailover()
    // All hosts lose power, and that of A does not come back.
    nodes.restartTogether(B, C)
    nodes.advance(1_000)
    const request = nodes.confirm(B, nodes.known(B))
    nodes.advance(1_000)
    expect(nodes.outcomes.get(request)).toEqual({ ok: true })
  })

  test('[MJ1] keeps its promise when it has promised more than another node has accepted', () => {
    const nodes = foundedNodes([A, B, C, D, E])
    nodes.cut(E)
    const { value, ballot: old } = nodes.disks.get(C)!.accepted!
    const [lower, higher] = [
      { counter: old.counter + 10, node: D },
      { counter: old.counter + 20, node: B },
    ]
    nodes.feed(C, { kind: 'message', from: B, message: { m: 'prepare', ballot: higher } })
    nodes.feed(D, { kind: 'message', from: D, message: { m: 'accept', ballot: lower, value, founding: false } })
    nodes.letters.splice(0)
    nodes.restart(C)
    nodes.advance(1_000)
    // With the promise, B learned that C had not accepted under the lower ballot. So C must never accept it.
    expect(nodes.disks.get(C)!.accepted!.ballot).not.toEqual(lower)
    expect(votingStatus(nodes, C)).toBe('seated')
  })

  test("[MJ1] reads another node's values once: later messages of that node change nothing that was decided", () => {
    const { nodes } = afterFailover()
    nodes.mend(A)
    nodes.restart(C)
    nodes.advance(1_000)
    expect(votingStatus(nodes, C)).toBe('seated')
    const before = nodes.disks.get(C)!
    const { life } = nodes.states.get(C)!
    const ballot = { counter: before.promised!.counter + 50, node: B }
    const accepted = { ballot, value: before.accepted!.value }
    nodes.feed(C, { kind: 'message', from: B, message: { m: 'memory', life, promised: ballot, accepted } })
    nodes.advance(1_000)
    expect(nodes.disks.get(C)).toBe(before)
  })

  test('[MJ1] counts as having lost its disk when others know a ballot of its own that it does not have: all of them must answer', () => {
    const { nodes, copies } = afterFailover()
    // B made the last ballots. C has them on its disk, and B's copy does not.
    nodes.putBack(B, copies.get(B)!)
    nodes.advance(5_000)
    expect(votingStatus(nodes, B)).toBe('asking')
    nodes.mend(A)
    nodes.advance(1_000)
    expect(votingStatus(nodes, B)).toBe('seated')
    agreeOn(nodes, [A, B, C], { epoch: 2, master: B })
  })

  test.each([
    ['longer', 9, null],
    ['not as long', 0, { lastClean: { syncSet: [] } }],
  ])(
    '[MJ1] restores its decision to others that lost their memory and restarted without it, when it had voted %s',
    (_, votes, recovery) => {
      const { nodes, copies } = afterFailover()
      nodes.mend(A)
      for (let n = 0; n < votes; n++) {
        nodes.confirm(B, nodes.known(B))
        nodes.advance(100)
      }
      nodes.cut(B)
      for (const node of [A, C]) nodes.disks.set(node, copies.get(node)!)
      nodes.restartTogether(A, C)
      nodes.advance(1_000)
      for (let n = 1; n < 5; n++) {
        const forgot = nodes.pause(A, 100)
        nodes.advance(1_000)
        expect(nodes.outcomes.get(forgot)).toEqual({ ok: true })
      }
      expect(nodes.known(C)).toMatchObject({ epoch: 1, master: A })
      nodes.mend(B)
      agreeOn(nodes, [A, B, C], { epoch: 2, master: B, recovery })
    },
  )

  test('[MJ1, PV2] gets answers from nodes of the previous version, so that an upgrade one by one never lacks a majority', () => {
    const nodes = foundedNodes()
    const asOf6bc14a0 = (node: NodeId) => {
      nodes.restart(node)
      nodes.states.set(node, { ...nodes.states.get(node)!, votingStatus: { kind: 'seated' } })
    }
    for (const node of nodes.names) asOf6bc14a0(node)
    nodes.advance(1_000)
    for (const upgraded of [C, B, A]) {
      nodes.restart(upgraded)
      nodes.deliver()
      expect(votingStatus(nodes, upgraded)).toBe('seated')
      for (const node of nodes.names) nodes.report(node)
      const request = nodes.confirm(A, nodes.known(A))
      nodes.advance(1_000)
      expect(nodes.outcomes.get(request)).toEqual({ ok: true })
    }
  })
})
