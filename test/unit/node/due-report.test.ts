import type { ClusterId, Epoch, Generation, Hash, Height, Instant } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { MissedRun, ResultEntry } from '@baton/shared/core/mastership/audit/types'
import { heardOf } from '@baton/shared/core/node/results/heard'
import { dueReport, type Gathered, gather, gatherForMs, reportEveryMs } from '@baton/shared/core/node/results/reporting'
import { POLICY_DEFAULTS } from '@baton/shared/formats/genesis/genesis'
import { expect, test } from 'vitest'
import { settledWorld } from '../../support/world/settled.ts'

const HASH = 'a'.repeat(64) as Hash
const entry = (height: number, change: Partial<ResultEntry> = {}): ResultEntry => {
  return { height: height as Height, block: HASH, result: HASH, ...change }
}

/** The master of c1 in a settled network, and its next report. */
function master() {
  const world = settledWorld()
  const { state: idle } = world.host(world.masterOf('c1')!.node)
  // It has led since 0, and has heard only c2.
  const heardAt = new Map([['c2' as ClusterId, 100 as Instant]])
  const state = { ...idle, results: { ...idle.results, leadingSince: 0 as Instant, heardAt } }
  const { recoverAfterMs } = state.config.election
  const empty: Gathered = { results: [], missed: [], reportedAt: 0 as Instant }
  const after = (ms: number, gathered: Gathered, connected = true) =>
    dueReport(state, gathered, ms as Instant, connected)
  return { state, empty, after, gatherMs: gatherForMs(recoverAfterMs) }
}

test('[NW4, RG6] a report without news is delayed: heights in which all clusters took part, and votes that were heard', () => {
  const { empty, after, gatherMs } = master()
  const usual = gather(gather(empty, entry(7), []), entry(8), [])
  expect(after(gatherMs - 1, usual)).toEqual({ gathered: usual, report: null })
  const told = after(gatherMs, usual)
  expect(told.report).toMatchObject({ results: usual.results })
  expect(told.report?.heard.length).toBeGreaterThan(0)
  expect(told.gathered).toEqual({ results: [], missed: [], reportedAt: gatherMs })
  expect(after(2 * gatherMs, told.gathered).report).toMatchObject({ results: [] })
  expect(after(gatherMs, usual, false)).toEqual({ gathered: usual, report: null })
})

test('[NW4, NW5] a height that this node cannot execute, or with a missing vote, is reported at once, with everything collected so far', () => {
  const { empty, after } = master()
  const one = gather(empty, entry(7), [])
  const differs = gather(one, entry(8, { block: null, result: null }), [])
  expect(after(1, differs).report).toMatchObject({ results: differs.results })
  const from = 8 as Height
  const token = { generation: 0 as Generation, epoch: 1 as Epoch }
  const run: MissedRun = { cluster: 'c2' as ClusterId, ...token, from, to: from }
  const missed = gather(one, entry(8), [run])
  expect(after(1, missed).report).toMatchObject({ results: missed.results, missed: [run] })
})

test('[NW4] on a fast chain, a report is sent before it is full', () => {
  const { empty, after } = master()
  let gathered = empty
  let height = 1
  for (; after(1, gathered).report === null; height += 1) gathered = gather(gathered, entry(height), [])
  expect(height - 1).toBe(LIMITS.resultsPerReport / 2)
  expect(after(1, gathered).report?.results).toHaveLength(LIMITS.resultsPerReport / 2)
})

test('[RG6] votes that were heard are reported again well before the last report expires', () => {
  for (const recoverAfterMs of [POLICY_DEFAULTS.recoverAfterMs, 900, 300_000]) {
    expect(gatherForMs(recoverAfterMs) + reportEveryMs(recoverAfterMs)).toBeLessThan(recoverAfterMs / 2)
    // Even a report that is late by one checking interval is still valid.
    expect(
      Math.ceil(gatherForMs(recoverAfterMs) / reportEveryMs(recoverAfterMs)) * reportEveryMs(recoverAfterMs),
    ).toBeLessThan(recoverAfterMs / 3 + 1)
  }
  expect(gatherForMs(POLICY_DEFAULTS.recoverAfterMs)).toBe(LIMITS.resultGatherMs)
})

test('[RG6] a new master reports no silence of a cluster that it has never heard, until it has led for recoverAfter', () => {
  const { state } = master()
  const { recoverAfterMs } = state.config.election
  const silenceAt = (now: number) => heardOf(state, now).map(({ forMs }) => forMs)
  expect(silenceAt(recoverAfterMs - 1)).toEqual([recoverAfterMs - 101])
  expect(silenceAt(recoverAfterMs)).toEqual([recoverAfterMs - 100, recoverAfterMs, recoverAfterMs])
})
