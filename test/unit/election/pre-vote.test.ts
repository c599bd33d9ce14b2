import type { LogIndex } from '@baton/shared/base/ids'
import { describe, expect, it } from 'vitest'
import { A, B, C, grantOf, HEARTBEAT, LoneNode, SUSPECT_AFTER, token } from './lone-node.ts'

const question = (epoch = 1, durableIndex = 100) =>
  ({ t: 'preVote', token: token(epoch), attempt: 7, durableIndex: durableIndex as LogIndex, lost: false }) as const

function answerTo(node: LoneNode, from = C, message: ReturnType<typeof question> = question()) {
  node.clear().feed({ kind: 'preVote', from, message })
  return node.messages('preVoteAnswer')[0]?.message as { granted: boolean; why: string }
}

it('[EL3 EL5] a node sends nothing under a token that it does not have on disk', () => {
  const node = new LoneNode().following()
  expect(answerTo(node, C, question(2))).toBe(undefined)
  expect(node.feed({ kind: 'preVote', from: C, message: question(2) }).rejected).toMatchObject({
    code: 'PEER_UNEXPECTED',
  })
})

describe('asking for a pre-vote', () => {
  it('[EL3] a node does not claim before its peers have answered', () => {
    const node = new LoneNode().following()
    node.killMaster()
    expect(node.messages('preVote').map((send) => send.peer)).toEqual([C])
    expect(node.claims()).toEqual([])
    node.feed({ kind: 'preVoteAnswer', from: C, message: node.answer(true) })
    expect(node.claims()).toHaveLength(1)
  })

  it('[EL3] it does not claim while a peer hears the master, and asks that peer again every heartbeat', () => {
    const node = new LoneNode().following()
    node.killMaster()
    for (let round = 1; round < 20; round += 1) {
      node.feed({ kind: 'preVoteAnswer', from: C, message: node.answer(false, 'the master is heard') })
      node.pass(HEARTBEAT, () => node.hear(C))
      node.feed({ kind: 'timer', name: 'preVote' })
    }
    expect(node.claims()).toEqual([])
    expect(node.messages('preVote')).toHaveLength(20)
  })

  it('[EL3] a round ends in time, although the timer fired slightly early', () => {
    const node = new LoneNode().following()
    node.killMaster()
    node.now += HEARTBEAT - 1
    expect(node.feed({ kind: 'timer', name: 'preVote' }).timers).toEqual([{ name: 'preVote', after: 1 }])
    expect(node.claims()).toEqual([])
    node.now += 1
    node.feed({ kind: 'timer', name: 'preVote' })
    expect(node.claims()).toHaveLength(1)
  })

  it('[EL3] a refusal that is withdrawn in the same round releases the claim at once', () => {
    const node = new LoneNode().following()
    node.killMaster()
    node.feed({ kind: 'preVoteAnswer', from: C, message: node.answer(false, 'the master is heard') })
    node.feed({ kind: 'preVoteAnswer', from: C, message: node.answer(true) })
    expect(node.claims()).toHaveLength(1)
  })

  it('[EL3] a peer that does not answer within a heartbeat counts as unreachable', () => {
    const node = new LoneNode().following()
    node.killMaster()
    node.now += HEARTBEAT
    node.feed({ kind: 'timer', name: 'preVote' })
    expect(node.claims()).toHaveLength(1)
  })

  it('[EL3] without a peer to ask, it claims at once', () => {
    const node = new LoneNode().following()
    node.feed({ kind: 'linkDown', peer: C })
    node.killMaster()
    expect(node.claims()).toHaveLength(1)
  })

  it('[EL3] an answer for another round or token, or from an unknown node, is ignored', () => {
    const node = new LoneNode().following()
    node.killMaster()
    const right = node.answer(true)
    node.feed({ kind: 'preVoteAnswer', from: C, message: { ...right, attempt: right.attempt - 1 } })
    node.feed({ kind: 'preVoteAnswer', from: A, message: right })
    node.feed({ kind: 'preVoteAnswer', from: C, message: { ...right, token: token(2) } })
    expect(node.claims()).toEqual([])
  })
})

describe('answering a pre-vote', () => {
  it('[EL3] refuses while this node hears the master', () => {
    const node = new LoneNode().following({ syncSet: [A, C] })
    expect(answerTo(node)).toMatchObject({ granted: false, why: 'this node hears the master' })
    node.pass(SUSPECT_AFTER + HEARTBEAT)
    expect(answerTo(node)).toMatchObject({ granted: true })
  })

  it('[EL3] refuses as master, and agrees once it reports that it is stalled', () => {
    const node = new LoneNode().leading()
    expect(answerTo(node, C, question(2))).toMatchObject({ granted: false, why: 'this node is the master' })
    const log = { ...node.state.log, cannotHoldSince: (node.now - SUSPECT_AFTER) as never }
    node.feed({ kind: 'logStatus', log })
    node.pass(SUSPECT_AFTER, () => node.hear(C, { token: token(2) }))
    expect(answerTo(node, C, question(2))).toMatchObject({ granted: true })
  })

  it('[EL3] hearing the master ends with the link: the node then agrees at once, and withdraws a refusal', () => {
    const node = new LoneNode().following({ syncSet: [A, C] })
    expect(answerTo(node)).toMatchObject({ granted: false })
    node.clear().feed({ kind: 'linkDown', peer: A })
    expect(node.messages('preVoteAnswer')[0]).toMatchObject({ peer: C, message: { granted: true, attempt: 7 } })
    node.clear().pass(HEARTBEAT)
    expect(node.messages('preVoteAnswer')).toEqual([])
  })

  it('[EL3] a host that still accepts connections counts as heard, so a refusal holds while the reconnect is open', () => {
    const node = new LoneNode().following({ syncSet: [A, C] })
    node.feed({ kind: 'linkDown', peer: A })
    node.feed({ kind: 'probeResult', peer: A, result: 'open' })
    expect(answerTo(node)).toMatchObject({ granted: false })
  })

  it('[NW1] refuses a node with an older token, and sends it the higher grant', () => {
    const node = new LoneNode().following()
    node.feed({ kind: 'grantSeen', ...grantOf(C, 2) })
    expect(answerTo(node, A, question(1))).toMatchObject({ granted: false })
    expect(node.messages('inform')[0]).toMatchObject({ peer: A, message: { credentials: [{ grant: 'grant:2:c' }] } })
  })

  it('[EL4] refuses while this node is a better candidate itself, but only for a limited time', () => {
    const node = new LoneNode().following({ syncSet: [A, B, C] })
    node.killMaster()
    expect(answerTo(node, C, question(1, 99))).toMatchObject({ granted: false, why: 'b is the better candidate (EL4)' })
    expect(answerTo(node, C, question(1, 101))).toMatchObject({ granted: true })
    node.pass(SUSPECT_AFTER + HEARTBEAT, () => node.hear(C, { durableIndex: 99 as LogIndex }))
    expect(answerTo(node, C, question(1, 99))).toMatchObject({ granted: true })
    expect(node.state.config.node).toBe(B)
  })
})
