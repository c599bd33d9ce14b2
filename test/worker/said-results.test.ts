/** NW4: the signed reports attached to a finding, and which of them are left out when there is no room. */

import type { Instant, Jws } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { step } from '@baton/shared/core/mastership/audit/machine'
import type { AuditEvent, AuditInput } from '@baton/shared/core/mastership/audit/types'
import { expect, test } from 'vitest'
import { SaidResults } from '../../worker/src/objects/directory/said-results.ts'
import { AuditUnderTest, by, entry, SEVEN } from '../unit/audit/fixture.ts'

/** Each cluster reports height 5. The one with the wrong result comes first. */
function reported(length: number) {
  const audit = new AuditUnderTest(SEVEN)
  const said = new SaidResults()
  const statements = new Map<string, Jws>()
  for (const cluster of SEVEN) {
    const results = [entry(5, cluster === 'c1' ? 'bad' : 'good')]
    const input = { kind: 'report', by: by(cluster), results, missed: [], heard: [] } as const satisfies AuditInput
    const statement = cluster.repeat(length / cluster.length) as Jws
    statements.set(cluster, statement)
    audit.send(input)
    said.keep(audit.state, input, statement)
    // Sent again, as after a lost answer: the first report is kept.
    expect(step(audit.state, input, { now: audit.now as Instant }).events).toEqual([])
    said.keep(audit.state, input, 'another.one.later' as Jws)
  }
  const [event] = audit.events as [Extract<AuditEvent, { event: 'result-mismatch' }>]
  return { evidence: said.behind(audit.state, event), event, statements }
}

test('[NW4] the accused master’s report comes first, then those of the agreeing clusters, each in its first version', () => {
  const { evidence, event, statements } = reported(100)
  expect(event).toMatchObject({ event: 'result-mismatch', by: { cluster: 'c1' } })
  expect(evidence).toEqual({ reports: ['c1', ...event.agreeing].map((cluster) => statements.get(cluster)) })
})

test('[NW4] reports that would make an event too large are left out and counted, but never that of the accused master', () => {
  const { evidence, event, statements } = reported(LIMITS.evidenceCharacters / 2)
  expect(evidence.reports).toEqual([statements.get('c1'), statements.get(event.agreeing[0]!)])
  expect(evidence.leftOut).toBe(event.agreeing.length - 1)
})
