import { expect, test } from 'vitest'
import { countProblems, goldenCounts, type Tolerance } from '../support/work/golden-counts.ts'
import { countNodeWork } from '../support/work/node-counts.ts'

/** On a busy machine timers fire late, and so less often. Therefore only a large fall fails. */
const TOLERANCE: Tolerance = { rise: 5, fall: 30, aboveRelease: 10 }

test('a master and its standby wake up, sync and write no more than the golden file says', async () => {
  const counts = await countNodeWork()
  expect(countProblems(counts, goldenCounts('work-nodes', counts), TOLERANCE)).toEqual([])
})
