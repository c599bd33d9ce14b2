/** RG2: a process that has only its disk drops no node from the sync set, except by a recovery. */

import type { LogIndex, UnixMs } from '@baton/shared/base/ids'
import { alertOf } from '@baton/shared/core/mastership/registry/alerts'
import type { ClusterPolicy } from '@baton/shared/formats/genesis/genesis'
import { describe, expect, test } from 'vitest'
import { A, B, C, foundedCluster, POLICY, type RegistryUnderTest, token } from './fixture.ts'

const OWN = { kind: 'own' } as const
const REFUSED = { kind: 'refused' } as const
const RESTARTED = { restarted: true } as const
const RECOVER = { restarted: true, recover: true } as const
const SHORT = { durableIndex: 3 as LogIndex } as const
const WAITS = { code: 'NOT_ELECTABLE', retryAfterMs: POLICY.masterTtlMs } as const

/** The master is dead, and its standby has restarted. */
function withRestartedStandby(policy: Partial<ClusterPolicy> = {}): RegistryUnderTest {
  const cluster = foundedCluster(policy)
  cluster.close(A)
  cluster.register(B)
  cluster.report(B, RESTARTED)
  return cluster
}

function recovering(): RegistryUnderTest {
  const cluster = withRestartedStandby()
  expect(cluster.claim(B, REFUSED, RECOVER)).toEqual({ ok: true })
  return cluster
}

describe('the claim of a restarted process', () => {
  test('[RG2] is granted clean, with the whole sync set, to the master', () => {
    const cluster = foundedCluster()
    expect(cluster.claim(A, OWN, RESTARTED)).toEqual({ ok: true })
    expect(cluster.registry).toMatchObject({ epoch: 2, syncSet: [A, B], recovery: null })
  })

  test('[RG2 RC3] with recover is granted as recovering without the wait of RG6, and the mark keeps the claimant', () => {
    const { registry } = recovering()
    expect(registry).toMatchObject({ epoch: 2, master: B, syncSet: [B], lastGrant: { recovering: true } })
    expect(registry.recovery).toEqual({
      lastClean: { token: token(1), syncSet: [A, B], lengths: [A, B].map((node) => ({ node, length: 10 })) },
    })
  })

  test('[RG2 RG3] with recover is refused while the master is heard, and from outside the sync set', () => {
    const cluster = foundedCluster()
    expect(cluster.claim(B, { kind: 'silence', forMs: 500 }, RECOVER)).toMatchObject({ code: 'MASTER_ALIVE' })
    expect(withRestartedStandby().claim(C, REFUSED, RECOVER)).toMatchObject({ code: 'NOT_ELECTABLE' })
  })

  test('[RG2 EL6] with less log than it has acknowledged is granted as recovering, and its log is listed as short', () => {
    const cluster = foundedCluster()
    cluster.close(B)
    cluster.register(A)
    cluster.report(A, { ...RESTARTED, ...SHORT })
    expect(cluster.claim(A, OWN, { ...RESTARTED, ...SHORT })).toEqual({ ok: true })
    expect(cluster.registry.recovery).toEqual({
      lastClean: { token: token(1), syncSet: [B], short: [A], lengths: [A, B].map((node) => ({ node, length: 10 })) },
    })
  })

  test('[RG2 EL6] that has read the log of its standby, and still has less than it acknowledged, recovers without waiting for that standby', () => {
    const cluster = foundedCluster()
    cluster.register(A)
    cluster.report(A, SHORT)
    cluster.report(B)
    expect(cluster.claim(A, OWN, { ...RESTARTED, ...SHORT })).toMatchObject({ ...WAITS, code: 'STALE' })
    expect(cluster.claim(A, OWN, SHORT)).toEqual({ ok: true })
    expect(cluster.registry.recovery?.lastClean).toMatchObject({ short: [A] })
  })

  test('[RG2 EL6] that a report of its grown log has overtaken starts no recovery, and its repeat is granted clean', () => {
    const cluster = foundedCluster()
    const grown = { durableIndex: 1_000 as LogIndex }
    cluster.close(B)
    cluster.register(A)
    cluster.report(A, grown)
    expect(cluster.claim(A, OWN, RESTARTED)).toMatchObject(WAITS)
    expect(cluster.claim(A, OWN, { ...RESTARTED, ...grown })).toEqual({ ok: true })
    expect(cluster.registry.recovery).toBeNull()
  })

  test.each<[string, (cluster: RegistryUnderTest) => unknown]>([
    ['is of an earlier session', (cluster) => cluster.register(A)],
    [
      'is under a lower token',
      (cluster) => cluster.report(A, { ...SHORT, token: token(0), longest: 1_000 as LogIndex }),
    ],
    ['is old', (cluster) => Object.assign(cluster, { now: cluster.now + 60_000 })],
  ])('[RG2 EL6] with less log is granted as recovering when the report of the whole log %s', (_, happens) => {
    const cluster = foundedCluster()
    cluster.close(B)
    cluster.report(A)
    happens(cluster)
    expect(cluster.claim(A, OWN, { ...RESTARTED, ...SHORT })).toEqual({ ok: true })
    expect(cluster.registry.lastGrant.recovering).toBe(true)
  })

  test('[RG2 EL6] is refused when the node must re-sync', () => {
    const cluster = withRestartedStandby()
    cluster.report(B, { ...RESTARTED, complete: false })
    expect(cluster.claim(B, REFUSED, RECOVER)).toMatchObject({ code: 'NOT_ELECTABLE' })
  })

  test('[RG2 RC3] during a recovery leaves the mark as it is', () => {
    const cluster = recovering()
    const { recovery } = cluster.registry
    expect(cluster.claim(B, OWN, RESTARTED)).toEqual({ ok: true })
    expect(cluster.registry).toMatchObject({ epoch: 3, lastGrant: { recovering: true }, recovery })
  })

  test.each<[string, (cluster: RegistryUnderTest) => unknown]>([
    ['has no session', (cluster) => cluster.close(B)],
    ['has restarted too', (cluster) => cluster.report(B, RESTARTED)],
    ['must re-sync', (cluster) => cluster.report(B, { complete: false })],
  ])('[RG2] with recover waits while a current standby reports, but not when that node %s', (_, happens) => {
    const cluster = foundedCluster()
    expect(cluster.claim(A, OWN, RECOVER)).toMatchObject({
      ...WAITS,
      why: expect.stringContaining(`${B} can take over`),
    })
    happens(cluster)
    expect(cluster.claim(A, OWN, RECOVER)).toEqual({ ok: true })
  })

  test.each([
    ['signs for an engine', {}, { signs: true }],
    ['recovers by operator', { recovery: 'operator' }, {}],
  ] as const)('[RG2 RG6] with recover waits for a fence in a cluster that %s', (_, policy, more) => {
    const cluster = withRestartedStandby(policy)
    const claim = () => cluster.claim(B, REFUSED, { ...RECOVER, ...more })
    expect(claim()).toMatchObject({ ...WAITS, why: expect.stringContaining('fence') })
    expect(cluster.fence(A)).toEqual({ ok: true })
    expect(claim()).toEqual({ ok: true })
    expect(cluster.registry).toMatchObject({ lastGrant: { recovering: true }, fenced: null })
  })
})

describe('a standby that reports a restart', () => {
  test('[RG2 RG9] does not keep a barred master from its next epoch', () => {
    const cluster = foundedCluster()
    cluster.order('o-1', A)
    expect(cluster.claim(A, OWN)).toMatchObject({ code: 'NOT_ELECTABLE' })
    cluster.report(B, RESTARTED)
    expect(cluster.claim(A, OWN)).toEqual({ ok: true })
  })

  test('[RG2 RG9] a barred master is told that its disk is stale', () => {
    const cluster = foundedCluster()
    cluster.order('o-1', A)
    cluster.register(A)
    cluster.report(A, SHORT)
    expect(cluster.claim(A, OWN, { ...RESTARTED, ...SHORT })).toMatchObject({ code: 'STALE' })
  })

  test.each([B, null])('[RG2 EL8] gets no planned switchover until it is current: to %s', (to) => {
    const cluster = foundedCluster()
    const ask = () => cluster.operator({ act: 'switchover', id: 's-1', to, at: 0 as UnixMs })
    cluster.report(B, RESTARTED)
    expect(ask()).toMatchObject({ code: 'NOT_ELECTABLE', why: expect.stringContaining(`${B} has restarted`) })
    cluster.report(B)
    expect(ask()).toEqual({ ok: true })
  })
})

test('[RC3] a recovery that ends without a log is recorded as a fallback and raises an alert; one with all logs is not', () => {
  const eventsAfter = (missing?: readonly (typeof A)[]) => {
    const cluster = recovering()
    expect(cluster.recovered(B, { kind: 'log', from: B, missing })).toEqual({ ok: true })
    expect(cluster.registry.recovery).toBeNull()
    return cluster.last!.events.map((one) => ({ event: one.event, alert: alertOf(one), why: one.why }))
  }
  expect(eventsAfter()).toMatchObject([{ event: 'recovery-ended', alert: null }])
  expect(eventsAfter([A])).toMatchObject([
    { event: 'recovery-fallback', alert: 'recovery-fallback', why: expect.stringContaining(`without that of ${A}`) },
    { event: 'recovery-ended', alert: null },
  ])
})
