import type { LogIndex } from '@baton/shared/base/ids'
import { expect, test } from 'vitest'
import { A, B, C, foundedCluster, POLICY, token } from './fixture.ts'

const SILENCE = { kind: 'silence', forMs: 2_000 } as const
const TTL = POLICY.masterTtlMs

test('[RG3] refuses a claim while the master is heard, and says when to claim again', () => {
  const cluster = foundedCluster()
  cluster.now += 400
  cluster.report(A)
  cluster.now += 300
  expect(cluster.claim(B, SILENCE)).toMatchObject({ ok: false, code: 'MASTER_ALIVE', retryAfterMs: TTL - 300 })
  cluster.now += TTL - 301
  expect(cluster.claim(B, SILENCE)).toMatchObject({ ok: false, code: 'MASTER_ALIVE', retryAfterMs: 1 })
  cluster.now += 1
  expect(cluster.claim(B, SILENCE)).toEqual({ ok: true })
})

test('[RG3] a recent report of any other node keeps the master alive, according to the age in the report', () => {
  const cluster = foundedCluster()
  cluster.now += 5_000
  cluster.report(C, { heardMasterMs: 200, heardSyncSetMs: null })
  expect(cluster.claim(B, SILENCE)).toMatchObject({ ok: false, code: 'MASTER_ALIVE', retryAfterMs: TTL - 200 })
  cluster.report(C, { heardMasterMs: TTL })
  expect(cluster.claim(B, SILENCE)).toEqual({ ok: true })
})

test('[RG3] a master that reports that it is stalled, or that it follows, does not count as heard', () => {
  for (const said of [{ stalled: true }, { role: 'follower' }] as const) {
    const cluster = foundedCluster()
    cluster.now += TTL
    cluster.report(A, said)
    expect(cluster.claim(B, SILENCE)).toEqual({ ok: true })
  }
})

test('[RG3] reports from an earlier epoch do not count for the current one', () => {
  const cluster = foundedCluster()
  cluster.reshape([A, B, C])
  expect(cluster.claim(A, { kind: 'own' })).toEqual({ ok: true })
  cluster.now += TTL
  cluster.report(C, { token: token(1), heardMasterMs: 0, heardSyncSetMs: null })
  cluster.report(A, { token: token(1) })
  expect(cluster.claim(B, SILENCE)).toEqual({ ok: true })
})

test('[RG3] a new master counts as heard at the time of its grant', () => {
  const cluster = foundedCluster()
  cluster.reshape([A, B, C])
  cluster.close(A)
  cluster.claim(B, { kind: 'refused' })
  cluster.now += TTL - 1
  expect(cluster.claim(C, SILENCE)).toMatchObject({ ok: false, code: 'MASTER_ALIVE' })
  cluster.now += 1
  expect(cluster.claim(C, SILENCE)).toEqual({ ok: true })
})

test('[RG3] after a restart, silence counts as evidence only after the grace time and a report of a standby', () => {
  const cluster = foundedCluster()
  cluster.now += 60_000
  cluster.restart()
  cluster.register(B)
  cluster.report(B)
  expect(cluster.claim(B, SILENCE)).toMatchObject({ code: 'STARTUP_GRACE', retryAfterMs: POLICY.startupGraceMs })
  cluster.now += POLICY.startupGraceMs
  expect(cluster.claim(B, SILENCE)).toEqual({ ok: true })
})

test('[RG3] the grace time does not end while no standby has reported', () => {
  const cluster = foundedCluster()
  cluster.restart()
  cluster.register(C)
  cluster.now += 60_000
  cluster.report(C)
  expect(cluster.claim(B, SILENCE)).toMatchObject({ code: 'STARTUP_GRACE', retryAfterMs: null })
})

test('[RG3] answers every report, and sends the state to a node with an older one', () => {
  const cluster = foundedCluster()
  const session = cluster.session(B)
  expect(cluster.report(B, { report: 7 }).send).toEqual([{ kind: 'heard', session, report: 7 }])
  expect(cluster.report(B, { report: 8, token: token(0) }).send).toEqual([
    { kind: 'heard', session, report: 8 },
    { kind: 'state', session },
  ])
})

test('[RG3] ignores a report from a superseded session', () => {
  const cluster = foundedCluster()
  const session = cluster.session(A)
  cluster.register(A)
  const report = {
    report: 1,
    token: token(1),
    role: 'master',
    stalled: false,
    height: 1,
    heardMasterMs: null,
    heardSyncSetMs: null,
    policy: 0,
  } as const
  const late = cluster.send({ kind: 'report', node: A, session, report: { ...report, durableIndex: 10 as LogIndex } })
  expect(late.rejected?.code).toBe('PEER_UNEXPECTED')
})

test('[RG3] the newest session of a node wins, and the older one is closed', () => {
  const cluster = foundedCluster()
  const older = cluster.session(B)
  const opened = cluster.send({ kind: 'sessionOpened', node: B, session: 'newer' })
  expect(opened.send).toEqual([{ kind: 'closeSession', session: older }])
  expect(cluster.close(B).send).toEqual([{ kind: 'sessionClosed', node: B }])
})
