import { expect, test } from 'vitest'
import { countProblems, goldenCounts, type Tolerance } from '../support/work/golden-counts.ts'
import { countNodeWork } from '../support/work/node-counts.ts'

/** The counts of timers differ by up to 4 % between runs, and are lowest on a busy machine. Syncs do not differ, and bytes by 0.3 %. */
const TOLERANCE: Tolerance = { rise: 5, fall: 10, aboveRelease: 10 }

test('a master and its standby wake up, sync and write no more than the golden file says', async () => {
  const counts = await countNodeWork()
  expect(countProblems(counts, goldenCounts('work-nodes', counts), TOLERANCE)).toEqual([])
})
