import { expect, test } from 'vitest'
import { CALLS_TOLERANCE, countCalls } from '../../support/work/calls.ts'
import { countProblems, goldenCounts } from '../../support/work/golden-counts.ts'

test('idle, writing and failing clusters make as many calls in shared/src as the golden file says', () => {
  const counts = countCalls()
  expect(countProblems(counts, goldenCounts('work-calls', counts), CALLS_TOLERANCE)).toEqual([])
})
