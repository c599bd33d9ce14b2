import type { Jws } from '@baton/shared/base/ids'
import { describe, expect, it } from 'vitest'
import { A, B, C, grantOf, HEARTBEAT, LoneNode, MASTER_TTL, token } from './lone-node.ts'

const JWS = 'resignation' as Jws

function handingOver(leaving = false, { engineBehind = false } = {}): LoneNode {
  const node = new LoneNode().leading()
  if (engineBehind) node.feed({ kind: 'logStatus', log: { ...node.state.log, engineBehind } })
  node.feed({ kind: 'resign', to: null, leaving })
  node.feed({ kind: 'sealed', token: token(2) })
  node.feed({ kind: 'resignationSigned', token: token(2), resignation: JWS })
  return node
}

describe('a resigning master', () => {
  it('[RG3] signs its resignation only after the guard has stopped, and names its successor', () => {
    const node = new LoneNode().leading()
    node.feed({ kind: 'resign', to: C, leaving: false })
    expect(node.of('sealGuard')).toHaveLength(1)
    expect(node.of('signResignation')).toEqual([])
    node.feed({ kind: 'sealed', token: token(1) })
    expect(node.of('signResignation')).toEqual([])
    node.feed({ kind: 'sealed', token: token(2) })
    expect(node.of('signResignation')[0]?.resignation).toMatchObject({ node: B, to: C, epoch: 2 })
  })

  it('[RG11] says why in its resignation, in a text of limited length', () => {
    const node = new LoneNode().leading()
    const why = 'the engine cannot take part: '.padEnd(2_000, 'x')
    node.feed({ kind: 'resign', to: C, leaving: false, why })
    node.feed({ kind: 'sealed', token: token(2) })
    expect(node.of('signResignation')[0]?.resignation.why).toBe(why.slice(0, 1_024))
  })

  it('[RG3] sends its messages as a follower from then on', () => {
    const node = new LoneNode().leading()
    node.feed({ kind: 'resign', to: C, leaving: false })
    expect(node.messages('heartbeat').at(-1)?.message).toMatchObject({ role: 'follower' })
  })

  it('[RG3] gives up the resignation in time, although the timer fired slightly early', () => {
    const node = handingOver()
    node.now += MASTER_TTL - 1
    expect(node.feed({ kind: 'timer', name: 'handover' }).timers).toContainEqual({ name: 'handover', after: 1 })
    expect(node.role()).toBe('resigning')
    node.now += 1
    node.feed({ kind: 'timer', name: 'handover' })
    expect(node.role()).not.toBe('resigning')
  })

  it('[SG4, EL8] marks its resignation only if it leaves, or its engine cannot take part', () => {
    const markOf = (node: LoneNode) => node.of('signResignation').map(({ resignation }) => resignation.unable)
    expect(markOf(handingOver(false, { engineBehind: true }))).toEqual([true])
    expect(markOf(handingOver(true))).toEqual([true])
    expect(markOf(handingOver())).toEqual([undefined])
  })

  it.each([
    { when: 'an able successor is slow', leaving: false, electable: true, ttls: 5 },
    { when: 'the successor is no longer able', leaving: false, electable: false, ttls: 1 },
    { when: 'it shuts down', leaving: true, electable: true, ttls: 1 },
  ])('[SG4] without its engine waits for $ttls masterTtl when $when', ({ leaving, electable, ttls }) => {
    const node = handingOver(leaving, { engineBehind: true })
    let waited = 0
    for (; node.role() === 'resigning'; waited += 1) {
      node.pass(MASTER_TTL, () => node.hear(C, { token: token(2), electable }))
      node.feed({ kind: 'timer', name: 'handover' })
    }
    expect(waited).toBe(ttls)
  })

  it('[RG3] repeats the resignation until it sees a higher grant', () => {
    const node = handingOver()
    node.pass(3 * HEARTBEAT)
    expect(node.messages('handover')).toHaveLength(4)
    node.clear().feed({ kind: 'grantSeen', ...grantOf(C, 3) })
    expect(node.of('stepDown')[0]).toMatchObject({ reason: 'handedOver', token: token(2) })
    expect(node.role()).toBe('follower')
    node.clear().pass(HEARTBEAT)
    expect(node.messages('handover')).toEqual([])
  })

  it('[RG3] that leaves ends up stopped, and sends nothing more', () => {
    const node = handingOver(true)
    const step = node.feed({ kind: 'grantSeen', ...grantOf(C, 3) })
    expect(node.role()).toBe('stopped')
    expect(step.timers).toContainEqual({ name: 'tick', after: null })
    expect(node.feed({ kind: 'timer', name: 'tick' }).send).toEqual([])
  })

  it('[RG3] never acts again under the resigned token: when no node takes over, it claims as `own`', () => {
    const node = handingOver()
    node.pass(MASTER_TTL, () => node.hear(C, { token: token(2) }))
    node.feed({ kind: 'timer', name: 'handover' })
    expect(node.of('stepDown')[0]).toMatchObject({ reason: 'resigned' })
    expect(node.claims().at(-1)?.claim).toMatchObject({ epoch: 3, evidence: { kind: 'own' } })
  })

  it('[EL4] refuses a successor that cannot be elected, and stays master', () => {
    const node = new LoneNode().leading()
    expect(node.feed({ kind: 'resign', to: A, leaving: false }).rejected).toMatchObject({ code: 'NOT_ELECTABLE' })
    expect(node.role()).toBe('master')
    const follower = new LoneNode().following()
    expect(follower.feed({ kind: 'resign', to: C, leaving: false }).rejected).toMatchObject({ code: 'NOT_MASTER' })
  })

  it('[RG2] that leaves without a possible successor does not resign, so it may continue when it is back', () => {
    const node = new LoneNode().leading([B])
    node.feed({ kind: 'resign', to: null, leaving: true })
    expect(node.role()).toBe('stopped')
    expect(node.of('signResignation')).toEqual([])
    expect(node.of('stepDown')[0]).toMatchObject({ reason: 'stopping' })
  })
})

describe('the successor named in a resignation', () => {
  it('[RG3] claims at once on the word of the master, without a pre-vote', () => {
    const node = new LoneNode().following()
    node.feed({ kind: 'handover', from: A, token: token(1), to: B, resignation: JWS })
    expect(node.claims()[0]?.claim.evidence).toEqual({ kind: 'resigned', resignation: JWS })
    expect(node.messages('preVote')).toEqual([])
  })

  it('[EL7] names the old master as the next standby when that one stays', () => {
    const node = new LoneNode().following()
    node.hear(C, { electable: false })
    node.feed({ kind: 'handover', from: A, token: token(1), to: B, resignation: JWS })
    expect(node.claims()[0]?.claim.coming).toBe(A)
  })

  it.each([
    ['of another token', { from: A, token: token(2), to: B }],
    ['from a node that is not the master', { from: C, token: token(1), to: B }],
    ['to another node', { from: A, token: token(1), to: C }],
  ])('[RG3] a resignation %s changes nothing', (_, handover) => {
    const node = new LoneNode().following()
    const step = node.feed({ kind: 'handover', resignation: JWS, ...handover })
    expect(step.rejected).toMatchObject({ code: 'PEER_UNEXPECTED' })
    expect(node.claims()).toEqual([])
    expect(node.role()).toBe('follower')
  })
})
