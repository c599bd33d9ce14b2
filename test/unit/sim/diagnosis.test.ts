import { expect, test } from 'vitest'
import { judgeSeed } from '../../sim/diagnosis/judge.ts'

// 159, 348, 419, 1543 and 1859 restore an outdated registry. 1109 restarts a master in a stall, and in 1361 the votes cross three links.
test.each([1, 2, 3, 4, 5, 6, 159, 348, 419, 1109, 1361, 1543, 1859])(
  'DG2, DG4: the diagnosis of seed %i is true, complete, effective and predictive',
  async (seed) => {
    expect((await judgeSeed(seed)).failure).toBeNull()
  },
)
