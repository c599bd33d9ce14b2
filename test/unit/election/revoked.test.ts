import type { LogIndex, NodeId, Token } from '@baton/shared/base/ids'
import { describe, expect, test } from 'vitest'
import { A, B, C, grantOf, HEARTBEAT, LoneNode, SUSPECT_AFTER, token, viewOf } from './lone-node.ts'

const D = 'd' as NodeId

const revoke = (node: LoneNode, ...nodes: NodeId[]) => node.feed({ kind: 'revoked', nodes })
const preVote = (of: Token = token(1)) =>
  ({ t: 'preVote', token: of, attempt: 7, durableIndex: 100 as LogIndex, lost: false }) as const

function answerTo(node: LoneNode, from: NodeId) {
  node.clear().feed({ kind: 'preVote', from, message: preVote() })
  return node.messages('preVoteAnswer')[0]?.message
}

describe('a revoked peer', () => {
  test('[ID8] gets no pre-vote although no node hears the master, but does with a new key from its owner', () => {
    const node = new LoneNode().following({ syncSet: [A, C] })
    node.feed({ kind: 'linkDown', peer: A })
    expect(answerTo(node, C)).toMatchObject({ granted: true })
    revoke(node, C)
    expect(answerTo(node, C)).toMatchObject({
      granted: false,
      why: 'CERTIFICATE_REVOKED: the key of c is revoked (ID8)',
    })
    revoke(node)
    expect(answerTo(node, C)).toMatchObject({ granted: true })
  })

  test('[ID8, EL3] does not get a pre-vote that was refused while the master was heard', () => {
    const node = new LoneNode().following({ syncSet: [A, C] })
    expect(answerTo(node, C)).toMatchObject({ granted: false, why: 'this node hears the master' })
    revoke(node, C)
    node.clear().feed({ kind: 'linkDown', peer: A })
    expect(node.messages('preVoteAnswer')).toEqual([])
  })

  test('[ID8, EL4] does not delay another candidate', () => {
    const runsAtOnce = (...revoked: NodeId[]) => {
      const node = new LoneNode().following({ syncSet: [A, B, C] })
      node.hear(C, { durableIndex: 200 as LogIndex })
      revoke(node, ...revoked)
      node.killMaster()
      return node.messages('preVote').length > 0
    }
    expect([runsAtOnce(), runsAtOnce(C)]).toEqual([false, true])
  })

  test('[ID8, EL7] is not chosen as successor or next standby', () => {
    const master = new LoneNode().leading([B, C])
    revoke(master, C)
    master.feed({ kind: 'resign', to: null, leaving: false })
    expect(master.role()).toBe('master')
    revoke(master)
    master.feed({ kind: 'resign', to: null, leaving: false })
    expect(master.role()).toBe('resigning')
    const comingOf = (...revoked: NodeId[]) => {
      const node = new LoneNode().following({ syncSet: [A, B] })
      revoke(node, ...revoked)
      node.killMaster()
      node.feed({ kind: 'preVoteAnswer', from: C, message: node.answer(true) })
      return node.claims()[0]?.claim.coming
    }
    expect([comingOf(), comingOf(C)]).toEqual([C, null])
  })

  test('[ID8, RG6] in the sync set does not keep a node from claiming as `lost`', () => {
    const node = new LoneNode({ recoverAfterMs: 2_000 as never }).started()
    for (const peer of [A, C, D]) node.feed({ kind: 'linkUp', peer })
    node.feed({ kind: 'authorityUp' })
    const grant = grantOf(A, 1, { syncSet: [A, D] })
    node.feed({ kind: 'grantSeen', ...grant })
    node.feed({ kind: 'view', view: viewOf(grant) })
    node.hear(A, { role: 'master' })
    node.feed({ kind: 'linkDown', peer: A })
    node.feed({ kind: 'probeResult', peer: A, result: 'refused' })
    const heard = () => node.hear(D)
    node.pass(3_000, heard)
    expect(node.claims()).toEqual([])
    revoke(node, D)
    node.pass(HEARTBEAT, heard)
    node.feed({ kind: 'preVoteAnswer', from: C, message: node.answer(true) })
    node.feed({ kind: 'preVoteAnswer', from: D, message: node.answer(true) })
    expect(node.claims()[0]?.claim.evidence).toMatchObject({ kind: 'lost' })
  })

  test('[ID8, EL5] that gets a grant all the same is followed: its token is on disk, and the old one has ended', () => {
    const node = new LoneNode().leading([B, C])
    revoke(node, C)
    const step = node.feed({ kind: 'grantSeen', ...grantOf(C, 3) })
    expect(step.write).toEqual([{ kind: 'ownToken', own: { token: token(3), node: C } }])
    expect(node.role()).toBe('follower')
    expect(node.of('stepDown')).toMatchObject([{ token: token(2), reason: 'higherToken' }])
    // Its messages as master still count as heard. Otherwise its cluster would take it for dead.
    node.hear(C, { role: 'master', token: token(3) })
    expect(answerAt(node, A, token(3))).toMatchObject({ granted: false, why: 'this node hears the master' })
  })
})

function answerAt(node: LoneNode, from: NodeId, of: Token) {
  node.clear().feed({ kind: 'preVote', from, message: preVote(of) })
  return node.messages('preVoteAnswer')[0]?.message
}

describe('a node that knows its own key to be revoked', () => {
  test('[ID8] never claims: not for a dead master, an order, a plan or a resignation', () => {
    const order = { id: 'order-1', node: A, cause: 'operator', why: 'a test' } as const
    const switchover = { id: 's-1', to: B, by: 'ann', why: 'a test', at: 0, until: 9e9, due: true } as never
    const reasons: readonly ((node: LoneNode) => void)[] = [
      (node) => node.killMaster(),
      (node) => node.feed({ kind: 'view', view: viewOf(grantOf(A, 1), { version: 11 as never, orders: [order] }) }),
      (node) => node.feed({ kind: 'view', view: viewOf(grantOf(A, 1), { version: 11 as never, switchover }) }),
      (node) => node.feed({ kind: 'handover', from: A, token: token(1), to: B, resignation: 'r' as never }),
    ]
    for (const happens of reasons) {
      const well = new LoneNode().following()
      happens(well)
      if (well.role() === 'preVoting') well.feed({ kind: 'preVoteAnswer', from: C, message: well.answer(true) })
      expect(well.claims()).toHaveLength(1)
      const node = new LoneNode().following()
      revoke(node, B)
      happens(node)
      node.pass(2 * SUSPECT_AFTER, () => node.hear(C))
      expect(node.claims()).toEqual([])
      expect(node.messages('preVote')).toEqual([])
    }
  })

  test('[ID8] reports in its heartbeats that it is not electable, and withdraws an open claim', () => {
    const node = new LoneNode().following()
    node.killMaster()
    node.feed({ kind: 'preVoteAnswer', from: C, message: node.answer(true) })
    expect(node.role()).toBe('claiming')
    node.clear()
    revoke(node, B)
    expect(node.role()).toBe('suspecting')
    node.pass(4 * SUSPECT_AFTER, () => node.hear(C))
    expect(node.claims()).toEqual([])
    expect(node.messages('heartbeat').at(-1)?.message).toMatchObject({ electable: false })
  })

  test('[ID8, EL5] still becomes master when its claim was granted, because no other node can under that token', () => {
    const node = new LoneNode().following()
    node.killMaster()
    node.feed({ kind: 'preVoteAnswer', from: C, message: node.answer(true) })
    const { nonce } = node.claims()[0]!.claim
    revoke(node, B)
    node.feed({ kind: 'grantSeen', ...grantOf(B, 2, { nonce }) })
    expect(node.role()).toBe('master')
    expect(node.of('becomeMaster')).toHaveLength(1)
  })

  test('[ID8, RG9] stays master until it is ordered to be replaced, and claims nothing from a restored registry', () => {
    const node = new LoneNode().leading([B, C])
    revoke(node, B)
    node.pass(2_000, () => node.hear(C, { token: token(2) }))
    expect(node.role()).toBe('master')
    const restored = viewOf(grantOf(B, 2, { version: 25 as never }), { generation: 1 as never })
    node.feed({ kind: 'view', view: restored })
    node.pass(2_000, () => node.hear(C, { token: token(2) }))
    expect([node.role(), node.claims()]).toEqual(['master', []])
  })
})
