import type { ClusterId, NodeId, UnixMs } from '@baton/shared/base/ids'
import type { Mastership } from '@baton/shared/formats/statements/types'
import { signStatement } from '@baton/shared/trust/statements'
import { expect, onTestFinished, test, vi } from 'vitest'
import {
  C1,
  C1A,
  C1B,
  C2,
  C2A,
  DELEGATE,
  NODE,
  OUTSIDER,
  OWNER_C1,
  PAYLOADS,
} from '../../support/samples/fixed-network.ts'
import { FIFTH } from '../../support/samples/four-members.ts'
import { changed } from '../../support/samples/member-lists.ts'
import { startJobs } from '../../support/test-node.ts'
import { certificateOf, memberOf, NOW, opened, revocationOf, underToken } from './membership-fixture.ts'

test('[ID3] a backdated certificate from a join token cannot replace a known node', async () => {
  const { membership } = await opened()
  const thief = await underToken(OUTSIDER.publicKey)
  expect(membership.objection(thief.certificate)).toBeNull()
  const real = await underToken(NODE.publicKey)
  await membership.onClusterNodes([memberOf(C1B, real.jws)])
  expect(membership.objection(thief.certificate)).toMatchObject({ reason: 'replaced' })
  expect(membership.objection(real.certificate)).toBeNull()
})

test('[ID3, ID4] the authority’s entry for a node counts only when the node’s certificate leads to the owner', async () => {
  const { membership } = await opened()
  const real = await underToken(NODE.publicKey)
  const forged = await certificateOf({ node: C1B, key: OUTSIDER.publicKey, issuedAt: (NOW + 1) as UnixMs }, OUTSIDER)
  await membership.onClusterNodes([memberOf(C1B, forged.jws)])
  expect(membership.objection(real.certificate)).toBeNull()
})

test('[ID3, ID5] a joined node keeps its name, although a node of another cluster has claimed it first', async () => {
  const { membership, open } = await opened()
  const joined = await certificateOf({ node: C1B })
  const liar = { ...joined.certificate, cluster: C2, node: C2A }
  open.push({ node: C2A, cluster: C2, certificate: liar, protocol: 5 })
  const lie = [
    { node: C1B, address: 'elsewhere:1' },
    { node: 'c3-a' as NodeId, address: 'elsewhere:2' },
  ]
  await membership.onRoster(C2A, { t: 'roster', nodes: lie, notices: [] })
  expect(membership.book.peers().get(C1B)).toMatchObject({ cluster: C2, claimed: true })
  await membership.onClusterNodes([memberOf(C1B, joined.jws, 'host:9')])
  expect(membership.book.peers().get(C1B)).toEqual({ cluster: C1, address: 'host:9' })
  const foreign = { ...joined.certificate, cluster: 'c3' as ClusterId, node: 'c3-a' as NodeId }
  membership.linkOpened({ node: foreign.node, cluster: foreign.cluster, certificate: foreign, protocol: 5 })
  expect(membership.book.peers().get(foreign.node)).toMatchObject({ cluster: 'c3' })
  expect(membership.book.own().map(({ node }) => node)).toEqual(['c1-a', C1B])
})

test('[ID2] after an owner has given a node another key, the old key opens no links', async () => {
  const { membership } = await opened()
  const old = await certificateOf({ node: C1B })
  const next = await certificateOf({ node: C1B, key: OUTSIDER.publicKey, issuedAt: (NOW + 1) as UnixMs })
  await membership.onClusterNodes([memberOf(C1B, old.jws)])
  expect(membership.objection(next.certificate)).toBeNull()
  await membership.onClusterNodes([memberOf(C1B, next.jws)])
  expect(membership.objection(old.certificate)).toMatchObject({ reason: 'replaced' })
})

test('[ID8] the links of a revoked node are closed and other nodes are told, but a current master keeps its own', async () => {
  const { membership, masterships, open, terminated, sent } = await opened()
  const { certificate, jws } = await certificateOf({ node: C1B })
  const foreign = { ...certificate, cluster: C2, node: C2A, key: OUTSIDER.publicKey }
  open.push(
    { node: C1B, cluster: C1, certificate, protocol: 2 },
    { node: C2A, cluster: C2, certificate: foreign, protocol: 2 },
  )
  const credential = { grant: jws, certificate: jws }
  masterships.set(C1, { node: C1B, key: NODE.publicKey, credential } as Mastership)
  const revocation = await signStatement(
    'revocation',
    { ...PAYLOADS.revocation, subject: { kind: 'node', node: C1B, key: NODE.publicKey } },
    OWNER_C1.privateKey,
  )
  await membership.takeNotices([revocation], null)
  expect([membership.objection(certificate), terminated]).toEqual([null, []])
  expect(sent).toEqual([
    { to: C1B, nodes: 0, notices: 1 },
    { to: C2A, nodes: 0, notices: 1 },
  ])
  masterships.set(C1, { node: 'c1-z' as NodeId, key: OUTSIDER.publicKey, credential } as Mastership)
  expect(membership.objection(certificate)).toMatchObject({ reason: 'revoked' })
  membership.linkOpened(open[1]!)
  expect(sent.at(-1)).toEqual({ to: C2A, nodes: 1, notices: 1 })
})

test('[ID8] the machine is told which nodes of its cluster are revoked, including its own, until their owner certifies another key', async () => {
  const { membership, open, fed } = await opened()
  const { certificate } = await certificateOf({ node: C1B, key: OUTSIDER.publicKey })
  await membership.takeNotices([await revocationOf(C1B, OUTSIDER.publicKey)], null)
  // As far as this node knows, no node of its cluster has that key.
  expect(fed).toEqual([])
  open.push({ node: C1B, cluster: C1, certificate, protocol: 2 })
  membership.linkOpened(open[0]!)
  expect(fed.at(-1)).toEqual({ kind: 'revoked', nodes: [C1B] })
  await membership.takeNotices([await revocationOf(C1A, NODE.publicKey)], null)
  expect(fed.at(-1)).toEqual({ kind: 'revoked', nodes: expect.arrayContaining([C1A, C1B]) })
  const next = await certificateOf({ node: C1B, key: DELEGATE.publicKey, issuedAt: (NOW + 1) as UnixMs })
  await membership.onClusterNodes([memberOf(C1B, next.jws)])
  expect(fed.at(-1)).toEqual({ kind: 'revoked', nodes: [C1A] })
  const length = fed.length
  await membership.onClusterNodes([memberOf(C1B, next.jws)])
  expect(fed).toHaveLength(length)
})

test('[ID8, RG9] a notice from a peer is sent to the authority, repeatedly while the master is revoked and no switch is ordered', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] })
  onTestFinished(() => void vi.useRealTimers())
  const { node, membership, masterships, told, ordered } = await opened()
  const { jws } = await certificateOf({ node: C1B, key: OUTSIDER.publicKey })
  const revocation = await revocationOf(C1B, OUTSIDER.publicKey)
  startJobs(node)
  membership.start()
  onTestFinished(() => membership.stop())
  await membership.onRoster(C2A, { t: 'roster', nodes: [], notices: [revocation] })
  expect(told).toEqual([[revocation]])
  expect(membership.revokedMaster()).toBeNull()
  vi.advanceTimersByTime(4_000)
  expect(told).toHaveLength(1)
  masterships.set(C1, {
    node: C1B,
    key: OUTSIDER.publicKey,
    credential: { grant: jws, certificate: jws },
  } as Mastership)
  expect(membership.revokedMaster()).toMatchObject({ node: C1B, revocation: { id: 'of-c1-b' } })
  vi.advanceTimersByTime(4_000)
  expect(told).toEqual([[revocation], [revocation], [revocation]])
  ordered(C1B)
  vi.advanceTimersByTime(4_000)
  expect(told).toHaveLength(3)
})

test('[ID4, ID8, RG11] a forged notice is an event that names its sender, and changes nothing', async () => {
  const { membership, sent, told, refused } = await opened()
  const forged = await signStatement('revocation', PAYLOADS.revocation, OUTSIDER.privateKey)
  await membership.onRoster(C2A, { t: 'roster', nodes: [], notices: [forged] })
  await membership.takeNotices([forged], null)
  const refusal = { event: 'notice-refused', kind: 'forged', code: 'STATEMENT_INVALID', why: expect.any(String) }
  expect(refused).toMatchObject([
    { ...refusal, source: C2A },
    { ...refusal, source: 'the control plane' },
  ])
  expect([membership.notices(), sent, told]).toEqual([[], [], []])
})

test('[ID8] a node knows that it is revoked: from the notice, or because its own cluster refuses its links for this reason', async () => {
  const { membership } = await opened()
  const peer = await underToken(OUTSIDER.publicKey)
  await membership.onClusterNodes([memberOf(C1B, peer.jws)])
  membership.refusedAsRevoked({ by: 'them', node: C2A })
  membership.refusedAsRevoked({ by: 'us', node: C1B })
  expect(membership.revocation()).toBeNull()
  membership.refusedAsRevoked({ by: 'them', node: C1B })
  expect(membership.revocation()).toContain(C1B)
  membership.linkOpened({ node: C1B, cluster: C1, certificate: peer.certificate, protocol: 5 })
  expect(membership.revocation()).toBeNull()
  await membership.takeNotices([await revocationOf(C1A, NODE.publicKey)], null)
  expect(membership.revocation()).toBe(PAYLOADS.revocation.reason)
})

test('[MB47] a certificate of another cluster with a name from an admission is refused, also that of a master', async () => {
  const { membership, notices, masterships } = await opened()
  const { certificate } = await certificateOf({ node: C1B })
  masterships.set(C1, { node: C1B, key: certificate.key } as Mastership)
  expect(membership.objection(certificate)).toBeNull()
  notices.follow(changed(notices.trust.members, { kind: 'admit', member: FIFTH, nodes: [C1B] }, 10))
  expect(membership.objection(certificate)).toEqual({
    reason: 'other-node',
    why: 'c1-b is a node of c5, but this certificate is for c1',
  })
  expect(membership.objection({ ...certificate, cluster: FIFTH.cluster })).toBeNull()
})

test('[RG2] a node warns with each new name from the 24th on, long before its cluster has none left', async () => {
  const { node, membership } = await opened()
  const warn = vi.spyOn(node.log, 'warn')
  const { jws } = await certificateOf({ node: C1B })
  for (const count of [23, 24, 24, 25])
    await membership.onClusterNodes(Array.from({ length: count }, (_, at) => memberOf(`c1-n${at}` as NodeId, jws)))
  expect(warn.mock.calls).toEqual(
    [24, 25].map((used) => [{ event: 'few-names-left' }, expect.stringContaining(`c1 has used ${used} of its 32`)]),
  )
})
