import type { ClusterId, Instant } from '@baton/shared/base/ids'
import { foreignSilence } from '@baton/shared/core/mastership/audit/silence'
import { expect, test } from 'vitest'
import { AuditUnderTest, by, heard } from './fixture.ts'

const AFTER = 30_000

function silenceOf(audit: AuditUnderTest, cluster: string) {
  return foreignSilence(audit.state, cluster as ClusterId, audit.now as Instant)
}

function told(audit: AuditUnderTest) {
  return audit.sends.flatMap((each) => (each.kind === 'foreignSilence' ? [each] : []))
}

test('[RG6] the silence of a cluster is the shortest one that any other master reports', () => {
  const audit = new AuditUnderTest()
  audit.report(by('c2'), [], [heard('c1', 40_000), heard('c3', 5)])
  audit.report(by('c3'), [], [heard('c1', 31_000)])
  expect(silenceOf(audit, 'c1')).toEqual({ reporters: 2, clusters: 4, silentForMs: 31_000 })
  audit.report(by('c4'), [], [heard('c1', 200)])
  expect(silenceOf(audit, 'c1')).toEqual({ reporters: 3, clusters: 4, silentForMs: 200 })
})

test("[RG6] a master's report about its own cluster is ignored, and so are unknown clusters", () => {
  const audit = new AuditUnderTest()
  audit.report(by('c1'), [], [heard('c1', 99_000), heard('c9', 99_000)])
  expect(silenceOf(audit, 'c1')).toEqual({ reporters: 0, clusters: 4, silentForMs: 0 })
  expect(silenceOf(audit, 'c9').reporters).toBe(0)
})

test('[RG6] “never heard” counts as a silence since the first report of it, because it is unknown when the process started', () => {
  const audit = new AuditUnderTest()
  audit.report(by('c2'), [], [heard('c1', null)])
  expect(silenceOf(audit, 'c1').silentForMs).toBe(0)
  audit.now += 7_000
  audit.report(by('c2'), [], [heard('c1', null)])
  expect(silenceOf(audit, 'c1').silentForMs).toBe(7_000)
  audit.report(by('c2', 2), [], [heard('c1', null)])
  expect(silenceOf(audit, 'c1').silentForMs).toBe(0)
})

test('[RG6] a restarted process has still missed what it missed before', () => {
  const audit = new AuditUnderTest()
  audit.report(by('c2'), [], [heard('c1', 20_000)])
  audit.now += 1_000
  audit.report(by('c2'), [], [heard('c1', null)])
  expect(silenceOf(audit, 'c1').silentForMs).toBe(0)
})

test('[RG6] a report counts while it is recent, and ends when the silence ends', () => {
  const audit = new AuditUnderTest()
  audit.report(by('c2'), [], [heard('c1', 40_000)])
  audit.now += audit.state.policy.recoverAfterMs / 3
  expect(silenceOf(audit, 'c1')).toMatchObject({ reporters: 1, silentForMs: 40_000 })
  audit.now += 1
  expect(silenceOf(audit, 'c1').reporters).toBe(0)
})

test('[RG6] a report of an earlier master changes nothing', () => {
  const audit = new AuditUnderTest()
  audit.report(by('c2', 2), [], [heard('c1', 10)])
  audit.report(by('c2', 1), [], [heard('c1', 99_000)])
  expect(silenceOf(audit, 'c1').silentForMs).toBe(10)
})

test('[RG6] an authority is told repeatedly of a long silence that more than f masters report, and at once of its end', () => {
  const audit = new AuditUnderTest()
  audit.report(by('c2'), [], [heard('c1', AFTER)])
  expect(told(audit)).toEqual([])
  audit.report(by('c3'), [], [heard('c1', AFTER)])
  const silent = { kind: 'foreignSilence', cluster: 'c1', reporters: 2, clusters: 4, silentForMs: AFTER }
  expect(told(audit)).toEqual([silent])
  audit.now += AFTER / 6 - 1
  audit.report(by('c2'), [], [heard('c1', AFTER + 5_000)])
  expect(told(audit)).toHaveLength(1)
  audit.now += 1
  audit.send({ kind: 'tick' })
  expect(told(audit)).toHaveLength(2)
  audit.report(by('c4'), [], [heard('c1', 3)])
  expect(told(audit).at(-1)).toMatchObject({ reporters: 3, silentForMs: 3 })
  audit.report(by('c4'), [], [heard('c1', 5)])
  expect(told(audit)).toHaveLength(3)
})

test('[PO2, RG6] the short recoverAfter of one cluster does not make the reports about another one stale', () => {
  const audit = new AuditUnderTest()
  const recoverAfterOf = new Map([['c3' as ClusterId, 6_000]])
  audit.send({ kind: 'policy', policy: { ...audit.state.policy, recoverAfterOf } })
  for (const reporter of ['c2', 'c4']) audit.report(by(reporter), [], [heard('c1', 7_000), heard('c3', 7_000)])
  expect(told(audit).map(({ cluster }) => cluster)).toEqual(['c3'])
  audit.now += 2_001
  expect([silenceOf(audit, 'c1').reporters, silenceOf(audit, 'c3').reporters]).toEqual([2, 0])
})
