import type { Instant } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { createAudit } from '@baton/shared/core/mastership/audit/machine'
import { raisedCounters } from '@baton/shared/core/mastership/audit/tallies'
import type { StoredCounter } from '@baton/shared/core/mastership/audit/types'
import { describe, expect, test } from 'vitest'
import { founders } from '../../support/samples/member-lists.ts'
import { AuditUnderTest, by, CLUSTERS, entry, SEVEN } from './fixture.ts'

const WINDOW = 600_000

function errors(audit: AuditUnderTest, cluster: string, times: number, epoch = 1): void {
  const from = audit.events.length + 1
  for (let i = 0; i < times; i++) audit.equivocates(cluster, 100 * from + i, epoch)
}

describe('the threshold', () => {
  test('[PO8] a lower one orders nothing for earlier errors, and counts the next ones', () => {
    const audit = new AuditUnderTest()
    errors(audit, 'c2', 2)
    audit.send({ kind: 'policy', policy: { ...audit.state.policy, threshold: 2 } })
    errors(audit, 'c2', 1)
    expect(audit.orders).toEqual([])
    errors(audit, 'c2', 1)
    expect(audit.orders).toMatchObject([{ order: { why: '2 × equivocation' } }])
  })

  test('[PO8] an owner does not get rid of errors by a change of its own policy', () => {
    const audit = new AuditUnderTest()
    errors(audit, 'c2', 2)
    const recoverAfterOf = new Map([[by('c2').cluster, 9_000]])
    audit.send({ kind: 'policy', policy: { ...audit.state.policy, recoverAfterOf } })
    errors(audit, 'c2', 1)
    expect(audit.orders).toHaveLength(1)
  })

  test('[NW5] is exact: the error that reaches it causes the order, and later errors cause no other', () => {
    const audit = new AuditUnderTest()
    errors(audit, 'c2', 2)
    expect(audit.orders).toEqual([])
    errors(audit, 'c2', 1)
    expect(audit.kinds().at(-1)).toBe('threshold-passed')
    expect(audit.orders).toEqual([
      {
        kind: 'order',
        cluster: 'c2',
        order: { id: 'c2-1-threshold', node: 'c2-1', cause: 'threshold', why: '3 × equivocation' },
        bars: true,
      },
    ])
    errors(audit, 'c2', 5)
    expect(audit.orders).toHaveLength(1)
    expect(audit.kinds().filter((kind) => kind === 'threshold-passed')).toHaveLength(1)
  })

  test('[NW5] an order names the errors that reached it, even if one report contained more', () => {
    const audit = new AuditUnderTest()
    const heights = [1, 2, 3, 4, 5, 6]
    for (const cluster of ['c1', 'c3', 'c4'])
      audit.report(
        by(cluster),
        heights.map((height) => entry(height)),
      )
    audit.report(
      by('c2'),
      heights.map((height) => entry(height, 'bad')),
    )
    expect(audit.orders).toMatchObject([{ cluster: 'c2', order: { why: '3 × result-mismatch' } }])
  })

  test('[NW5, NW4] wrong results count once per height, and kinds of errors add up by their weights', () => {
    const audit = new AuditUnderTest(CLUSTERS, {
      weights: { 'result-mismatch': 1, equivocation: 2, 'invalid-proposal': 1, 'missed-votes': 1 },
    })
    for (const cluster of ['c1', 'c3', 'c4']) audit.report(by(cluster), [entry(5), entry(6)])
    audit.report(by('c2'), [entry(5, 'bad')])
    audit.report(by('c2'), [entry(5, 'bad')])
    expect(audit.orders).toEqual([])
    audit.equivocates('c2', 9)
    expect(audit.orders).toMatchObject([{ cluster: 'c2', order: { why: '1 × equivocation, 1 × result-mismatch' } }])
  })

  test('[NW5] errors expire: those older than the window do not count', () => {
    const audit = new AuditUnderTest()
    errors(audit, 'c2', 2)
    audit.now += WINDOW
    errors(audit, 'c2', 2)
    expect(audit.orders).toEqual([])
    audit.now += WINDOW - 1
    errors(audit, 'c2', 1)
    expect(audit.orders).toHaveLength(1)
  })

  test('[NW5] errors are counted per master and token, and start at zero with a grant', () => {
    const audit = new AuditUnderTest()
    errors(audit, 'c2', 2)
    audit.master('c2', 2)
    errors(audit, 'c2', 2, 2)
    expect(audit.orders).toEqual([])
    errors(audit, 'c2', 1, 1)
    expect(audit.orders).toEqual([])
    errors(audit, 'c2', 1, 2)
    expect(audit.orders).toMatchObject([{ order: { id: 'c2-2-threshold', node: 'c2-2' } }])
    audit.master('c2', 1)
    expect(audit.state.counters.get('c2' as never)?.by).toEqual(by('c2', 2))
  })

  test('[NW5] the number of stored errors is limited', () => {
    const audit = new AuditUnderTest()
    errors(audit, 'c2', LIMITS.auditErrors + 20)
    expect(audit.state.counters.get('c2' as never)?.errors).toHaveLength(LIMITS.auditErrors)
  })
})

describe('an automatic order', () => {
  test('[NW5] is the only one in the network: the next one waits until it has ended by a grant', () => {
    const audit = new AuditUnderTest(SEVEN)
    errors(audit, 'c2', 3)
    errors(audit, 'c5', 3)
    expect(audit.orders.map(({ cluster }) => cluster)).toEqual(['c2'])
    audit.master('c3', 2)
    expect(audit.orders).toHaveLength(1)
    const step = audit.master('c2', 2)
    expect(audit.orders.map(({ cluster }) => cluster)).toEqual(['c2', 'c5'])
    expect(step.write).toMatchObject([
      { kind: 'activeOrder', order: null },
      { kind: 'activeOrder', order: { order: { id: 'c5-1-threshold' } } },
    ])
  })

  test('[NW5] that had to wait is not given when its errors have expired', () => {
    const audit = new AuditUnderTest(SEVEN)
    errors(audit, 'c2', 3)
    errors(audit, 'c5', 3)
    audit.now += WINDOW
    audit.master('c2', 2)
    expect(audit.orders).toHaveLength(1)
  })

  test('[NW5] ends when the registry refuses it', () => {
    const audit = new AuditUnderTest(SEVEN)
    errors(audit, 'c2', 3)
    errors(audit, 'c5', 3)
    audit.send({ kind: 'orderEnded', id: 'another' })
    expect(audit.orders).toHaveLength(1)
    audit.send({ kind: 'orderEnded', id: 'c2-1-threshold' })
    expect(audit.orders.map(({ cluster }) => cluster)).toEqual(['c2', 'c5'])
  })

  test('[NW5] survives a restart of the audit, which gives no second one', () => {
    const audit = new AuditUnderTest(SEVEN)
    const order = { id: 'c7-4-threshold', node: by('c7', 4).node, cause: 'threshold', why: '3 × equivocation' } as const
    audit.state = createAudit(founders(7), {}, { by: by('c7', 4), order, bars: true })
    audit.sends.length = 0
    for (const cluster of SEVEN.slice(0, 6)) audit.master(cluster)
    errors(audit, 'c2', 3)
    audit.master('c7', 4)
    // The active order may never have arrived, so it is sent again.
    expect(audit.orders).toEqual([{ kind: 'order', cluster: 'c7', order, bars: true }])
    audit.master('c7', 5)
    expect(audit.orders.map(({ cluster }) => cluster)).toEqual(['c7', 'c2'])
  })

  test('[NW5, RG9] is repeated until the authority has recorded it', () => {
    const audit = new AuditUnderTest()
    errors(audit, 'c2', 3)
    audit.now += LIMITS.orderAgainMs - 1
    audit.send({ kind: 'tick' })
    expect(audit.orders).toHaveLength(1)
    audit.now += 1
    audit.send({ kind: 'tick' })
    expect(audit.orders[1]).toEqual(audit.orders[0])
    audit.send({ kind: 'orderTaken', id: 'another' })
    audit.now += LIMITS.orderAgainMs
    audit.send({ kind: 'tick' })
    expect(audit.orders).toHaveLength(3)
    audit.send({ kind: 'orderTaken', id: 'c2-1-threshold' })
    audit.now += LIMITS.orderAgainMs
    expect(audit.send({ kind: 'tick' }).send).toEqual([])
  })
})

describe('too many suspects', () => {
  test('[NW5] when more than f clusters reach the threshold within one window, no order is given, and there is one alert', () => {
    const audit = new AuditUnderTest()
    errors(audit, 'c2', 3)
    audit.master('c2', 2)
    errors(audit, 'c3', 3)
    errors(audit, 'c4', 3)
    expect(audit.orders.map(({ cluster }) => cluster)).toEqual(['c2'])
    expect(audit.events.filter(({ event }) => event === 'too-many-suspects')).toEqual([
      { event: 'too-many-suspects', clusters: ['c2', 'c3'] },
    ])
  })

  test('[NW5] after the window, a cluster that is still at the threshold gets its order', () => {
    const audit = new AuditUnderTest()
    errors(audit, 'c2', 3)
    audit.master('c2', 2)
    audit.now += WINDOW / 2
    errors(audit, 'c3', 3)
    expect(audit.orders).toHaveLength(1)
    audit.now += WINDOW / 2 - 1
    audit.send({ kind: 'tick' })
    expect(audit.orders).toHaveLength(1)
    audit.now += 1
    audit.send({ kind: 'tick' })
    expect(audit.orders.map(({ cluster }) => cluster)).toEqual(['c2', 'c3'])
  })

  test('[NW5] in a network with f = 0, no order is given automatically', () => {
    const audit = new AuditUnderTest(CLUSTERS.slice(0, 3))
    errors(audit, 'c2', 3)
    expect(audit.orders).toEqual([])
    expect(audit.kinds()).toContain('too-many-suspects')
  })
})

describe('a restart of the directory', () => {
  /** Stores the counters as the directory does. */
  function failing(...masters: readonly (readonly [cluster: string, errors: number, epoch?: number])[]) {
    const audit = new AuditUnderTest()
    const stored = new Map<string, StoredCounter>()
    for (const [cluster, times, epoch = 1] of masters) {
      audit.master(cluster, epoch)
      for (let error = 0; error < times; error++) {
        const before = audit.state
        errors(audit, cluster, 1, epoch)
        for (const one of raisedCounters(before, audit.state, audit.now as Instant)) stored.set(cluster, one.stored)
      }
    }
    return (afterMs: number) => {
      const restarted = new AuditUnderTest()
      restarted.now += afterMs
      for (const [cluster, , epoch] of masters) restarted.master(cluster, epoch)
      restarted.send({ kind: 'stored', counters: [...stored.values()] })
      return restarted
    }
  }

  test('[NW5] orders a switch for stored errors only within their window', () => {
    const restart = failing(['c2', 3])
    expect([restart(WINDOW - 1).orders.length, restart(WINDOW).orders.length]).toEqual([1, 0])
  })

  test('[NW5] forgets no suspect, also if its master was replaced', () => {
    const audit = failing(['c1', 3], ['c1', 1, 2], ['c2', 3])(1_000)
    expect([audit.orders, audit.kinds()]).toEqual([[], ['too-many-suspects']])
  })
})
