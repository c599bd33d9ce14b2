import { expect, test } from 'vitest'
import { times } from '../../checks/long.ts'
import { seedOr } from '../../checks/seed.ts'
import { specOf } from '../../sim/run/overrides.ts'
import { run } from '../../sim/run/run.ts'

const SEEDS = Array.from({ length: times(40, 4) }, (_, n) => seedOr(1) + n)

test.each(SEEDS)(
  '[RC5] after blocks with changes are given up, the members, the directory and a client agree: seed %i',
  (seed) => {
    const { violations, strikes, world } = run(specOf(seed, { givingUp: true }))
    expect(violations, world).toEqual([])
    expect(strikes).toEqual({ restoreAll: 1 })
  },
)
