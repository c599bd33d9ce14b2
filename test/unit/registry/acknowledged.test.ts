import type { Instant, LogIndex } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { RegistryWrite } from '@baton/shared/core/mastership/registry/messages'
import { expect, test } from 'vitest'
import { A, B, foundedCluster, POLICY, type RegistryUnderTest, token } from './fixture.ts'

const at = (index: number) => ({ durableIndex: index as LogIndex })

/** The process of B restarts, and B is the node that would claim. */
function afterRestartOfB(index: number) {
  const cluster = foundedCluster()
  cluster.report(B, at(100))
  cluster.close(B)
  cluster.register(B)
  cluster.report(B, at(index))
  cluster.close(A)
  return cluster
}

test('[EL6] a node that comes back with a shorter log is not electable until it has caught up', () => {
  const cluster = afterRestartOfB(60)
  expect(cluster.claim(B, { kind: 'refused' }, at(60))).toMatchObject({ code: 'NOT_ELECTABLE' })
  cluster.report(B, at(99))
  expect(cluster.claim(B, { kind: 'refused' }, at(99))).toMatchObject({ code: 'NOT_ELECTABLE' })
  cluster.report(B, at(100))
  expect(cluster.claim(B, { kind: 'refused' }, at(100))).toEqual({ ok: true })
})

test('[EL6] a claim of an earlier process does not count when the node has reported since then that it must re-sync', () => {
  const cluster = foundedCluster()
  cluster.report(B, at(100))
  cluster.close(B)
  cluster.register(B)
  cluster.report(B, { ...at(0), complete: false })
  cluster.close(A)
  expect(cluster.claim(B, { kind: 'refused' }, at(100))).toMatchObject({ code: 'NOT_ELECTABLE' })
  cluster.report(B, { ...at(100), complete: true })
  expect(cluster.claim(B, { kind: 'refused' }, at(100))).toEqual({ ok: true })
})

test('[EL6] a node that is refused because of its reported log may claim again, because an old report may have arrived late', () => {
  const cluster = foundedCluster()
  cluster.report(B, at(100))
  cluster.report(B, { ...at(0), complete: false })
  cluster.close(A)
  const refused = { ok: false, code: 'NOT_ELECTABLE', retryAfterMs: POLICY.masterTtlMs }
  expect(cluster.claim(B, { kind: 'refused' }, at(100))).toMatchObject(refused)
})

test('[EL6] reports from before its session closed may be outdated when its claim comes through a peer', () => {
  const cluster = foundedCluster()
  cluster.report(B, { ...at(0), complete: false })
  cluster.close(B)
  cluster.close(A)
  expect(cluster.claim(B, { kind: 'refused' }, at(100))).toEqual({ ok: true })
})

test('[EL6] a node with an empty disk cannot hide its loss by reporting a lower token first', () => {
  const cluster = foundedCluster()
  cluster.report(B, at(100))
  cluster.close(B)
  cluster.register(B)
  cluster.report(B, { ...at(0), token: token(0) })
  cluster.report(B, at(0))
  cluster.close(A)
  expect(cluster.claim(B, { kind: 'refused' }, at(0))).toMatchObject({ code: 'NOT_ELECTABLE' })
})

test('[EL6] a process that has reported its complete log may truncate it to match its master’s', () => {
  const cluster = foundedCluster()
  cluster.report(B, at(100))
  cluster.report(B, at(90))
  cluster.close(A)
  expect(cluster.claim(B, { kind: 'refused' }, at(90))).toEqual({ ok: true })
})

test.each([
  ['a node that had the complete log is accepted', 100, { ok: true }],
  ['a node that had not is missing entries', 99, { code: 'NOT_ELECTABLE' }],
])('[EL6] a log was truncated without the authority noticing: %s', (_, longest, outcome) => {
  const cluster = foundedCluster()
  cluster.report(B, at(100))
  cluster.close(B)
  cluster.restart()
  cluster.register(A)
  cluster.register(B)
  cluster.report(B, { ...at(90), longest: longest as LogIndex })
  cluster.close(A)
  cluster.now += 60_000
  expect(cluster.claim(B, { kind: 'refused' }, at(90))).toMatchObject(outcome)
})

test('[EL6] a truncation is written at once', () => {
  const cluster = foundedCluster()
  cluster.report(B, at(100))
  cluster.close(B)
  cluster.register(B)
  cluster.report(B, at(100))
  const { write } = cluster.report(B, at(90))
  expect(write).toEqual([{ kind: 'acknowledged', node: B, acknowledged: { token: token(1), ...at(90), isOpen: true } }])
})

test.each([
  ['no more than the log of the new master', 10, 9, 10],
  ['everything, when the master has more', 200, 99, 100],
])('[EL6] after a grant, a node still needs what it had acknowledged before: %s', (_, ofMaster, short, whole) => {
  const cluster = foundedCluster()
  cluster.report(B, at(100))
  cluster.close(B)
  cluster.claim(A, { kind: 'own' }, at(ofMaster))
  cluster.restart()
  cluster.register(A)
  // The disk of B was put back, and its process knows of the new epoch.
  cluster.register(B)
  cluster.report(B, at(short))
  cluster.close(A)
  expect(cluster.claim(B, { kind: 'refused' }, at(short))).toMatchObject({ code: 'NOT_ELECTABLE' })
  cluster.report(B, at(whole))
  expect(cluster.claim(B, { kind: 'refused' }, at(whole))).toEqual({ ok: true })
})

test('[EL6] what a node acknowledged survives a restart of the authority', () => {
  const cluster = foundedCluster()
  cluster.report(B, at(100))
  cluster.close(B)
  cluster.restart()
  cluster.register(A)
  cluster.close(A)
  expect(cluster.claim(B, { kind: 'refused' }, at(99))).toMatchObject({ code: 'NOT_ELECTABLE' })
})

test.each(['reports', 'claims'])(
  '[EL6] a node that %s with a shorter log is still refused after a restart of the authority',
  (does) => {
    const cluster = foundedCluster()
    cluster.report(B, at(100))
    // Its next process opens a session before the old one has closed.
    cluster.register(B)
    if (does === 'reports') cluster.report(B, at(60))
    else expect(cluster.claim(B, { kind: 'refused' }, at(60))).toMatchObject({ code: 'NOT_ELECTABLE' })
    cluster.restart()
    cluster.register(A)
    cluster.close(A)
    expect(cluster.claim(B, { kind: 'refused' }, at(60))).toMatchObject({ code: 'NOT_ELECTABLE' })
  },
)

/** Time passes, while every node goes on reporting what it has reported last. */
function pass(cluster: RegistryUnderTest, ms: number): void {
  const { hearing } = cluster.state
  cluster.now += ms
  const reports = new Map([...hearing.reports].map(([node, last]) => [node, { ...last, at: cluster.now as Instant }]))
  cluster.state = { ...cluster.state, hearing: { ...hearing, reports } }
}

test('[RG3, EL6] reports are written with a new token or after a close, and otherwise at most once a minute', () => {
  const cluster = foundedCluster()
  const written = (writes: readonly RegistryWrite[]) => writes.filter((write) => write.kind === 'acknowledged')
  const quiet = cluster.report(B, at(11))
  expect(written(quiet.write)).toEqual([])
  expect(quiet.timers).toEqual([{ name: 'flush', after: LIMITS.reportWriteMs }])
  pass(cluster, LIMITS.reportWriteMs - 1)
  expect(written(cluster.report(B, at(12)).write)).toEqual([])
  pass(cluster, 1)
  expect(written(cluster.send({ kind: 'tick' }).write)).toMatchObject([{ node: B, acknowledged: { durableIndex: 12 } }])
  expect(written(cluster.report(B, at(13)).write)).toEqual([])
  expect(written(cluster.close(B).write)).toMatchObject([{ node: B, acknowledged: { durableIndex: 13 } }])
  cluster.claim(A, { kind: 'own' })
  expect(written(cluster.last!.write)).toHaveLength(3)
})

test('[EL6] waiting reports are written together, as soon as one of them has waited long enough', () => {
  const cluster = foundedCluster()
  const written = (writes: readonly RegistryWrite[]) =>
    writes.flatMap((write) => (write.kind === 'acknowledged' ? write.node : []))
  cluster.report(A, at(20))
  cluster.report(B, at(20))
  pass(cluster, LIMITS.reportWriteMs)
  cluster.send({ kind: 'tick' })
  cluster.report(B, at(21))
  pass(cluster, LIMITS.reportWriteMs / 2)
  cluster.report(A, at(22))
  pass(cluster, LIMITS.reportWriteMs / 2)
  const both = cluster.report(B, at(23))
  expect(written(both.write).sort()).toEqual([A, B])
  expect(both.timers).toEqual([])
  expect(cluster.report(A, at(24)).timers).toEqual([{ name: 'flush', after: LIMITS.reportWriteMs }])
  // A close writes only its own node, and the others keep waiting.
  const closed = cluster.close(B)
  expect(written(closed.write)).toEqual([B])
  expect(closed.timers).toEqual([{ name: 'flush', after: LIMITS.reportWriteMs }])
})

test.each([
  ['its session had closed', (cluster: RegistryUnderTest) => cluster.close(B), undefined],
  ['it had fallen silent', (cluster: RegistryUnderTest) => silence(cluster), undefined],
  ['it was running', () => {}, [B]],
])('[RC3] a restarted authority has heard a log to its end unless the node was running: %s', (_, before, unheard) => {
  const cluster = foundedCluster()
  cluster.close(A)
  before(cluster)
  cluster.restart()
  cluster.register(B)
  cluster.report(B, { restarted: true })
  cluster.now += cluster.policy.startupGraceMs
  expect(cluster.claim(B, { kind: 'silence', forMs: 0 }, { restarted: true, recover: true })).toEqual({ ok: true })
  expect(cluster.registry.recovery?.lastClean.unheard).toEqual(unheard)
})

function silence(cluster: RegistryUnderTest): void {
  cluster.now += LIMITS.standbySilentMs
  cluster.send({ kind: 'tick' })
}
