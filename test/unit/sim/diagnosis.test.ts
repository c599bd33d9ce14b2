import { expect, test } from 'vitest'
import { judgeSeed } from '../../sim/diagnosis/judge.ts'

// 159, 348, 419, 1543 and 1859 restore an outdated registry. 1109 restarts a master in a stall, and in 1361 the votes cross three links.
// In 8 and 16 another fault holds up a repair, 37 and 48 have nodes that must keep running, and 92 has a pause behind a lost control plane.
test.each([1, 2, 3, 4, 5, 6, 8, 16, 37, 48, 92, 159, 348, 419, 1109, 1361, 1543, 1859])(
  'DG2, DG4: the diagnosis of seed %i passes every check of the judge',
  async (seed) => {
    expect((await judgeSeed(seed)).failure).toBeNull()
  },
)
