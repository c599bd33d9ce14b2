import type { ClusterId, Instant } from '@baton/shared/base/ids'
import { decidedHeight } from '@baton/shared/core/mastership/audit/members'
import { foreignSilence } from '@baton/shared/core/mastership/audit/silence'
import type { MemberList } from '@baton/shared/formats/members/member-list'
import { expect, test } from 'vitest'
import { founders, withObserver, without, withVoter } from '../../support/samples/member-lists.ts'
import { AuditUnderTest, by, entry, heard } from './fixture.ts'

const OBSERVED = withObserver(founders(4), 5, 10)
const JOINED = withVoter(OBSERVED, 'c5', 20)

function auditOf(members: MemberList): AuditUnderTest {
  const audit = new AuditUnderTest(undefined, { missedInARow: 1 })
  audit.send({ kind: 'members', members })
  audit.master('c5')
  return audit
}

function wrongAt(height: number, agreeing: readonly string[]): readonly string[] {
  const audit = auditOf(JOINED)
  audit.report(by('c1'), [entry(height, 'bad')])
  for (const cluster of agreeing) audit.report(by(cluster), [entry(height)])
  return audit.kinds()
}

test('[MB25] a result is agreed by more than two thirds of the voters of its height', () => {
  expect(wrongAt(19, ['c2', 'c3', 'c5'])).toEqual([])
  expect(wrongAt(19, ['c2', 'c3', 'c4'])).toEqual(['result-mismatch'])
  expect(wrongAt(20, ['c2', 'c3', 'c4'])).toEqual([])
  expect(wrongAt(20, ['c2', 'c3', 'c4', 'c5'])).toEqual(['result-mismatch'])
})

test('[MB25] the wrong results of an observer are events, and cause no order', () => {
  const audit = auditOf(OBSERVED)
  const heights = Array.from({ length: 20 }, (_, n) => 10 + n)
  for (const cluster of ['c1', 'c2', 'c3', 'c5']) {
    audit.report(
      by(cluster),
      heights.map((height) => entry(height, cluster === 'c5' ? 'bad' : 'good')),
    )
  }
  expect(audit.kinds()).toEqual(heights.map(() => 'result-mismatch'))
  expect(audit.orders).toEqual([])
})

test('[MB25] only voters of a height accuse, and report missed votes', () => {
  const audit = auditOf(JOINED)
  const blame = (height: number) => {
    for (const cluster of ['c2', 'c5']) audit.accuses(cluster, 'c1', height)
    for (const cluster of ['c2', 'c5']) audit.reportMissed(by(cluster), height, by('c1'))
    for (const cluster of ['c3', 'c4']) audit.report(by(cluster), [entry(height)])
  }
  blame(19)
  expect(audit.kinds()).toEqual([])
  blame(20)
  expect(audit.kinds()).toEqual(['invalid-proposal', 'missed-votes'])
})

test('[MB25] a liar gains nothing by naming a height that had fewer voters', () => {
  const audit = new AuditUnderTest(['c1', 'c2', 'c3'] as ClusterId[])
  audit.send({ kind: 'members', members: withVoter(withObserver(founders(3), 4, 10), 'c4', 20) })
  audit.accuses('c2', 'c1', 5)
  expect(audit.kinds()).toEqual([])
})

test('[MB25] what a former member has said no longer counts, and the order against it ends', () => {
  const audit = auditOf(JOINED)
  audit.accuses('c2', 'c1', 25)
  for (let height = 1; audit.orders.length === 0; height++) audit.equivocates('c2', height)
  const done = audit.send({ kind: 'members', members: without(JOINED, 'c2', 30) })
  expect(done.write).toEqual([{ kind: 'activeOrder', order: null }])
  audit.accuses('c3', 'c1', 25)
  expect(audit.kinds()).not.toContain('invalid-proposal')
  expect(audit.report(by('c2'), [entry(25)]).rejected?.code).toBe('UNKNOWN_CLUSTER')
})

test('[MB25] an older list does not bring a former member back', () => {
  const audit = auditOf(without(JOINED, 'c2', 30))
  audit.send({ kind: 'members', members: JOINED })
  expect(audit.master('c2').rejected?.code).toBe('UNKNOWN_CLUSTER')
})

test('[MB25, RG6] an observer reports no silence, and is silent itself when its reports have ended', () => {
  const audit = auditOf(OBSERVED)
  const silenceOf = (cluster: string) => foreignSilence(audit.state, cluster as ClusterId, audit.now as Instant)
  audit.report(by('c5'), [], [heard('c1', 0)])
  audit.now += 4_000
  for (const cluster of ['c2', 'c3']) audit.report(by(cluster), [], [heard('c1', 50_000), heard('c5', 90_000)])
  expect(silenceOf('c1')).toEqual({ reporters: 2, clusters: 4, silentForMs: 50_000 })
  expect(silenceOf('c5')).toEqual({ reporters: 2, clusters: 4, silentForMs: 4_000 })
})

test('[MB26] a height is known as decided by a change, or by the reports of more than f voters', () => {
  const audit = auditOf(JOINED)
  audit.report(by('c1'), [entry(99)])
  expect(decidedHeight(audit.state)).toBe(18)
  audit.report(by('c2'), [entry(25)])
  expect(decidedHeight(audit.state)).toBe(25)
})
