import type { ErrorCode } from '@baton/shared/base/errors'
import type { LogIndex, Version } from '@baton/shared/base/ids'
import type { RegistryView } from '@baton/shared/formats/registry-view'
import { describe, expect, it } from 'vitest'
import { A, B, C, grantOf, HEARTBEAT, LoneNode, MASTER_TTL, SUSPECT_AFTER, token, viewOf } from './lone-node.ts'

function claiming(): LoneNode {
  const node = new LoneNode().following()
  node.killMaster()
  node.feed({ kind: 'preVoteAnswer', from: C, message: node.answer(true) })
  return node
}

function refuse(node: LoneNode, code: ErrorCode, retryAfterMs: number | null, state: RegistryView | null = null): void {
  const { request } = node.claims().at(-1)!
  node.feed({ kind: 'claimReply', request, outcome: { ok: false, code, why: 'a test', retryAfterMs, state } })
}

describe('a refused claim', () => {
  it.each([
    [700, MASTER_TTL / 3],
    [20, 20],
  ])('[RG3] MASTER_ALIVE for %i ms more: repeats the claim after %i ms', (retryAfterMs, after) => {
    const node = claiming()
    refuse(node, 'MASTER_ALIVE', retryAfterMs)
    expect(node.last?.timers).toContainEqual({ name: 'claim', after })
    node.now += after
    node.feed({ kind: 'timer', name: 'claim' })
    expect(node.claims()).toHaveLength(2)
  })

  it("[RG3] is repeated at once when the master's session has closed", () => {
    const node = claiming()
    refuse(node, 'MASTER_ALIVE', 700)
    node.feed({ kind: 'sessionClosed', node: C })
    expect(node.claims()).toHaveLength(1)
    node.feed({ kind: 'sessionClosed', node: A })
    expect(node.claims()).toHaveLength(2)
  })

  it('[EL3] is preceded by a new pre-vote when the last one is old', () => {
    const node = claiming()
    refuse(node, 'MASTER_ALIVE', 700)
    node.now += SUSPECT_AFTER
    node.feed({ kind: 'timer', name: 'claim' })
    expect(node.role()).toBe('preVoting')
    expect(node.claims()).toHaveLength(1)
  })

  it('[RG1] STALE_VERSION: adopts the new state and decides again', () => {
    const node = claiming()
    const moved = viewOf(grantOf(A, 1, { version: 12 as Version }))
    refuse(node, 'STALE_VERSION', null, moved)
    expect(node.role()).toBe('preVoting')
    node.feed({ kind: 'preVoteAnswer', from: C, message: node.answer(true) })
    expect(node.claims().at(-1)?.claim.version).toBe(12)
  })

  it('[RG1] STALE_VERSION with this node outside the sync set: withdraws the candidacy', () => {
    const node = claiming()
    refuse(node, 'STALE_VERSION', null, viewOf(grantOf(A, 1, { version: 12 as Version, syncSet: [A] })))
    node.pass(SUSPECT_AFTER)
    expect(node.role()).toBe('suspecting')
    expect(node.claims()).toHaveLength(1)
  })

  it('[RG1] STALE_VERSION without new information does not cause a busy loop', () => {
    const node = claiming()
    refuse(node, 'STALE_VERSION', null, node.state.view)
    expect(node.last?.timers).toContainEqual({ name: 'claim', after: HEARTBEAT })
    expect(node.claims()).toHaveLength(1)
  })

  it('[EL6] NOT_ELECTABLE: claims again only when the registry or its own log has changed', () => {
    const node = claiming()
    node.feed({ kind: 'linkDown', peer: C })
    refuse(node, 'NOT_ELECTABLE', null)
    node.pass(10 * SUSPECT_AFTER)
    expect(node.claims()).toHaveLength(1)
    node.feed({ kind: 'logStatus', log: { ...node.state.log, durableIndex: 120 as LogIndex } })
    expect(node.claims()).toHaveLength(2)
  })

  it('[EL6] NOT_ELECTABLE is about the log that the claim named: one that has grown meanwhile is claimed with at once', () => {
    const node = claiming()
    node.feed({ kind: 'linkDown', peer: C })
    node.feed({ kind: 'logStatus', log: { ...node.state.log, durableIndex: 120 as LogIndex } })
    refuse(node, 'NOT_ELECTABLE', null)
    expect(node.claims()).toHaveLength(2)
    expect(node.claims()[1]?.claim.durableIndex).toBe(120)
  })

  it('[EL6] a truncated log is reported at once, before the node claims with it', () => {
    const node = claiming()
    node.feed({ kind: 'linkDown', peer: C })
    refuse(node, 'NOT_ELECTABLE', null)
    node.clear().feed({ kind: 'logStatus', log: { ...node.state.log, durableIndex: 5 as LogIndex } })
    const said = node.last?.send.map((send) => (send.kind === 'report' ? send.message.durableIndex : send.kind))
    expect(said?.slice(0, 2)).toEqual([5, 'claim'])
  })

  it('[RG3] UNREACHABLE: stays a candidate, and claims as soon as the authority is reachable', () => {
    const node = claiming()
    node.feed({ kind: 'authorityDown' })
    refuse(node, 'UNREACHABLE', null)
    expect(node.role()).toBe('claiming')
    node.clear().feed({ kind: 'authorityUp' })
    expect(node.claims()).toHaveLength(1)
  })

  it('[RG1] a claim without an answer is sent again unchanged, except for its evidence', () => {
    const node = claiming()
    node.now += SUSPECT_AFTER
    node.feed({ kind: 'timer', name: 'claim' })
    node.feed({ kind: 'preVoteAnswer', from: C, message: node.answer(true) })
    const [first, second] = node.claims()
    expect(second?.claim).toEqual({ ...first?.claim, evidence: second?.claim.evidence })
    expect(second?.request).toBeGreaterThan(first?.request ?? 0)
  })

  it('[RG1] an answer to an earlier request changes nothing', () => {
    const node = claiming()
    const outcome = { ok: false, code: 'NOT_ELECTABLE', why: '', retryAfterMs: null, state: null } as const
    node.feed({ kind: 'claimReply', request: 99, outcome })
    expect(node.role()).toBe('claiming')
  })

  it('[EL1] the claim is dropped when the master is heard again', () => {
    const node = claiming()
    refuse(node, 'MASTER_ALIVE', 700)
    node.feed({ kind: 'linkUp', peer: A })
    node.hear(A, { role: 'master' })
    expect(node.role()).toBe('follower')
    node.pass(MASTER_TTL, () => node.hear(A, { role: 'master' }))
    expect(node.claims()).toHaveLength(1)
  })

  it('[RG2] the recorded master that may not continue claims as `own`, without a pre-vote', () => {
    const node = new LoneNode().started({ own: { token: token(3), node: B } })
    node.feed({ kind: 'linkUp', peer: C })
    node.feed({ kind: 'authorityUp' })
    node.feed({ kind: 'view', view: viewOf(grantOf(B, 3)) })
    expect(node.claims()[0]?.claim).toMatchObject({ epoch: 4, evidence: { kind: 'own' } })
    expect(node.messages('preVote')).toEqual([])
  })
})
