import { expect, test } from 'vitest'
import { RELEASES } from '../../support/released/releases.ts'
import { CALLS_TOLERANCE, countCalls } from '../../support/work/calls.ts'
import { countProblems, goldenCounts } from '../../support/work/golden-counts.ts'

const release = RELEASES.at(-1)!.version

test.each([
  ['2 % above the present figure passes', { idle: 1_020 }, 1_000, null],
  ['more than 2 % above the present figure fails', { idle: 1_021 }, 1_000, 'rose from 1000 to 1021 (2.1 %)'],
  ['10 % above the last release passes after an update', { idle: 1_100 }, 1_100, null],
  ['more than 10 % above the last release fails after an update', { idle: 1_101 }, 1_101, 'rose since release'],
  ['2 % below the present figure asks for an update', { idle: 980 }, 1_000, 'Keep the gain'],
  ['of zero fails', { idle: 0 }, 0, 'nothing was counted'],
  ['that is missing fails', {}, 1_000, 'nothing was counted'],
  ['without a golden figure fails', { idle: 1_000, other: 1 }, 1_000, 'lacks a figure'],
])('a count %s', (_, counts, present, problem) => {
  const golden = { present: { idle: present }, release, released: { idle: 1_000 } }
  expect(countProblems(counts, golden, CALLS_TOLERANCE)).toEqual(problem ? [expect.stringContaining(problem)] : [])
})

test('the figures of an earlier release than the last fail', () => {
  const golden = { present: { idle: 1 }, release: RELEASES[0].version, released: { idle: 1 } }
  expect(countProblems({ idle: 1 }, golden, CALLS_TOLERANCE)).toEqual([
    expect.stringContaining('UPDATE_GOLDEN=release'),
  ])
})

test('a node that checks its invariants twice in each step fails every count of calls', () => {
  const plant = `import { registerHooks } from 'node:module'
    registerHooks({ load(url, context, next) {
      const loaded = next(url, context)
      if (!url.endsWith('/core/node/machine.ts')) return loaded
      return { ...loaded, source: String(loaded.source).replace(/brokenNode\\(.*\\)/, '$& ?? $&') }
    } })`
  const counts = countCalls(['--import', `data:text/javascript,${encodeURIComponent(plant)}`])
  expect(countProblems(counts, goldenCounts('work-calls', counts, 'never'), CALLS_TOLERANCE)).toEqual(
    Object.keys(counts).map((name) => expect.stringContaining(`${name}: rose`)),
  )
})
