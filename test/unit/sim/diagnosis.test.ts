import { expect, test } from 'vitest'
import { judgeSeed } from '../../sim/diagnosis/judge.ts'

test.each([1, 2, 3, 4, 5, 6])(
  'DG2, DG4: the diagnosis of seed %i is true, complete, effective and predictive',
  async (seed) => {
    expect((await judgeSeed(seed)).failure).toBeNull()
  },
)
