import { expect, test } from 'vitest'
import { judgeSeed } from '../../sim/diagnosis/judge.ts'

// The last three seeds restore a registry whose master or sync set is outdated.
test.each([1, 2, 3, 4, 5, 6, 159, 348, 419])(
  'DG2, DG4: the diagnosis of seed %i is true, complete, effective and predictive',
  async (seed) => {
    expect((await judgeSeed(seed)).failure).toBeNull()
  },
)
