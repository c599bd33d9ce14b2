import { describe, expect, it } from 'vitest'
import { A, B, C, HEARTBEAT, LoneNode, SUSPECT_AFTER, token } from './lone-node.ts'

describe('suspicion of the master', () => {
  it("[EL1] probes the master's host as soon as the link to it closes", () => {
    const node = new LoneNode().following()
    node.feed({ kind: 'linkDown', peer: A })
    expect(node.of('probe')).toEqual([{ kind: 'probe', peer: A }])
    expect(node.role()).toBe('follower')
  })

  it('[EL1] a closed link together with a refused reconnect causes suspicion at once', () => {
    const node = new LoneNode().following()
    node.killMaster()
    expect(node.state.role).toMatchObject({ kind: 'preVoting', why: { kind: 'refused' } })
  })

  it.each(['open', 'timeout'] as const)(
    '[EL1] a reconnect with result "%s" causes no suspicion, and is repeated',
    (result) => {
      const node = new LoneNode().following()
      node.feed({ kind: 'linkDown', peer: A })
      node.feed({ kind: 'probeResult', peer: A, result })
      expect(node.role()).toBe('follower')
      node.clear().pass(HEARTBEAT)
      expect(node.of('probe')).toHaveLength(1)
    },
  )

  it('[EL1] silence causes suspicion after suspectAfter and not earlier', () => {
    const node = new LoneNode().following()
    node.pass(SUSPECT_AFTER - 1)
    expect(node.role()).toBe('follower')
    node.pass(1)
    expect(node.state.role).toMatchObject({ kind: 'preVoting', why: { kind: 'silence' } })
  })

  it.each([
    ['stalled', { role: 'master', stalled: true }],
    ['at a lower token', { role: 'master', token: token(0) }],
    ['as follower', { role: 'follower' }],
  ] as const)('[RG3] a master heard %s does not count as heard', (_, heartbeat) => {
    const node = new LoneNode().following()
    node.pass(SUSPECT_AFTER, () => node.hear(A, heartbeat))
    expect(node.role()).not.toBe('follower')
  })

  it('[EL1] suspicion ends when the master is heard again', () => {
    const node = new LoneNode().following()
    node.pass(SUSPECT_AFTER)
    node.hear(A, { role: 'master' })
    expect(node.role()).toBe('follower')
  })

  it('[EL1] a link that was never up in this process does not count as a refused reconnect', () => {
    const node = new LoneNode().started({ own: { token: token(1), node: A } })
    node.feed({ kind: 'linkUp', peer: C })
    node.pass(SUSPECT_AFTER - 1)
    expect(node.of('probe')).toEqual([])
    expect(node.role()).toBe('follower')
  })

  it('[EL1] the closed link of another node says nothing about the master', () => {
    const node = new LoneNode().following()
    node.feed({ kind: 'linkDown', peer: C })
    expect(node.of('probe')).toEqual([])
    expect(
      node.feed({ kind: 'heartbeat', from: C, message: node.messages('heartbeat')[0]?.message as never }).rejected,
    ).toMatchObject({ code: 'PEER_UNEXPECTED' })
  })
})

describe('heartbeats and reports', () => {
  it('[EL2] every heartbeat goes to every linked peer and has the durable index', () => {
    const node = new LoneNode().following()
    node.pass(HEARTBEAT)
    expect(node.messages('heartbeat').map((send) => send.peer)).toEqual([A, C])
    expect(node.messages('heartbeat')[0]?.message).toMatchObject({ durableIndex: 100, heardMasterMs: HEARTBEAT })
    expect(node.last?.timers).toContainEqual({ name: 'tick', after: HEARTBEAT })
  })

  it("[RG3] a report says how long ago the master was heard, and omits it once the master's host has refused a connection", () => {
    const node = new LoneNode().following()
    node.now += 40
    node.feed({ kind: 'timer', name: 'report' })
    expect(node.of('report')[0]?.message).toMatchObject({ role: 'follower', heardMasterMs: 40, heardSyncSetMs: 40 })
    node.killMaster()
    node.clear().feed({ kind: 'timer', name: 'report' })
    expect(node.of('report')[0]?.message.heardMasterMs).toBeNull()
  })

  it('[RG3] a master reports every third of the TTL, other nodes every second, and all of them at once after a change', () => {
    const node = new LoneNode().following()
    expect(node.feed({ kind: 'timer', name: 'report' }).timers).toContainEqual({ name: 'report', after: 1_000 })
    const leader = new LoneNode().leading()
    const { after } = leader.feed({ kind: 'timer', name: 'report' }).timers.find((timer) => timer.name === 'report')!
    expect(after).toBeCloseTo(1_000 / 3)
    const step = new LoneNode().leading().feed({ kind: 'resign', to: null, leaving: false })
    expect(step.send.filter((send) => send.kind === 'report')).toHaveLength(1)
  })

  it('[RG3] a master that can neither hold entries nor reach the authority for suspectAfter reports that it is stalled', () => {
    const node = new LoneNode().leading()
    const cannotHoldSince = node.now as never
    node.feed({ kind: 'logStatus', log: { ...node.state.log, cannotHoldSince } })
    node.pass(SUSPECT_AFTER - HEARTBEAT, () => node.hear(C, { token: token(2) }))
    expect(node.messages('heartbeat').at(-1)?.message).toMatchObject({ role: 'master', stalled: false })
    node.pass(2 * HEARTBEAT, () => node.hear(C, { token: token(2) }))
    expect(node.messages('heartbeat').at(-1)?.message).toMatchObject({ role: 'master', stalled: true })
  })

  it('[RG3] an answer of the authority counts from the time when the report was sent', () => {
    const node = new LoneNode().leading()
    const sentAt = node.now
    node.feed({ kind: 'timer', name: 'report' })
    const { report } = node.of('report').at(-1)!.message
    node.now += 30
    node.feed({ kind: 'heardByAuthority', report, version: 20 as never })
    expect(node.state.authority.answeredAt).toBe(sentAt)
    expect(node.state.config.node).toBe(B)
  })
})

describe('a peer that reconnects', () => {
  it('[EL6] must report its state again: earlier reports may be those of another process, or of a disk that it no longer has', () => {
    const node = new LoneNode().leading()
    expect(node.state.peers.get(C)?.heartbeat?.electable).toBe(true)
    node.feed({ kind: 'linkDown', peer: C })
    node.feed({ kind: 'linkUp', peer: C })
    expect(node.state.peers.get(C)?.heartbeat).toBeNull()
  })

  it('[EL6] reports itself as not electable until it knows a token, because it has no log either', () => {
    const node = new LoneNode().started()
    node.feed({ kind: 'linkUp', peer: A })
    node.pass(HEARTBEAT)
    const said = node.of('peer').map(({ message }) => message)
    expect(said.filter((message) => message.t === 'heartbeat').map(({ electable }) => electable)).toContain(false)
    expect(said.some((message) => message.t === 'heartbeat' && message.electable)).toBe(false)
  })
})
