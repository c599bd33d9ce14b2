import * as fc from 'fast-check'
import { test } from 'vitest'
import { times } from '../../checks/long.ts'
import { seedOr } from '../../checks/seed.ts'
import { action, FIVE, History, THREE } from './history.ts'

test.each([
  ['three', THREE],
  ['five', FIVE],
])(
  '[MJ1] under loss, repetition, reordering, restarts, lost disks and old copies of them %s arbiter nodes decide one value per version',
  async (_, names) => {
    await fc.assert(
      fc.property(fc.array(action, { minLength: 20, maxLength: 160, size: 'max' }), (actions) => {
        const history = new History(names)
        history.run(actions)
        history.settle()
      }),
      { seed: seedOr(1), numRuns: times(1_000, 25) },
    )
  },
)
