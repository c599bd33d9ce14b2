/** RG6 from the view of a node whose own log has lost entries that the sync set held. */
import type { LogIndex } from '@baton/shared/base/ids'
import { describe, expect, test } from 'vitest'
import { A, B, C, grantOf, HEARTBEAT, LoneNode, viewOf } from './lone-node.ts'

const RECOVER_AFTER = 30_000

/** Node `b` has an empty disk, and learns from others which node is master. */
function emptied(master = A, syncSet = [A, B]): LoneNode {
  const node = new LoneNode()
  node.started()
  for (const peer of [A, C]) node.feed({ kind: 'linkUp', peer })
  node.feed({ kind: 'authorityUp' })
  node.feed({ kind: 'logStatus', log: { ...node.state.log, durableIndex: 0 as LogIndex, complete: false } })
  const grant = grantOf(master, 1, { syncSet })
  node.feed({ kind: 'grantSeen', ...grant })
  node.feed({ kind: 'view', view: viewOf(grant) })
  return node.clear()
}

/** The other nodes are running, but have lost their logs as well. */
const allEmpty = (node: LoneNode) => () => {
  for (const peer of [A, C]) node.hear(peer, { electable: false })
}

/** Whether the node claims as `lost`, by a pre-vote, or directly when there are no peers. */
function asksAsLost(node: LoneNode): boolean {
  const asks = node.messages('preVote').some(({ message }) => message.t === 'preVote' && message.lost)
  return asks || node.claims().some(({ claim }) => claim.evidence.kind === 'lost')
}

describe('a node that has lost its log', () => {
  test.each([
    ['as a standby', A, [A, B]],
    ['as the master that the registry names', B, [B]],
    ['outside the sync set', A, [A]],
  ] as const)(
    '[RG6 EL6] claims as `lost` when it has heard no node with a complete log for recoverAfter: %s',
    (_, master, syncSet) => {
      const node = emptied(master, [...syncSet])
      node.pass(RECOVER_AFTER - HEARTBEAT, allEmpty(node))
      expect(asksAsLost(node)).toBe(false)
      expect(node.claims()).toEqual([])
      node.pass(3 * HEARTBEAT, allEmpty(node))
      expect(asksAsLost(node)).toBe(true)
      for (const from of [A, C]) node.feed({ kind: 'preVoteAnswer', from, message: node.answer(true) })
      expect(node.claims()[0]?.claim).toMatchObject({ epoch: 2, evidence: { kind: 'lost' } })
    },
  )

  test.each([A, C])('[RG6] waits for a node with a complete log, in the sync set or not: %s', (whole) => {
    const node = emptied()
    node.pass(2 * RECOVER_AFTER, () => {
      for (const peer of [A, C]) node.hear(peer, { electable: peer === whole })
    })
    expect(asksAsLost(node)).toBe(false)
    node.feed({ kind: 'linkDown', peer: whole })
    const other = () => node.hear(whole === A ? C : A, { electable: false })
    node.pass(RECOVER_AFTER - HEARTBEAT, other)
    expect(asksAsLost(node)).toBe(false)
    node.pass(3 * HEARTBEAT, other)
    expect(asksAsLost(node)).toBe(true)
  })

  test('[RG6 GU5] does not claim before it has executed the chain', () => {
    const node = emptied()
    node.feed({ kind: 'logStatus', log: { ...node.state.log, lags: true } })
    node.pass(2 * RECOVER_AFTER, allEmpty(node))
    expect(asksAsLost(node)).toBe(false)
    const { lags: _, ...log } = node.state.log
    node.feed({ kind: 'logStatus', log })
    expect(asksAsLost(node)).toBe(true)
  })

  test('[RG6 RG9] does not wait because of an order against a master that it cannot replace cleanly', () => {
    const node = emptied()
    const order = { id: 'order-1', node: A, cause: 'operator', why: 'maintenance' } as const
    const grant = grantOf(A, 1, { version: 11 as never })
    node.feed({ kind: 'view', view: viewOf(grant, { orders: [order], bars: [A] }) })
    node.pass(RECOVER_AFTER + 2 * HEARTBEAT, allEmpty(node))
    expect(asksAsLost(node)).toBe(true)
  })

  test('[EL6] does not become master by a clean grant and continues to claim; by a recovering grant it does', () => {
    const node = emptied()
    node.pass(RECOVER_AFTER + 2 * HEARTBEAT, allEmpty(node))
    for (const from of [A, C]) node.feed({ kind: 'preVoteAnswer', from, message: node.answer(true) })
    const { nonce } = node.claims()[0]!.claim
    const grant = grantOf(B, 2, { nonce, syncSet: [B] })
    const recovering = new LoneNode()
    recovering.state = node.state
    recovering.now = node.now
    node.feed({ kind: 'grantSeen', ...grant })
    expect(node.of('becomeMaster')).toEqual([])
    expect(node.role()).toBe('suspecting')
    const { mastership } = grant
    recovering.feed({ kind: 'grantSeen', ...grant, mastership: { ...mastership, recovering: true } })
    expect(recovering.of('becomeMaster')).toHaveLength(1)
  })
})

test('[RG6 EL6] a standby with a shorter log than the authority has seen claims as `lost` when no other node has a complete one', () => {
  const node = new LoneNode().following()
  node.killMaster()
  node.feed({ kind: 'preVoteAnswer', from: C, message: node.answer(true) })
  const { request } = node.claims()[0]!
  const why = 'its log ends at 100, but it has acknowledged 200 in this epoch'
  const outcome = { ok: false, code: 'NOT_ELECTABLE', why, retryAfterMs: null, state: null } as const
  node.clear().feed({ kind: 'claimReply', request, outcome })
  const empty = () => node.hear(C, { electable: false })
  node.pass(RECOVER_AFTER - 1_000, empty)
  expect(node.claims()).toEqual([])
  node.pass(2_000, empty)
  expect(asksAsLost(node)).toBe(true)
})

test('[RG2 RG6] a returning master that gives up its log after `recoverAfter` alone claims a recovery at once', () => {
  const node = new LoneNode().leading()
  for (const peer of [A, C]) node.feed({ kind: 'linkDown', peer })
  const answers = () =>
    node.feed({ kind: 'heardByAuthority', report: node.state.counters.report - 1, version: 1 as never })
  node.pass(RECOVER_AFTER + HEARTBEAT, answers)
  expect(node.role()).toBe('master')
  node.feed({ kind: 'logLost' })
  expect(node.claims().at(-1)?.claim).toMatchObject({ evidence: { kind: 'lost' } })
})
