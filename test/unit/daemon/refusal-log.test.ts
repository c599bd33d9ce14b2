import { LIMITS } from '@baton/shared/base/limits'
import type { Log } from '@baton/shared/base/log'
import { expect, test } from 'vitest'
import type { LoggedRefusal } from '../../../node-runtime/src/daemon/links/refusal-log.ts'
import { testNode } from '../../support/test-node.ts'

const OVERSIZED = { event: 'request-refused', kind: 'oversized', code: 'BODY_TOO_LARGE', why: 'it is large' } as const

function opened() {
  const lines: Record<string, unknown>[] = []
  const clock = { now: 0 }
  const log = { warn: (fields: Record<string, unknown>) => void lines.push(fields) } as unknown as Log
  const { refusals } = testNode({ log, clock: { now: () => clock.now } })
  const from = (source: string, change: Partial<LoggedRefusal> = {}) =>
    refusals.refused({ ...OVERSIZED, ...change, source })
  return { lines, clock, refusals, from }
}

test('[RG11] one event per kind and source within a window; the rest is counted and reported when the window is over', () => {
  const { lines, clock, refusals, from } = opened()
  for (let time = 0; time < 1_000; time += 1) from('192.0.2.1')
  from('192.0.2.1', { kind: 'slow' })
  from('192.0.2.2')
  expect(lines).toEqual([
    { ...OVERSIZED, source: '192.0.2.1' },
    { ...OVERSIZED, kind: 'slow', source: '192.0.2.1' },
    { ...OVERSIZED, source: '192.0.2.2' },
  ])
  clock.now = LIMITS.attemptWindowMs - 1
  refusals.settle()
  expect(lines).toHaveLength(3)
  clock.now += 1
  from('192.0.2.1')
  expect(lines.slice(3)).toEqual([
    { event: 'refusals-left-out', of: 'request-refused (oversized) of 192.0.2.1', events: 999 },
    { ...OVERSIZED, source: '192.0.2.1' },
  ])
})

test('[RG11] many sources cannot fill the log or the memory either: those above the limit are counted together', () => {
  const { lines, clock, refusals, from } = opened()
  for (let source = 0; source < 50_000; source += 1) from(`2001:db8::${source}`)
  expect(lines).toHaveLength(LIMITS.attemptsRecorded)
  clock.now = LIMITS.attemptWindowMs
  refusals.settle()
  const leftOut = 50_000 - LIMITS.attemptsRecorded
  expect(lines.slice(LIMITS.attemptsRecorded)).toEqual([{ event: 'refusals-left-out', of: 'others', events: leftOut }])
})
