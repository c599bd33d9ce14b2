/** RG2: what the election does for a process that has only its disk. */

import type { Instant, Jws, LogIndex, NodeId, Version } from '@baton/shared/base/ids'
import type { LogStatus } from '@baton/shared/core/mastership/election/types'
import type { RegistryView } from '@baton/shared/formats/registry-view'
import { describe, expect, test } from 'vitest'
import { A, B, C, grantOf, HEARTBEAT, LoneNode, MASTER_TTL, SUSPECT_AFTER, token, viewOf } from './lone-node.ts'

const CURRENT: LogStatus = { durableIndex: 100 as LogIndex, height: 10, complete: true, cannotHoldSince: null }
const RESTARTED: LogStatus = { ...CURRENT, restarted: true }
const PATIENCE = SUSPECT_AFTER

const lastClaim = (node: LoneNode) => node.claims().at(-1)!.claim
const lastHeartbeat = (node: LoneNode) => node.messages('heartbeat').at(-1)?.message

function standby(log = RESTARTED): LoneNode {
  const node = new LoneNode().following()
  node.feed({ kind: 'logStatus', log })
  return node
}

function claiming(log = RESTARTED): LoneNode {
  const node = standby(log)
  node.killMaster()
  node.feed({ kind: 'preVoteAnswer', from: C, message: node.answer(true) })
  return node
}

describe('a standby that is not current', () => {
  test('[RG2] says so in its heartbeats and reports, and at once when it has become current', () => {
    const node = standby().pass(HEARTBEAT)
    node.feed({ kind: 'wantReport' })
    expect(lastHeartbeat(node)).toMatchObject({ electable: false })
    expect(node.of('report').at(-1)?.message).toMatchObject({ restarted: true })
    node.clear().feed({ kind: 'logStatus', log: CURRENT })
    expect(lastHeartbeat(node)).toMatchObject({ electable: true })
    expect(node.of('report')[0]!.message).not.toHaveProperty('restarted')
  })

  test('[RG2] asks for a recovery when its master is dead', () => {
    const clean = lastClaim(claiming(CURRENT))
    expect(Object.keys(clean).filter((key) => ['restarted', 'recover', 'signs'].includes(key))).toEqual([])
    expect(lastClaim(claiming())).toEqual({ ...clean, restarted: true, recover: true })
  })

  test('[RG2] asks for a recovery when its master is silent', () => {
    const node = standby()
    node.pass(SUSPECT_AFTER + 4 * HEARTBEAT, () => node.hear(C, { heardMasterMs: null }))
    node.feed({ kind: 'preVoteAnswer', from: C, message: node.answer(true) })
    expect(lastClaim(node)).toMatchObject({ evidence: { kind: 'silence' }, recover: true })
  })

  test('[RG2 SG1] says in its claim that its cluster signs for an engine', () => {
    expect(lastClaim(claiming({ ...CURRENT, restarted: true, signer: 'waits' }))).toMatchObject({ signs: true })
  })

  const shows = (more: Partial<RegistryView>) =>
    ({ kind: 'view', view: viewOf(grantOf(A, 1), { version: 11 as Version, ...more }) }) as const
  const switchover = { id: 's-1', to: B, by: 'ann', why: 'a test', at: 0, until: 9e9, due: true } as never

  test.each([
    ['ordered', shows({ orders: [{ id: 'o-1', node: A, cause: 'operator', why: 'a test' }] })],
    ['planned', shows({ switchover })],
    ['resigned', { kind: 'handover', from: A, token: token(1), to: B, resignation: 'r' as Jws } as const],
  ])('[RG2 RG9 EL8] replaces a living master only when it is current: %s', (evidence, input) => {
    const node = standby()
    node.feed(input)
    node.pass(2 * SUSPECT_AFTER, () => node.hear(A, { role: 'master' }))
    expect(node.claims()).toEqual([])
    node.feed({ kind: 'logStatus', log: CURRENT })
    expect(lastClaim(node).evidence.kind).toBe(evidence)
    expect(lastClaim(node)).not.toHaveProperty('recover')
  })
})

/** B finds the mastership of epoch 1 on its disk, and has yet to read the logs of `lacks`. */
function resumed(...lacks: NodeId[]): LoneNode {
  const node = new LoneNode().started({ own: { token: token(1), node: B }, resume: true, log: RESTARTED })
  for (const peer of [A, C]) node.feed({ kind: 'linkUp', peer })
  node.feed({ kind: 'logStatus', log: { ...lacking(node, lacks), resumed: true } })
  return node
}

function lacking({ now }: LoneNode, lacks: readonly NodeId[]): LogStatus {
  return { ...RESTARTED, cannotHoldSince: now as Instant, ...(lacks.length === 0 ? {} : { lacks }) }
}

/** The arbiter shows B as master of epoch 1, with A as its standby. */
function meetsArbiter(node: LoneNode, more: Partial<RegistryView> = {}): LoneNode {
  node.feed({ kind: 'authorityUp' })
  node.feed({ kind: 'grantSeen', ...grantOf(B, 1) })
  node.feed({ kind: 'view', view: viewOf(grantOf(B, 1), more) })
  return node
}

describe('a master that has resumed by its disk', () => {
  test('[RG2] claims the next epoch as soon as it has a view, and stays master meanwhile', () => {
    const node = resumed().pass(MASTER_TTL)
    expect(node.claims()).toEqual([])
    meetsArbiter(node)
    expect(node.claims()).toMatchObject([{ claim: { epoch: 2, evidence: { kind: 'own' }, restarted: true } }])
    expect(lastClaim(node)).not.toHaveProperty('recover')
    expect([node.role(), node.of('stepDown')]).toEqual(['master', []])
  })

  test('[RG2 RG8] claims nothing from a frozen registry', () => {
    expect(meetsArbiter(resumed(), { frozen: 'restored' as never }).claims()).toEqual([])
  })

  test('[RG2 RG1] repeats its claim after masterTtl, at once for a new version, and no more after the grant', () => {
    const node = meetsArbiter(resumed())
    expect(node.pass(MASTER_TTL - HEARTBEAT).claims()).toHaveLength(1)
    expect(node.pass(HEARTBEAT).claims()).toHaveLength(2)
    node.feed({ kind: 'view', view: viewOf(grantOf(B, 1), { version: 11 as Version }) })
    expect(node.claims().map(({ claim }) => claim.version)).toEqual([10, 10, 11])
    const grant = grantOf(B, 2, { nonce: lastClaim(node).nonce })
    node.clear().feed({ kind: 'grantSeen', ...grant })
    node.feed({ kind: 'view', view: viewOf(grant) })
    expect(node.of('becomeMaster')).toEqual([{ kind: 'becomeMaster', grant }])
    expect(node.pass(2 * MASTER_TTL).claims()).toEqual([])
  })

  test('[RG2] claims when it has read the logs of the sync set, and does not wait for other nodes', () => {
    const node = meetsArbiter(resumed(A, C)).pass(PATIENCE - HEARTBEAT)
    expect(node.claims()).toEqual([])
    node.feed({ kind: 'logStatus', log: { ...node.state.log, lacks: [C] } })
    expect(lastClaim(node)).not.toHaveProperty('recover')
  })

  test('[RG2 RG3] that lacks a log of the sync set for patience asks for a recovery, and calls itself stalled', () => {
    const node = meetsArbiter(resumed(A)).pass(PATIENCE - HEARTBEAT)
    expect([node.claims(), lastHeartbeat(node)]).toMatchObject([[], { stalled: false }])
    node.pass(HEARTBEAT)
    expect(lastClaim(node)).toMatchObject({ epoch: 2, evidence: { kind: 'own' }, recover: true })
    expect(lastHeartbeat(node)).toMatchObject({ role: 'master', stalled: true })
  })

  test.each([0, 1])('[EL5 RG2] takes the grant for its claim with and without recover: claim %i', (granted) => {
    const node = meetsArbiter(resumed(A)).pass(PATIENCE)
    node.feed({ kind: 'logStatus', log: { ...lacking(node, []), resumed: true } })
    expect(node.claims().map(({ claim }) => claim.recover)).toEqual([true, undefined])
    node.feed({ kind: 'grantSeen', ...grantOf(B, 2, { nonce: node.claims()[granted]!.claim.nonce }) })
    expect(node.of('becomeMaster')).toHaveLength(1)
  })

  test('[RG2] that lacks a log under its new grant asks for a recovery after patience', () => {
    const node = meetsArbiter(resumed())
    const grant = grantOf(B, 2, { nonce: lastClaim(node).nonce })
    node.feed({ kind: 'grantSeen', ...grant })
    node.feed({ kind: 'view', view: viewOf(grant) })
    node.clear().feed({ kind: 'logStatus', log: lacking(node, [A]) })
    expect(node.pass(PATIENCE - HEARTBEAT).claims()).toEqual([])
    expect(node.pass(HEARTBEAT).claims()).toMatchObject([{ claim: { epoch: 3, recover: true } }])
  })

  test('[ID8 RG2] gives up when its key is revoked, since it can get no grant', () => {
    const node = resumed(A)
    node.feed({ kind: 'revoked', nodes: [C] })
    expect(node.role()).toBe('master')
    node.feed({ kind: 'revoked', nodes: [B] })
    expect(node.of('stepDown')).toMatchObject([{ token: token(1), successor: null }])
    meetsArbiter(node).pass(2 * MASTER_TTL)
    expect(node.role()).not.toBe('master')
    expect(node.claims()).toEqual([])
  })
})

test('[EL5 RG2] a first grant for the challenge of an earlier process makes no master: the founder claims the next epoch', () => {
  const node = new LoneNode()
  node.state = { ...node.state, challenges: ['earlier'], earlierChallenges: ['earlier'] }
  node.started({ log: RESTARTED }).feed({ kind: 'authorityUp' })
  node.feed({ kind: 'grantSeen', ...grantOf(B, 1, { nonce: 'earlier', syncSet: [B] }) })
  expect(node.of('becomeMaster')).toEqual([])
  expect(lastClaim(node)).toMatchObject({ epoch: 2, evidence: { kind: 'own' }, restarted: true })
  expect(lastClaim(node)).not.toHaveProperty('recover')
})
