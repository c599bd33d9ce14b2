import type { LogIndex, NodeId, SiteId, Version } from '@baton/shared/base/ids'
import { type Candidate, successors } from '@baton/shared/core/mastership/succession'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { seedOr } from '../../checks/seed.ts'
import { A, B, C, grantOf, HEARTBEAT, LoneNode, SUSPECT_AFTER, viewOf } from './lone-node.ts'

const index = (value: number) => value as LogIndex

const [HERE, THERE] = ['x' as SiteId, 'y' as SiteId]
const overtakes = (a: Candidate, b: Candidate) => Number(successors([b, a], HERE)[0] === a)
const compareCandidates = (a: Candidate, b: Candidate) => overtakes(b, a) - overtakes(a, b)

function candidate(more: Partial<Candidate>): Candidate {
  return { node: B, inSyncSet: true, durableIndex: index(10), priority: 1, site: HERE, ...more }
}

describe('the order of candidates', () => {
  it.each([
    [
      'sync set before durable index',
      { inSyncSet: true, durableIndex: index(1) },
      { inSyncSet: false, durableIndex: index(9) },
    ],
    ['durable index before priority', { durableIndex: index(9), priority: 1 }, { durableIndex: index(1), priority: 9 }],
    ['priority before site', { priority: 9, site: THERE }, { priority: 1, site: HERE }],
    ['site before node id', { site: HERE, node: C }, { site: THERE, node: A }],
    ['node id last', { node: A }, { node: C }],
  ] as const)('[EL4] %s', (_, first, second) => {
    expect(compareCandidates(candidate(first), candidate(second))).toBeLessThan(0)
    expect(compareCandidates(candidate(second), candidate(first))).toBeGreaterThan(0)
  })

  it('[EL4] is a strict order, so any two nodes agree on which comes first', async () => {
    const one = fc.record({
      node: fc.constantFrom('a', 'b', 'c', 'd').map((name) => name as NodeId),
      inSyncSet: fc.boolean(),
      durableIndex: fc.nat(3).map(index),
      priority: fc.nat(2),
      site: fc.constantFrom(HERE, THERE),
    })
    await fc.assert(
      fc.property(one, one, one, (a, b, c) => {
        expect(Math.sign(compareCandidates(a, b))).toBe(-Math.sign(compareCandidates(b, a)) + 0)
        if (compareCandidates(a, b) < 0 && compareCandidates(b, c) < 0) expect(compareCandidates(a, c)).toBeLessThan(0)
      }),
      { seed: seedOr(1) },
    )
  })
})

describe('a candidate', () => {
  const bars: [string, (node: LoneNode) => void][] = [
    [
      'outside the sync set',
      (node) => node.feed({ kind: 'view', view: viewOf(grantOf(A, 1, { version: 11 as Version, syncSet: [A, C] })) }),
    ],
    [
      'barred',
      (node) => node.feed({ kind: 'view', view: viewOf(grantOf(A, 1, { version: 11 as Version }), { bars: [B] }) }),
    ],
  ]
  it('[SG4] whose engine lacks blocks never claims', () => {
    const node = new LoneNode().following()
    node.feed({ kind: 'logStatus', log: { ...node.state.log, engineBehind: true } })
    node.killMaster()
    node.pass(5_000, () => node.hear(C))
    expect(node.claims()).toEqual([])
  })

  it.each(bars)('[EL4] a node %s never claims', (_, bar) => {
    const node = new LoneNode().following()
    bar(node)
    node.killMaster()
    node.pass(10 * SUSPECT_AFTER)
    expect(node.role()).toBe('suspecting')
    expect(node.claims()).toEqual([])
  })

  it('[EL4] a node with noFailover never claims', () => {
    const node = new LoneNode({ noFailover: true }).following()
    node.pass(HEARTBEAT)
    expect(node.messages('heartbeat').at(-1)?.message).toMatchObject({ electable: false })
    node.feed({ kind: 'linkDown', peer: C })
    node.killMaster()
    node.pass(10 * SUSPECT_AFTER)
    expect(node.claims()).toEqual([])
    expect(node.role()).toBe('suspecting')
  })

  it('[EL6] a node with an incomplete log does not claim until it is complete', () => {
    const node = new LoneNode().following()
    node.feed({ kind: 'logStatus', log: { ...node.state.log, complete: false } })
    node.feed({ kind: 'linkDown', peer: C })
    node.killMaster()
    node.pass(SUSPECT_AFTER)
    expect(node.claims()).toEqual([])
    expect(node.messages('preVote')).toEqual([])
    node.feed({ kind: 'logStatus', log: { ...node.state.log, complete: true } })
    expect(node.claims()).toHaveLength(1)
  })

  it('[EL4] a lower candidate waits one heartbeat for each better one that is reachable, and no longer', () => {
    const node = new LoneNode().following({ syncSet: [A, B, C] })
    node.hear(C, { durableIndex: index(200) })
    node.killMaster()
    expect(node.role()).toBe('suspecting')
    expect(node.last?.timers).toContainEqual({ name: 'candidacy', after: HEARTBEAT })
    node.now += HEARTBEAT
    node.feed({ kind: 'timer', name: 'candidacy' })
    expect(node.role()).toBe('preVoting')
  })

  it.each([
    ['is not electable', { durableIndex: index(200), electable: false }],
    ['is behind', { durableIndex: index(99) }],
  ] as const)('[EL4] does not wait for a node that %s', (_, heartbeat) => {
    const node = new LoneNode().following({ syncSet: [A, B, C] })
    node.hear(C, heartbeat)
    node.killMaster()
    expect(node.role()).toBe('preVoting')
  })

  it('[EL7] the claim names the best electable node outside the sync set as the next standby', () => {
    const node = new LoneNode().following()
    node.killMaster()
    node.feed({ kind: 'preVoteAnswer', from: C, message: node.answer(true) })
    expect(node.claims()[0]?.claim).toMatchObject({ node: B, coming: C, epoch: 2, version: 10, durableIndex: 100 })
  })

  it('[EL7] the claim names no standby when no node is electable', () => {
    const node = new LoneNode().following()
    node.hear(C, { electable: false })
    node.killMaster()
    node.feed({ kind: 'preVoteAnswer', from: C, message: node.answer(true) })
    expect(node.claims()[0]?.claim.coming).toBeNull()
  })
})
