import type { Instant, LogIndex, NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { isInTheWay, whyStill } from '@baton/shared/core/mastership/registry/operators/self-restore'
import type { StoredGrant } from '@baton/shared/core/mastership/registry/types'
import { describe, expect, test } from 'vitest'
import { A, B, C, D, foundedCluster, grantOf, outcomeOf, REQUEST, RegistryUnderTest, token } from './fixture.ts'
import { restored } from './restored.ts'

const REFUSED = { kind: 'refused' } as const
const OWN = { kind: 'own' } as const
const ALL = [A, B, C]
const STRANGER = 'c1-x' as NodeId

const still = ({ state, now }: RegistryUnderTest) => whyStill(state as Parameters<typeof whyStill>[0], now as Instant)

/** A frozen registry that has lost everything. These nodes have sessions. */
function emptied(...nodes: NodeId[]): RegistryUnderTest {
  const cluster = new RegistryUnderTest()
  cluster.create()
  for (const node of nodes) cluster.register(node, {}, { hasGrant: true })
  return cluster
}

describe('an offer', () => {
  test('[RG13] is made when every node has answered, also after an operator’s freeze', () => {
    const cluster = foundedCluster()
    cluster.operator({ act: 'freeze' })
    for (const node of [A, B]) cluster.shows(node, cluster.registry.lastGrant)
    cluster.report(A)
    expect(still(cluster)).toMatch(/^ann: maintenance. It waits for c1-c.*baton fence c1-c$/)
    cluster.shows(C, cluster.registry.lastGrant)
    const asked = ALL.map((node) => ({ session: cluster.session(node), offer: { generation: 1 } }))
    expect(cluster.report(A).send.filter(({ kind }) => kind === 'wantShown')).toMatchObject(asked)
  })

  test('[RG13] counts only what a node has stored with its promise', () => {
    const { cluster, granted, promise } = restored()
    promise([A, B])
    cluster.shows(C, granted, null, { promised: null })
    cluster.shows(C, granted, null, { isStored: false })
    const why = 'restore in progress: waiting for c1-c'
    expect(cluster.claim(C, REFUSED)).toMatchObject({ code: 'CLUSTER_FROZEN', why })
  })

  test('[RG8] of a generation that was used before is followed by a higher one', () => {
    const { cluster, granted } = restored()
    const later = { ...granted, ...token(1, 4) }
    cluster.shows(B, later)
    expect(cluster.registry).toMatchObject({ frozen: expect.stringContaining(B), restore: null })
    cluster.offer(later)
    for (const node of ALL) cluster.shows(node, later)
    expect(cluster.registry).toMatchObject({ restore: null, generation: 5, master: B, epoch: 1 })
  })

  test('[RG13] a long reason of a freeze keeps its beginning, and the advice', () => {
    const cluster = foundedCluster()
    cluster.restore({ ...cluster.registry, frozen: `ann: ${'why '.repeat(LIMITS.whyCharacters)}` })
    expect(still(cluster)).toMatch(/^ann: why .*baton fence c1-a c1-b c1-c$/)
    expect(still(cluster)).toHaveLength(LIMITS.whyCharacters)
  })
})

describe('the state shown by nodes', () => {
  test('[RG8] restores master and sync set with one event, and the next grant is clean and above all others', () => {
    const { cluster, promise } = restored()
    promise([A, B])
    expect(cluster.last?.events).toEqual([])
    promise([C])
    expect(cluster.last?.events).toMatchObject([{ event: 'restored' }])
    expect(cluster.registry).toMatchObject({
      ...token(2, 1),
      master: B,
      syncSet: [B, C],
      recovery: null,
      promised: ALL,
    })
    expect(cluster.reshape([B], token(2))).toMatchObject({ ok: false, code: 'NOT_CURRENT_MASTER' })
    expect(cluster.claim(B, OWN)).toEqual({ ok: true })
    expect(cluster.registry.lastGrant).toMatchObject({ ...token(3, 1), node: B, syncSet: [B, C], recovering: false })
  })

  test('[RG8] the versions that the restored registry has counted itself do not override a reshape', () => {
    const cluster = foundedCluster()
    const alone = { version: cluster.version, syncSet: [A] }
    for (const peerAddress of ['x:1', 'x:2', 'x:3']) cluster.register(C, { peerAddress })
    cluster.offer()
    for (const node of ALL) cluster.shows(node, cluster.registry.lastGrant, node === C ? alone : null)
    expect(cluster.registry).toMatchObject({ restore: null, syncSet: [A] })
  })

  test('[RG8] a reshape older than the recorded one changes nothing', () => {
    const cluster = foundedCluster()
    const older = { version: cluster.version, syncSet: ALL }
    cluster.reshape(older.syncSet)
    cluster.reshape([A])
    cluster.offer()
    for (const node of ALL) cluster.shows(node, cluster.registry.lastGrant, older)
    expect(cluster.registry).toMatchObject({ restore: null, syncSet: [A] })
  })

  test('[RG8] a recorded epoch is not granted again, whatever the highest grant is', () => {
    const cluster = foundedCluster()
    for (let epoch = 2; epoch <= 4; epoch++) cluster.claim(A, OWN)
    const later = { ...cluster.registry.lastGrant, ...token(1, 1) }
    cluster.offer(later)
    for (const node of ALL) cluster.shows(node, later)
    cluster.claim(A, OWN)
    expect(cluster.registry.lastGrant).toMatchObject(token(5, 2))
  })

  test('[RG8] stays known when its node later shows less', () => {
    const { cluster, promise, first } = restored()
    promise([B])
    for (const node of [B, A, C]) cluster.shows(node, first)
    expect(cluster.registry).toMatchObject({ restore: null, master: B, syncSet: [B, C] })
  })

  test('[RG8] also comes from the directory', () => {
    const { cluster, granted, promise } = restored()
    cluster.send({ kind: 'directoryKnows', grant: grantOf({ ...granted, ...token(4), node: A, syncSet: [A] }) })
    promise()
    expect(cluster.registry).toMatchObject({ restore: null, epoch: 4, master: A, syncSet: [A] })
  })

  test('[RG8] two grants with the same token prove a fork: only an operator goes on, and no log is believed', () => {
    const { cluster, granted } = restored()
    const show = () => ALL.map((node) => cluster.shows(node, node === C ? { ...granted, node, syncSet: [C] } : granted))
    show()
    show()
    expect(still(cluster)).toMatch(/both c1-b and c1-c have a grant.*baton recovery continue c1$/)
    cluster.fence()
    show()
    expect(cluster.registry).toMatchObject({ restore: null, recovery: { lastClean: { syncSet: [] } } })
  })
})

describe('after a restore', () => {
  test('[RG13, RT11] no master waits for the copies of a node of 0.6.0, which may never tell them', () => {
    const { cluster, granted, promise } = restored()
    promise([B, C])
    cluster.shows(A, granted, null, { isCurrent: undefined })
    expect(cluster.registry).toMatchObject({ restore: null, promised: [B, C] })
  })

  test('[RG8, RG3] the master counts as heard under its existing token, so that no node replaces it because of silence', () => {
    const { cluster, promise } = restored()
    promise()
    cluster.now += 60_000
    cluster.report(C, { token: token(2), role: 'follower' })
    cluster.report(B, { token: token(2), role: 'master' })
    expect(cluster.claim(C, { kind: 'silence', forMs: 0 })).toMatchObject({ code: 'MASTER_ALIVE' })
  })

  test('[RG8, EL6] logs are compared with what was acknowledged under that token', () => {
    const { cluster, promise } = restored()
    promise()
    cluster.report(C, { token: token(2), durableIndex: 20 as LogIndex })
    cluster.close(B)
    expect(cluster.claim(C, REFUSED, { durableIndex: 19 as LogIndex })).toMatchObject({ code: 'NOT_ELECTABLE' })
    expect(cluster.claim(C, REFUSED, { durableIndex: 20 as LogIndex })).toEqual({ ok: true })
  })

  test('[RG8] a node that still knows more freezes the registry again, although it reports the same as before', () => {
    const cluster = foundedCluster()
    cluster.report(C, { token: token(9, 1) })
    cluster.offer()
    for (const node of ALL) cluster.shows(node, cluster.registry.lastGrant)
    expect(cluster.registry).toMatchObject({ frozen: null, restore: null })
    cluster.report(C, { token: token(9, 1) })
    expect(cluster.registry.frozen).toContain(C)
  })

  test.each([
    ['a higher token', token(3)],
    ['the recorded token', token(2)],
  ])('[RG8] a fenced node that returns with a grant of %s freezes the registry again', (what, at) => {
    const { cluster, granted, promise } = restored()
    cluster.fence(A)
    promise([B, C])
    expect(cluster.registry).toMatchObject({ frozen: null, restore: null })
    cluster.shows(A, { ...granted, ...at, node: A, syncSet: [A] }, null, { promised: null })
    expect(cluster.registry.frozen).toContain(what)
  })
})

describe('a fence on a frozen registry', () => {
  test('[RG13] is refused while another node is away, and its offer then needs no promise of the named nodes', () => {
    const cluster = foundedCluster()
    cluster.operator({ act: 'freeze' })
    for (const node of [B, C]) cluster.close(node)
    expect(cluster.fence(C)).toMatchObject({ code: 'CLUSTER_FROZEN', why: expect.stringMatching(/fence c1-c c1-b$/) })
    expect(cluster.registry.generation).toBe(0)
    expect(cluster.fence(B, C)).toEqual({ ok: true })
    expect(cluster.shows(A, cluster.registry.lastGrant).events).toMatchObject([{ event: 'restore-accepted' }])
    expect(cluster.registry).toMatchObject({ generation: 1, frozen: null, restore: null, promised: [A] })
  })

  test('[RG13] is refused for a name that no node knows', () => {
    expect(restored().cluster.fence(STRANGER)).toMatchObject({ code: 'BAD_REQUEST' })
  })

  test('[RG13] is refused while no node has a session', () => {
    const cluster = foundedCluster()
    cluster.operator({ act: 'freeze' })
    cluster.restart()
    expect(cluster.fence(...ALL)).toMatchObject({ code: 'BAD_REQUEST' })
  })

  test('[RG8] leaves a node that never registered here out of the sync set, and keeps it in the mark', () => {
    const cluster = foundedCluster()
    cluster.operator({ act: 'freeze' })
    cluster.fence(B, C)
    cluster.shows(A, { ...cluster.registry.lastGrant, ...token(7), syncSet: [A, STRANGER] })
    const lastClean = { token: token(7), short: expect.arrayContaining([STRANGER]) }
    expect(cluster.registry).toMatchObject({ master: A, syncSet: [A], recovery: { lastClean } })
  })

  test('[RG8] records a master that it knows if a higher grant names one that it does not, and believes no log', () => {
    const { granted, first } = restored()
    const cluster = emptied(A, C)
    cluster.shows(C, granted, null, { nodes: [B] })
    cluster.fence(B)
    cluster.shows(C, granted)
    cluster.shows(A, first)
    expect(cluster.registry).toMatchObject({ master: A, generation: 1, recovery: { lastClean: { syncSet: [] } } })
    cluster.shows(C, granted)
    expect(cluster.claim(A, OWN)).toEqual({ ok: true })
  })
})

describe('a registry that was lost completely', () => {
  const granted = () => ({ ...foundedCluster().registry.lastGrant, ...token(5), syncSet: [A, B] })

  test('[RG14] is in the way of another one only by a signed grant, and only while it cannot restore itself', () => {
    const cluster = emptied(A, B)
    const isInTheWayAfter = (node: NodeId, grant: StoredGrant | null) =>
      isInTheWay(cluster.shows(node, grant).state, cluster.now as Instant)
    expect([isInTheWayAfter(A, null), isInTheWayAfter(A, granted()), isInTheWayAfter(B, granted())]).toEqual([
      false,
      true,
      false,
    ])
  })

  test('[RG8] is founded from what its nodes show, without a grant', () => {
    const cluster = emptied(A, B)
    cluster.offer(granted())
    for (const node of [A, B]) cluster.shows(node, granted())
    expect(cluster.registry).toMatchObject({ generation: 1, epoch: 5, master: A, syncSet: [A, B], recovery: null })
    expect(cluster.granted).toEqual([])
    cluster.close(A)
    cluster.now += 60_000
    cluster.report(B, { token: token(5), role: 'follower' })
    expect(cluster.claim(B, { kind: 'silence', forMs: 0 })).toEqual({ ok: true })
    expect(cluster.registry.lastGrant).toMatchObject({ ...token(6, 1), recovering: false })
  })

  test('[RG13] waits for the nodes that only a node knows', () => {
    const cluster = emptied(A, B)
    for (const node of [A, B]) cluster.shows(node, granted(), null, { nodes: [D] })
    cluster.report(A)
    expect(still(cluster)).toContain('It waits for c1-d')
  })

  test('[RG8, EL6] accepts only operations that restore it, and does not call a claimant unelectable', () => {
    const cluster = emptied(A, B)
    expect(cluster.operator({ act: 'clear', node: A })).toMatchObject({ ok: false, code: 'NOT_ELECTABLE' })
    const claim = foundedCluster().claimOf(B, REFUSED)
    const step = cluster.send({ kind: 'claim', from: REQUEST, claim, resignation: null })
    expect(outcomeOf(step)).toMatchObject({ code: 'CLUSTER_FROZEN' })
  })
})
