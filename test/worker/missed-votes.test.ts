import type { Epoch, Generation, Jws } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { AUDIT_DEFAULTS } from '@baton/shared/formats/genesis/audit-policy'
import { peekStatement } from '@baton/shared/trust/statements'
import { expect, test } from 'vitest'
import { allMasters, authority, bring, eventsOf, F, RIGHT, reportOf } from './audited.ts'
import { eventually } from './eventually.ts'

/** Number of heights decided without the cluster before a switch is ordered. */
const NEEDED = AUDIT_DEFAULTS.missedInARow * AUDIT_DEFAULTS.threshold

test('[NW5] votes missed at sixty heights in a row, and not one earlier, order a switch without a bar', async () => {
  const [silent, ...others] = await allMasters()
  const { cluster, node } = silent!
  const report = async (from: number, to: number) => {
    const results = Array.from({ length: to - from + 1 }, (_, index) => {
      return { height: from + index, block: RIGHT, result: RIGHT }
    })
    const missed = [{ cluster, generation: 0 as Generation, epoch: 1 as Epoch, from, to }]
    for (const master of others) {
      expect(await bring('results', await reportOf(master, [], { results, missed }), master)).toEqual({
        ok: true,
        value: null,
      })
    }
  }
  const view = async () => {
    const status = await authority(cluster).status(cluster)
    return status.ok ? status.value.state : null
  }
  expect(NEEDED).toBeLessThan(LIMITS.resultsPerReport)
  await report(1, NEEDED - 1)
  expect(await eventsOf('missed-votes')).toHaveLength(AUDIT_DEFAULTS.threshold - 1)
  expect(await eventsOf('order-given')).toEqual([])
  await report(NEEDED, NEEDED)
  expect(await eventsOf('order-given')).toMatchObject([{ order: { node, why: '3 × missed-votes' }, bars: false }])
  await eventually(async () => expect((await view())?.orders).toMatchObject([{ node }]))
  expect((await view())?.bars).toEqual([])
  // The signed reports of the other masters about the last of these heights, each once.
  const last = (await eventsOf('missed-votes')).at(-1) as unknown as { evidence: { reports: readonly Jws[] } }
  const said = last.evidence.reports.map((statement) => peekStatement('resultReport', statement))
  expect(new Set(said.map((read) => read.ok && read.payload.cluster)).size).toBeGreaterThan(F)
  for (const read of said) expect(read).toMatchObject({ ok: true, payload: { missed: [{ cluster }] } })
})
