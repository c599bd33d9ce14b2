import { describe, expect, it } from 'vitest'
import { A, B, C, HEARTBEAT, LoneNode, SUSPECT_AFTER, token } from './lone-node.ts'

describe('stalls of this node', () => {
  it('[EL2] a master that was stalled does not resign, because it works again', () => {
    const node = new LoneNode().leading()
    node.feed({ kind: 'stalled', ms: SUSPECT_AFTER + 1 })
    expect([node.of('sealGuard'), node.role()]).toEqual([[], 'master'])
    expect(node.of('confirm')[0]?.message).toMatchObject({ t: 'confirm', token: token(2) })
  })

  it("[EL2] a stall is noticed by the node's own late tick, whatever input comes first afterwards", () => {
    const node = new LoneNode().leading()
    node.now += SUSPECT_AFTER + HEARTBEAT + 1
    node.feed({
      kind: 'preVote',
      from: C,
      message: { t: 'preVote', token: token(2), attempt: 1, durableIndex: 100 as never, lost: false },
    })
    expect(node.messages('preVoteAnswer')[0]?.message).toMatchObject({ granted: true })
  })

  it('[EL11] a standby that is late reads what has waited before it finds its master silent', () => {
    const node = new LoneNode().following().pass(2 * HEARTBEAT)
    node.now += SUSPECT_AFTER - HEARTBEAT
    node.hear(C)
    node.feed({ kind: 'timer', name: 'tick' })
    expect(node.messages('preVote')).toEqual([])
    node.pass(HEARTBEAT)
    expect(node.role()).toBe('preVoting')
  })

  it('[EL11] a standby whose ticks are all late suspects a silent master one tick later', () => {
    const node = new LoneNode().following()
    const roles = [1, 2, 3, 4].map(() => {
      node.now += 4 * HEARTBEAT
      node.feed({ kind: 'timer', name: 'tick' })
      return node.role()
    })
    expect(roles).toEqual(['follower', 'follower', 'follower', 'preVoting'])
  })

  it('[EL2] a shorter stall changes nothing', () => {
    const node = new LoneNode().leading()
    node.feed({ kind: 'stalled', ms: SUSPECT_AFTER - 1 })
    expect(node.role()).toBe('master')
  })

  it.each([
    ['the authority is unreachable', (node: LoneNode) => node.feed({ kind: 'authorityDown' })],
    ['the standby is unreachable', (node: LoneNode) => node.feed({ kind: 'linkDown', peer: C })],
    ['the standby is not electable', (node: LoneNode) => node.hear(C, { token: token(2), electable: false })],
  ] as const)('[EL2] continues after it has checked for a higher token, when %s', (_, prevent) => {
    const node = new LoneNode().leading()
    prevent(node)
    node.clear().feed({ kind: 'stalled', ms: SUSPECT_AFTER + 1 })
    expect(node.role()).toBe('master')
    const preVote = { t: 'preVote', token: token(2), attempt: 1, durableIndex: 100 as never, lost: false } as const
    node.feed({ kind: 'preVote', from: A, message: preVote })
    expect(node.messages('preVoteAnswer').at(-1)?.message).toMatchObject({ granted: true })
    // A standby message with this master's token ends the doubt, if it came late enough not to have waited in a buffer.
    node.feed({ kind: 'linkUp', peer: C })
    node.pass(HEARTBEAT, () => node.hear(C, { token: token(2) }))
    node.feed({ kind: 'preVote', from: A, message: preVote })
    expect(node.messages('preVoteAnswer').at(-1)?.message).toMatchObject({ granted: false })
  })

  it('[EL2] asks the authority when no other node can answer', () => {
    const node = new LoneNode().leading()
    node.feed({ kind: 'linkDown', peer: C })
    node.clear().feed({ kind: 'stalled', ms: SUSPECT_AFTER + 1 })
    expect(node.of('confirm')[0]?.message).toMatchObject({ t: 'confirm', token: token(2) })
  })

  it('[EL2] a follower does not count a silence during which it was stalled itself', () => {
    const node = new LoneNode().following()
    node.now += 3_000
    node.feed({ kind: 'timer', name: 'tick' })
    expect(node.role()).toBe('follower')
    node.pass(SUSPECT_AFTER)
    expect(node.role()).not.toBe('follower')
    expect(node.state.config.node).toBe(B)
  })
})
